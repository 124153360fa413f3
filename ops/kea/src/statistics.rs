//! The statistics commands: lease counts of the cluster, and packet counters of this member.

use crate::arguments::Arguments;
use crate::commands::Call;
use crate::{Reply, Result, Server, usage};
use ops_config::edit::Family;
use serde::Serialize;
use serde_json::json;
use std::collections::BTreeMap;
use std::num::NonZeroU32;
use std::ops::RangeInclusive;

const RECEIVED4: &[&str] = &["discover", "request", "release", "decline", "inform"];
const SENT4: &[&str] = &["offer", "ack", "nak"];
const RECEIVED6: &[&str] =
    &["solicit", "request", "renew", "rebind", "release", "decline", "information_request"];
const SENT6: &[&str] = &["advertise", "reply"];

fn packet_counters(metrics: &str, family: Family) -> Vec<(String, u64)> {
    let (ours, kea) =
        (format!("leasehold_{}_", family.pick("dhcp", "dhcp6")), family.pick("pkt4", "pkt6"));
    let samples =
        Vec::from_iter(metrics.lines().filter_map(|it| it.strip_prefix(&ours)?.rsplit_once(' ')));
    let sum = |name: &str, labels: &[&str]| -> u64 {
        let has_labels =
            |key: &str| labels.iter().all(|label| key.split('"').any(|it| it == *label));
        let own = samples.iter().filter(|(key, _)| key.starts_with(name) && has_labels(key));
        own.filter_map(|(_, value)| value.parse::<u64>().ok()).sum()
    };
    let mut counters = vec![(format!("{kea}-receive-drop"), sum("drops_total", &[]))];
    for (way, types) in
        [("received", family.pick(RECEIVED4, RECEIVED6)), ("sent", family.pick(SENT4, SENT6))]
    {
        counters.push((format!("{kea}-{way}"), sum("messages_total", &[way])));
        counters.extend(types.iter().map(|kind| {
            let name = kind.replace("information_", "inf");
            (format!("{kea}-{name}-{way}"), sum("messages_total", &[way, kind]))
        }));
    }
    counters
}

fn timestamp(server: &impl Server) -> String {
    let now = jiff::Timestamp::from_millisecond(server.now().0 as i64).unwrap_or_default();
    now.strftime("%Y-%m-%d %H:%M:%S%.6f").to_string()
}

fn samples(call: &Call<impl Server>, is_wanted: impl Fn(&str) -> bool) -> Reply {
    let version = call.server.version();
    let counters = packet_counters(&call.server.metrics(), call.family).into_iter();
    let mut all = Vec::from_iter(counters.map(|(name, count)| (name, u128::from(count))));
    let subnets = usage::by_subnet(call);
    all.extend(usage::global_statistics(&subnets, call.family, version));
    for (id, subnet) in &subnets {
        let own = subnet.statistics(call.family, version).into_iter();
        all.extend(own.map(|(name, value)| (format!("subnet[{id}].{name}"), value)));
    }
    let now = timestamp(&call.server);
    let wanted = all.into_iter().filter(|(name, _)| is_wanted(name));
    Reply::serialized("", BTreeMap::from_iter(wanted.map(|(name, value)| (name, [(value, &now)]))))
}

pub(crate) fn get(call: &mut Call<impl Server>) -> Result<Reply> {
    let wanted: String = call.arguments.required("name")?;
    Ok(samples(call, |name| name == wanted))
}

pub(crate) fn get_all(call: &mut Call<impl Server>) -> Result<Reply> {
    Ok(samples(call, |_| true))
}

pub(crate) fn get_global(call: &mut Call<impl Server>) -> Result<Reply> {
    Ok(samples(call, |name| !name.starts_with("subnet[")))
}

#[derive(Serialize)]
struct ResultSet {
    columns: Vec<&'static str>,
    rows: Vec<Vec<u128>>,
    timestamp: String,
}

/// Returns the selected subnet IDs, their description, and Kea's text for an empty selection.
fn selection(arguments: &mut Arguments) -> Result<(RangeInclusive<u32>, String, String)> {
    let id = arguments.optional("subnet-id")?.map(NonZeroU32::get);
    match (id, arguments.optional::<Arguments>("subnet-range")?) {
        (None, None) => Ok((0..=u32::MAX, "all subnets".into(), "there are no subnets".into())),
        (Some(id), None) => {
            Ok((id..=id, format!("subnet-id={id}"), format!("subnet-id: {id} does not exist")))
        }
        (None, Some(mut range)) => {
            let first = range.required::<NonZeroU32>("first-subnet-id")?.get();
            let last = range.required("last-subnet-id")?;
            range.finish()?;
            if last < first {
                return Err("'last-subnet-id' must be greater than 'first-subnet-id'".to_owned());
            }
            let none =
                format!("selected ID range: {first} through {last} includes no known subnets");
            Ok((first..=last, format!("subnets {first} through {last}"), none))
        }
        (Some(_), Some(_)) => Err("specify either 'subnet-id' or 'subnet-range'".to_owned()),
    }
}

pub(crate) fn get_leases(call: &mut Call<impl Server>) -> Result<Reply> {
    let (ids, selected, none) = selection(&mut call.arguments)?;
    let title = format!("stat-lease{}-get[{selected}]", call.version());
    let subnets = usage::by_subnet(call);
    let rows =
        subnets.range(ids).map(|(id, subnet)| subnet.row(*id, call.family, call.server.version()));
    let rows = Vec::from_iter(rows);
    let Some(first) = rows.first() else {
        return Ok(Reply::counted(0, &format!("{title}: no matching data, {none}"), json!({})));
    };
    let set = ResultSet {
        columns: first.iter().map(|(name, _)| *name).collect(),
        rows: rows.iter().map(|row| row.iter().map(|(_, value)| *value).collect()).collect(),
        timestamp: timestamp(&call.server),
    };
    let text = format!("{title}: {} rows found", rows.len());
    Ok(Reply::serialized(&text, BTreeMap::from([("result-set", set)])))
}
