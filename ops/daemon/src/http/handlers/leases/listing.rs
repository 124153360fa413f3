//! Finds the bindings of one page of a listing, in either family.

use crate::http::error::ApiError;
use crate::running_member::{RelaySubOption, RunningMember, View};
use crate::scan::{SCAN_LEN, following};
use ops_config::value;
use replication_ledger::{Binding, BindingState, HardwareAddress, LeaseKey, LedgerView, Octets};

/// The default number of bindings on one page.
const PAGE_LEN: usize = 100;
/// The most bindings on one page.
const PAGE_LEN_MAX: usize = 10_000;

/// The conditions that exist in only one family.
pub(super) trait FamilyFilter {
    /// True if the binding is of this family, and meets them.
    fn admits(&self, binding: &Binding) -> bool;

    /// Returns the first key from this binding on that can match.
    fn place_from(&self, binding: &Binding) -> Option<LeaseKey>;

    /// Returns the keys that can match, if they are known without a scan.
    fn candidates(&self, view: &View<'_>) -> Option<Vec<LeaseKey>>;
}

/// The conditions that both families have. A binding must match all that are set.
pub(super) struct ClientFilter {
    hardware: Option<HardwareAddress>,
    sub_options: Vec<(RelaySubOption, Octets)>,
    state: Option<BindingState>,
    /// The start of the name that the client sent.
    host_name: Option<String>,
}

/// Reads a parameter, and names it in the reason of a refusal.
pub(crate) fn parameter<T>(
    key: &str,
    text: Option<String>,
    parse: impl Fn(&str) -> Result<T, String>,
) -> Result<Option<T>, ApiError> {
    let value = text.as_deref().map(parse).transpose();
    value.map_err(|reason| ApiError::BadRequest { reason: format!("{key}: {reason}") })
}

fn state_named(text: &str) -> Result<BindingState, String> {
    let known = BindingState::ALL.into_iter().find(|state| state.as_str() == text);
    known.ok_or_else(|| {
        let names = BindingState::ALL.map(BindingState::as_str);
        format!("`{text}` is not a lease state; use one of {}", names.join(", "))
    })
}

impl ClientFilter {
    pub(super) fn parse(
        mac: Option<String>,
        [circuit_id, remote_id, subscriber_id, relay_id]: [Option<String>; 4],
        state: Option<String>,
        host_name: Option<String>,
    ) -> Result<ClientFilter, ApiError> {
        let mut sub_options = Vec::new();
        for (key, text, which) in [
            ("circuit_id", circuit_id, RelaySubOption::CircuitId),
            ("remote_id", remote_id, RelaySubOption::RemoteId),
            ("subscriber_id", subscriber_id, RelaySubOption::SubscriberId),
            ("relay_id", relay_id, RelaySubOption::RelayId),
        ] {
            sub_options.extend(parameter(key, text, value::identifier)?.map(|it| (which, it)));
        }
        let hardware = parameter("mac", mac, value::mac)?;
        let state = parameter("state", state, state_named)?;
        Ok(ClientFilter { hardware, sub_options, state, host_name })
    }

    fn admits(&self, binding: &Binding) -> bool {
        self.hardware.is_none_or(|hardware| hardware == binding.hardware)
            && self.state.is_none_or(|state| state == binding.state)
            && self.host_name.as_ref().is_none_or(|start| {
                let name = binding.details.host_name().get(..start.len());
                name.is_some_and(|name| name.eq_ignore_ascii_case(start.as_bytes()))
            })
            && self
                .sub_options
                .iter()
                .all(|(which, octets)| binding.relay_sub_option(which.code()) == Some(&octets[..]))
    }

    /// Returns the keys that can match, if an index has one of the conditions.
    fn candidates(&self, backend: &RunningMember) -> Result<Option<Vec<LeaseKey>>, ApiError> {
        Ok(match (&self.hardware, self.sub_options.first()) {
            (Some(mac), _) => Some(
                backend.read(|view| view.bindings_of_hardware(mac).map(|b| b.address).collect()),
            ),
            (None, Some((which, octets))) => Some(backend.addresses_by(*which, octets)?),
            (None, None) => None,
        })
    }
}

/// A request for one page.
pub(super) struct Listing<F> {
    pub(super) family: F,
    pub(super) client: ClientFilter,
    /// The last key of the page before.
    pub(super) after: Option<LeaseKey>,
    pub(super) limit: Option<usize>,
}

impl<F: FamilyFilter> Listing<F> {
    /// Returns the items, and the key of the last one if there is a next page. This may read all
    /// bindings, or indexes on disk.
    pub(super) fn page<T>(
        &self,
        backend: &RunningMember,
        show: impl Fn(&Binding, &View<'_>) -> Option<T>,
    ) -> Result<(Vec<T>, Option<LeaseKey>), ApiError> {
        let limit = self.limit.unwrap_or(PAGE_LEN).clamp(1, PAGE_LEN_MAX);
        let mut found = Vec::new();
        // One more than requested shows that there is a next page.
        let mut take = |binding: &Binding, view: &View<'_>| {
            if self.family.admits(binding) && self.client.admits(binding) {
                found.extend(show(binding, view).map(|item| (binding.address, item)));
            }
            found.len() <= limit
        };
        let candidates = match backend.read(|view| self.family.candidates(view)) {
            None => self.client.candidates(backend)?,
            known => known,
        };
        match candidates {
            Some(mut keys) => {
                keys.retain(|key| Some(*key) > self.after);
                keys.sort_unstable();
                for chunk in keys.chunks(SCAN_LEN) {
                    let wants_more = backend.read(|view| {
                        chunk.iter().filter_map(|key| view.binding(*key)).all(|it| take(it, view))
                    });
                    if !wants_more {
                        break;
                    }
                }
            }
            None => self.scan(backend, take),
        }
        let last = (found.len() > limit).then(|| found[limit - 1].0);
        Ok((found.into_iter().take(limit).map(|(_, item)| item).collect(), last))
    }

    /// Visits the bindings that can match, until `take` returns false.
    fn scan(&self, backend: &RunningMember, mut take: impl FnMut(&Binding, &View<'_>) -> bool) {
        let mut next = self.after.map_or(Some(LeaseKey::FIRST), following);
        while let Some(from) = next {
            next = backend.read(|view| {
                let mut bindings = view.bindings_from(from);
                for binding in bindings.by_ref().take(SCAN_LEN) {
                    let place = self.family.place_from(binding)?;
                    if place != binding.address {
                        return Some(place);
                    }
                    if !take(binding, view) {
                        return None;
                    }
                }
                bindings.next().map(|binding| binding.address)
            });
        }
    }
}
