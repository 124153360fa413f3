//! IPv6 leases, history records and conflicts as rows of listings.

use super::history::time;
use crate::terminal::output::Row;
use ops_api::leases6::{Assignment6, Conflict6, HeldLease6, Lease6};
use ops_config::value::display_duration;

/// The columns of a listing, with its own ones between the address and the client. Those after a
/// semicolon come last, because released columns keep their positions.
macro_rules! columns {
    ($($own:literal),* $(; $($last:literal),+)?) => {
        &[
            "prefix", "vpn", $($own,)* "duid", "iaid", "mac", "hostname", "circuit_id", "remote_id",
            "link_address", $($($last,)+)?
        ]
    };
}

const RARE: &[&str] = &["vpn", "hostname", "circuit_id", "remote_id", "link_address"];

/// Returns the cells for `columns`.
fn cells(it: &Assignment6, own: &[String]) -> Vec<String> {
    let place = [it.prefix.clone(), it.vpn.clone().unwrap_or_default()];
    let link = it.link_address.map(|address| address.to_string());
    let optional = [&it.mac, &it.hostname, &it.circuit_id, &it.remote_id, &link];
    let optional = optional.map(|text| text.clone().unwrap_or_default());
    [&place, own, &[it.duid.clone(), it.iaid.to_string()], &optional].concat()
}

fn readable_name(assignment: &Assignment6) -> Option<(&'static str, String)> {
    Some(("hostname", assignment.hostname_text.clone()?))
}

impl Row for Lease6 {
    const COLUMNS: &'static [&'static str] = columns!["state", "remaining", "member"];
    const RARE: &'static [&'static str] = RARE;

    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        readable_name(&self.assignment)
    }

    fn cells(&self) -> Vec<String> {
        let remaining = display_duration(self.remaining);
        cells(&self.assignment, &[self.state.to_string(), remaining, self.member.to_string()])
    }
}

impl Row for HeldLease6 {
    const COLUMNS: &'static [&'static str] = columns!["begin", "end"];
    const RARE: &'static [&'static str] = RARE;

    fn for_people(&self) -> impl IntoIterator<Item = (&'static str, String)> {
        let end = self.end.is_none().then(|| ("end", "active".to_owned()));
        end.into_iter().chain(readable_name(&self.assignment))
    }

    fn cells(&self) -> Vec<String> {
        cells(&self.assignment, &[time(self.begin), self.end.map_or("still".to_owned(), time)])
    }
}

impl Row for Conflict6 {
    const COLUMNS: &'static [&'static str] =
        columns!["found", "member", "expires", "stands_for_mac", "standing_state"; "cause", "open"];
    const RARE: &'static [&'static str] = RARE;

    fn cells(&self) -> Vec<String> {
        let standing = self.standing.as_ref();
        let own = [
            time(self.found),
            self.member.to_string(),
            time(self.expires),
            standing.and_then(|it| it.mac.clone()).unwrap_or_default(),
            standing.map(|it| it.state.to_string()).unwrap_or_default(),
        ];
        let last = vec![self.cause.to_string(), self.open.to_string()];
        [cells(&self.assignment, &own), last].concat()
    }
}
