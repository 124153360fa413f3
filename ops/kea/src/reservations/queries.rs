//! The commands that read reservations.

use super::identifier::Identifier;
use super::search::{Search, Selector, check_target};
use super::{Reservation, index};
use crate::arguments::missing;
use crate::commands::Call;
use crate::limits::SORTED_LEN_MAX;
use crate::subnets::{AnySubnet, NO_SUBNET};
use crate::{Reply, Result, Server};
use replication_ledger::LedgerView;
use serde_json::{Value, json};

/// Reads the arguments that identify a single reservation.
pub(super) fn single(call: &mut Call<impl Server>) -> Result<(Search, Selector)> {
    check_target(&mut call.arguments)?;
    let search =
        Search { family: call.family, subnet_id: Some(call.arguments.required("subnet-id")?) };
    Ok((search, Selector::parse(&mut call.arguments, call.family)?))
}

/// Reads the arguments that all lists have.
fn search(call: &mut Call<impl Server>) -> Result<Search> {
    check_target(&mut call.arguments)?;
    let (family, subnet_id) = (call.family, call.arguments.optional("subnet-id")?);
    if let Some(id) = subnet_id.filter(|id| *id != NO_SUBNET) {
        call.server.read(|view| AnySubnet::with_id(view.globals(), family, id).map(drop))?;
    }
    Ok(Search { family, subnet_id })
}

fn list(
    call: &Call<impl Server>,
    found: impl Iterator<Item = Reservation> + Send + 'static,
    more: Value,
) -> Reply {
    let version = call.server.version();
    let hosts = found.map(move |reservation| reservation.shown(version));
    Reply::list(("hosts", format!("IPv{} host", call.version())), hosts, |_| more)
}

fn list_by(call: &mut Call<impl Server>, selector: &Selector) -> Result<Reply> {
    let search = search(call)?;
    let found = call.server.read(|view| search.find(selector, view));
    Ok(list(call, found.into_iter(), Value::Null))
}

pub(crate) fn get(call: &mut Call<impl Server>) -> Result<Reply> {
    let (search, selector) = single(call)?;
    Ok(match call.server.read(|view| search.find_single(&selector, view)).into_iter().next() {
        Some(found) => {
            let subnet_id = search.subnet_id.unwrap_or(found.subnet_id);
            Reply::success(
                "Host found.",
                Reservation { subnet_id, ..found }.shown(call.server.version()),
            )
        }
        None => Reply::not_found("Host not found."),
    })
}

pub(crate) fn get_by_address(call: &mut Call<impl Server>) -> Result<Reply> {
    let address = call.arguments.address("ip-address", call.family)?;
    list_by(call, &Selector::Address(address.ok_or_else(|| missing("ip-address"))?))
}

pub(crate) fn get_by_hostname(call: &mut Call<impl Server>) -> Result<Reply> {
    let hostname = call.arguments.required_text("hostname")?;
    list_by(call, &Selector::Hostname(hostname))
}

pub(crate) fn get_by_id(call: &mut Call<impl Server>) -> Result<Reply> {
    let kind = call.arguments.required_text("identifier-type")?;
    let identifier = Identifier::parse(&kind, &call.arguments.required_text("identifier")?)?;
    list_by(call, &Selector::of(&identifier, call.family))
}

pub(crate) fn get_all(call: &mut Call<impl Server>) -> Result<Reply> {
    let search = search(call)?;
    search.subnet_id.ok_or_else(|| missing("subnet-id"))?;
    let all = index::list(call.server.clone(), search, 0);
    Ok(list(call, all.map(|(_, it)| it), Value::Null))
}

pub(crate) fn get_page(call: &mut Call<impl Server>) -> Result<Reply> {
    let (search, limit) = (search(call)?, call.arguments.limit()?.min(SORTED_LEN_MAX));
    let from = call.arguments.or_default("from")?;
    // In Kea, source 0 is the configuration and continues with source 1, the first database.
    let page = match call.arguments.or_default::<u8>("source-index")? {
        0 | 1 => index::list(call.server.clone(), search, from).take(limit).collect(),
        _ => Vec::new(),
    };
    let mut more = json!({ "count": page.len() });
    if let Some((last, _)) = page.last() {
        more["next"] = json!({ "from": last, "source-index": 1 });
    }
    Ok(list(call, page.into_iter().map(|(_, it)| it), more))
}
