//! The lease commands.

mod cursor;
mod filter;
mod lookahead;
mod lookup;
mod record;
mod relay_info;

pub(crate) use lookahead::Lookahead;

use crate::commands::Call;
use crate::subnets::{NO_SUBNET, SubnetFinder};
use crate::{Answer, Change, Reply, Result, Server, arguments};
use cursor::Cursor;
use filter::{Client, Filter};
use lookup::Lookup;
use ops_config::edit::Family;
use record::KeaLease;
use replication_ledger::LedgerView;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Kea's names of lease states, by number.
const STATES: [&[&str]; 5] = [
    &["default", "assigned"],
    &["declined"],
    &["expired-reclaimed"],
    &["released"],
    &["registered"],
];

pub(crate) fn get(call: &mut Call<impl Server>) -> Result<Reply> {
    let lookup = Lookup::parse(&mut call.arguments, call.family)?;
    call.server.read(|view| {
        let show = |binding| {
            KeaLease::of(binding, view, &SubnetFinder::new(view.globals()), call.server.version())
        };
        Ok(match lookup.find(view)?.and_then(show) {
            Some(lease) => {
                Reply::success(&format!("IPv{} lease found.", call.version()), json!(lease))
            }
            None => Reply::not_found("Lease not found."),
        })
    })
}

pub(crate) fn delete(call: &mut Call<impl Server>) -> Result<Answer> {
    let lookup = Lookup::parse(&mut call.arguments, call.family)?;
    // DNS records always end with their lease.
    call.arguments.optional::<bool>("update-ddns")?;
    call.server.read(|view| {
        Ok(match lookup.find(view)? {
            Some(binding) => Answer::Change(Change::DeleteLease(Box::new(binding.clone()))),
            None => {
                Answer::Reply(Reply::not_found(&format!("IPv{} lease not found.", call.version())))
            }
        })
    })
}

fn names<S>(call: &Call<S>) -> (&'static str, String) {
    ("leases", format!("IPv{} lease", call.version()))
}

fn list(call: &Call<impl Server>, filter: Filter) -> Reply {
    Reply::list(names(call), Cursor::new(call, filter, None, usize::MAX).flatten(), |_| Value::Null)
}

pub(crate) fn get_all(call: &mut Call<impl Server>) -> Result<Reply> {
    let subnets = (!call.arguments.is_absent()).then(|| call.arguments.required("subnets"));
    Ok(list(call, Filter { subnets: subnets.transpose()?, ..Filter::default() }))
}

pub(crate) fn get_by_client(call: &mut Call<impl Server>, kind: &str) -> Result<Reply> {
    let filter = match &call.arguments.required::<String>(kind)?[..] {
        // This is how Kea's users find declined addresses.
        "" if kind == "hw-address" && call.family == Family::Ipv4 => {
            Filter { state: Some(record::DECLINED), ..Filter::default() }
        }
        text => {
            Filter { client: Some(Client::parse(call.family, kind, text)?), ..Filter::default() }
        }
    };
    Ok(list(call, filter))
}

pub(crate) fn get_by_hostname(call: &mut Call<impl Server>) -> Result<Reply> {
    let hostname = Some(call.arguments.required_text("hostname")?);
    let subnets = single_subnet(call)?;
    Ok(list(call, Filter { hostname, subnets, ..Filter::default() }))
}

/// Reads the `subnet-id` that limits a search.
fn single_subnet<S>(call: &mut Call<S>) -> Result<Option<BTreeSet<u32>>> {
    let subnet = call.arguments.optional("subnet-id")?.filter(|id| *id != NO_SUBNET);
    Ok(subnet.map(|id| [id].into()))
}

pub(crate) fn get_by_state(call: &mut Call<impl Server>) -> Result<Reply> {
    let given: Value = call.arguments.required("state")?;
    let known = (0u8..)
        .zip(STATES)
        .find(|(number, names)| given == *number || names.iter().any(|it| given == *it));
    let (state, _) = known.ok_or_else(|| format!("'state': {given} is not a lease state"))?;
    let subnets = single_subnet(call)?;
    Ok(list(call, Filter { state: Some(state), subnets, ..Filter::default() }))
}

pub(crate) fn get_page(call: &mut Call<impl Server>) -> Result<Reply> {
    let after = match &call.arguments.required::<String>("from")?[..] {
        "start" => None,
        text => Some(arguments::address("from", text, call.family)?),
    };
    let (limit, mut last) = (call.arguments.limit()?, None);
    let mut cursor = Cursor::new(call, Filter::default(), after, limit.saturating_add(1));
    if call.family == Family::Ipv6 {
        cursor.look_ahead();
    }
    // The next page begins after an address, so this one needs that address in all VPNs.
    let page = cursor.flatten().enumerate().map_while(move |(at, lease)| {
        (last.replace(lease.ip_address) == Some(lease.ip_address) || at < limit).then_some(lease)
    });
    Ok(Reply::list(names(call), page, |count| json!({ "count": count })))
}
