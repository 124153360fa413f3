//! The sort keys of reservations. The key of a page's last row is the cursor.

use super::query::Source;
use super::{expression, title};
use crate::http::handlers::hosts::matching::{key_octets, push_addresses};
use ops_console::ranking::push_text;
use replication_ledger::Host;
use serde::Deserialize;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use utoipa::ToSchema;

/// Longer notes, expressions and other values are cut, so that the cursor fits into a URL.
const VALUE_LEN_MAX: usize = 128;

/// The field by which reservations are sorted. If it has several values, the first one is used.
#[derive(Clone, Copy, Debug, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub(super) enum Order {
    Name,
    Source,
    Key,
    Address,
    BootFile,
    Class,
    Note,
}

/// Writes the sorted value, followed by an identity that no other reservation has.
pub(super) fn write_key(key: &mut Vec<u8>, order: Option<Order>, source: Source, host: &Host) {
    key.clear();
    if let Some(order) = order {
        push_value(key, order, source, host);
        key.truncate(VALUE_LEN_MAX);
        key.push(0);
    }
    // RADIUS hosts share the names, and thus the order, of the database.
    key.push(if source == Source::File { Source::File } else { Source::Database } as u8);
    match source {
        Source::Database | Source::Radius => key.extend(host.name.as_bytes()),
        Source::File => {
            key.extend(host.vpn.0.to_be_bytes());
            push_addresses(key, host);
            // Unlike a position in the file, this survives changes to other reservations.
            let client = (&host.keys, host.subnet6().map(|subnet| subnet.address));
            key.extend(BuildHasherDefault::<DefaultHasher>::new().hash_one(client).to_be_bytes());
        }
    }
}

/// Returns the name in the cursor of an unsorted list, unless the cursor is still in network.toml.
pub(super) fn name_in_cursor(cursor: &[u8]) -> Option<&str> {
    str::from_utf8(cursor.strip_prefix(&[Source::Database as u8])?).ok()
}

fn push_value(key: &mut Vec<u8>, order: Order, source: Source, host: &Host) {
    let text = match order {
        Order::Key => {
            let first = host.keys.iter().take(1);
            return key.extend(first.flat_map(|own| expression(own).unwrap_or(key_octets(own))));
        }
        Order::Address => return push_addresses(key, host),
        Order::Source => {
            key.push(match source {
                Source::Database => 0,
                Source::File => 1,
                Source::Radius => 2,
            });
            title(host)
        }
        Order::Name => title(host),
        Order::BootFile => &host.boot.file,
        Order::Class => host.classes.first().map_or("", |class| class),
        Order::Note => &host.note,
    };
    push_text(key, text.as_bytes());
}
