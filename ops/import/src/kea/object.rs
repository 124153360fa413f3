//! An object of Kea's configuration, read key by key. Keys that are not read are reported.

use super::advice;
use super::json::{Json, Node};
use crate::report::{FileLine, ImportReport};

/// An object from which the keys are removed as they are read.
pub(super) struct KeaObject<'n> {
    pub(super) place: FileLine,
    entries: Vec<(&'n str, &'n Node)>,
}

impl<'n> KeaObject<'n> {
    /// Returns `None` and adds a finding if the value is no object.
    pub(super) fn new(node: &'n Node, report: &mut ImportReport) -> Option<KeaObject<'n>> {
        let Json::Object(object) = &node.value else {
            report.missing(&node.place, &node.shown(), "Expected a JSON object here.");
            return None;
        };
        let mut entries: Vec<(&str, &Node)> = Vec::new();
        for (key, value) in object {
            if let Some((_, first)) = entries.iter_mut().find(|(known, _)| known == key) {
                let shown = format!("\"{key}\": {}", first.shown());
                report.unneeded(
                    &first.place,
                    &shown,
                    "This key is overridden by a later \
                    occurrence of the same key.",
                );
                *first = value;
            } else {
                entries.push((key, value));
            }
        }
        Some(KeaObject { place: node.place.clone(), entries })
    }

    pub(super) fn take(&mut self, key: &str) -> Option<&'n Node> {
        let position = self.entries.iter().position(|(known, _)| *known == key)?;
        Some(self.entries.remove(position).1)
    }

    /// Returns the text of a key, which stays in the object.
    pub(super) fn peek(&self, key: &str) -> Option<&'n str> {
        self.entries.iter().find(|(known, _)| *known == key)?.1.text()
    }

    /// Returns the text of a key, if it has one.
    pub(super) fn text(&mut self, key: &str) -> Option<&'n str> {
        self.take(key)?.text().filter(|text| !text.is_empty())
    }

    pub(super) fn number(&mut self, key: &str) -> Option<u32> {
        let number: u64 = self.take(key)?.text()?.parse().ok()?;
        Some(u32::try_from(number).unwrap_or(u32::MAX))
    }

    pub(super) fn boolean(&mut self, key: &str) -> Option<bool> {
        self.take(key)?.text()?.parse().ok()
    }

    /// Returns the objects of a list.
    pub(super) fn sections(&mut self, key: &str, report: &mut ImportReport) -> Vec<KeaObject<'n>> {
        let items = self.take(key).map(Node::items).unwrap_or_default();
        items.iter().filter_map(|item| KeaObject::new(item, report)).collect()
    }

    /// Returns the texts of a list, or a single text.
    pub(super) fn texts(&mut self, key: &str) -> Vec<String> {
        let items = self.take(key).map(Node::items).unwrap_or_default();
        let texts = items.iter().filter_map(|item| item.text());
        texts.filter(|text| !text.is_empty()).map(str::to_owned).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Reports all keys that are left.
    pub(super) fn finish(self, report: &mut ImportReport) {
        for (key, node) in self.entries {
            let (weight, advice) = advice::key(key);
            report.add(weight, &node.place, &format!("\"{key}\": {}", node.shown()), advice);
        }
    }
}
