//! The objects of a Windows server, from XML or from the rows of a table.

use crate::report::FileLine;
use std::net::Ipv4Addr;

/// An object, or one of its values. Names are in lower case.
#[derive(Clone, Debug)]
pub(super) struct Element {
    pub(super) name: String,
    pub(super) place: FileLine,
    pub(super) text: String,
    pub(super) children: Vec<Element>,
}

impl Element {
    pub(super) fn new(name: &str, place: &FileLine) -> Element {
        let (name, place) = (name.to_ascii_lowercase(), place.clone());
        Element { name, place, text: String::new(), children: Vec::new() }
    }

    pub(super) fn named<'e>(&'e self, name: &'e str) -> impl Iterator<Item = &'e Element> {
        self.children.iter().filter(move |child| child.name == name)
    }

    /// Returns the objects in a list such as `scopes`.
    pub(super) fn list<'e>(&'e self, name: &'e str) -> impl Iterator<Item = &'e Element> {
        self.named(name).flat_map(|list| &list.children)
    }

    /// Adds an object to a list.
    pub(super) fn add(&mut self, list: &str, object: Element) {
        match self.children.iter_mut().find(|child| child.name == list) {
            Some(list) => list.children.push(object),
            None => {
                let empty = Element::new(list, &object.place);
                self.children.push(Element { children: vec![object], ..empty });
            }
        }
    }

    /// Returns a value without spaces around it. It is empty if it is missing.
    pub(super) fn value(&self, name: &str) -> &str {
        self.children.iter().find(|child| child.name == name).map_or("", |child| child.text.trim())
    }

    /// True if a value is this word, in any case.
    pub(super) fn is(&self, name: &str, word: &str) -> bool {
        self.value(name).eq_ignore_ascii_case(word)
    }

    /// # Errors
    /// The value is no address.
    pub(super) fn address(&self, name: &str) -> Result<Ipv4Addr, String> {
        let text = self.value(name);
        text.parse().map_err(|_| format!("`{text}` is not a valid address for {name}"))
    }
}
