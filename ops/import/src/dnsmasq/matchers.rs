//! The lines that set a tag by a field of the message.

use super::identities::Identifier;
use super::lines::{Line, Word};
use super::tags::{Tags, given};
use super::values::{self, contains, starts_like};
use crate::condition::{Condition, Field, Kind, Relation};
use crate::options::Definitions;

impl Tags {
    /// Reads a line that sets a tag by a field of the message.
    ///
    /// # Errors
    /// It has another form.
    pub(super) fn matcher(&mut self, line: &Line) -> Result<(), String> {
        let [tag, first, rest @ ..] = &line.fields[..] else {
            return Err("expected a tag and a value".to_owned());
        };
        let text = line.texts().skip(1).collect::<Vec<_>>().join(",");
        let mut identifier = None;
        let mut relay = |kind: Identifier| {
            let octets = values::pattern(&text).filter(|_| !first.is_quoted);
            let octets = octets.and_then(|octets| octets.into_iter().collect());
            let octets = octets.unwrap_or(text.clone().into_bytes());
            identifier = (!octets.is_empty()).then(|| (kind, octets.clone()));
            kind.field().is(octets)
        };
        let clients = match &line.name[..] {
            "dhcp-vendorclass" => {
                let text = if text.starts_with("enterprise:") {
                    &line.fields[2..]
                } else {
                    &line.fields[1..]
                };
                let text: Vec<&str> = text.iter().map(|field| &field.text[..]).collect();
                contains(option_field(60), text.join(",").into())
            }
            "dhcp-userclass" => {
                let fits = (1..usize::from(u8::MAX)).contains(&text.len());
                identifier = fits.then(|| (Identifier::UserClass, text.clone().into()));
                contains(option_field(77), text.into())
            }
            "dhcp-circuitid" => relay(Identifier::CircuitId),
            "dhcp-remoteid" => relay(Identifier::RemoteId),
            "dhcp-subscrid" => relay(Identifier::SubscriberId),
            "dhcp-mac" => {
                let pattern = values::ethernet(&text)?;
                let mac = pattern.iter().copied().collect::<Option<Vec<u8>>>();
                identifier = mac.filter(|mac| mac.len() == 6).map(|mac| (Identifier::Mac, mac));
                by_hardware(&pattern)
            }
            "dhcp-name-match" => by_name(&text),
            _ => by_option(&first.text, rest)?,
        };
        let tag = given(&tag.text);
        if let Some((kind, value)) = identifier {
            self.identifiers.entry(tag.to_owned()).or_default().push((
                line.place.clone(),
                kind,
                value,
            ));
        }
        self.set(tag, &line.place, Some(clients));
        Ok(())
    }
}

pub(super) fn option_field(code: u8) -> Field {
    Field::new(format!("option.{}", Definitions::default().name(code)), Kind::Any)
}

/// Returns the clients whose hardware address fits a pattern.
pub(super) fn by_hardware(pattern: &[Option<u8>]) -> Condition {
    let clients = starts_like(&Field::new("chaddr", Kind::Octets), pattern);
    match pattern.len() {
        6 => clients,
        // A short pattern is not a prefix: dnsmasq compares the length, too.
        len => clients.and(Field::new("hlen", Kind::Number).is(len.to_be_bytes())),
    }
}

/// Returns the clients that send this name. A `*` at its end stands for any rest.
pub(super) fn by_name(name: &str) -> Condition {
    let mut part = option_field(12).whole();
    part.ignores_case = true;
    match name.strip_suffix('*') {
        Some(start) => Condition::Is(part, Relation::StartsWith, vec![start.into()]),
        None => Condition::Is(part, Relation::Among, vec![name.into()]),
    }
}

/// Reads the option and the value of `dhcp-match`.
fn by_option(option: &str, value: &[Word]) -> Result<Condition, String> {
    if let Some(enterprise) = option.strip_prefix("vi-encap:") {
        let number: u32 = enterprise.parse().map_err(|_| "expected an enterprise number")?;
        let text = value.last().filter(|_| value.len() > 1).map(|field| field.text.clone());
        let field = Field::new(format!("option.124.{number}"), Kind::Any);
        return Ok(contains(field, text.unwrap_or_default().into()));
    }
    let code = values::option_code(option).ok_or("expected an option name or code")?;
    let pattern = match value {
        [only] if !only.is_quoted => values::pattern(&only.text),
        _ => None,
    };
    Ok(match pattern {
        Some(pattern) => starts_like(&option_field(code), &pattern),
        None => contains(option_field(code), values::encode(Some(code), value)?.octets),
    })
}
