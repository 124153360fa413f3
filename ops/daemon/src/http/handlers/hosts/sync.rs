//! `/v1/labels/{label}/hosts`: makes the hosts with a label equal to a list.
//!
//! All checks come first. More changes than one command takes are then committed in parts, so an
//! interrupted call may have made some of them. Repeating it makes the others.

use super::{
    bad_request, blocked, commit_part, label_limit, obstacle, occupied, origin, replaced,
    sync_order,
};
use crate::activation::Activation;
use crate::http::error::ApiError;
use crate::http::handlers::network::{ChangeQuery, Changer};
use crate::http::openapi::{CHANGE, Operation};
use crate::http::request::{Body, Path};
use crate::http::routes::Route;
use crate::http::state::Api;
use crate::process::{events, targets};
use crate::runtime::blocking;
use crate::scan::SCAN_LEN;
use axum::Json;
use ops_api::hosts::CHANGES_LEN_MAX;
use ops_api::network::{HostSyncOutcome, LABELLED_HOSTS_PATH};
use ops_api::tokens::Permission::Operate;
use ops_config::{CONFIG_LEN_MAX, HostEntry, PROBLEMS_LEN_MAX};
use replication_ledger::{
    BindingState, Host, HostChange, HostTable, LeaseKey, LedgerView, Refusal, ReplacedHost,
    Reserved, VpnAddress,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) fn routes() -> Vec<Route> {
    vec![
        Operation::put(
            LABELLED_HOSTS_PATH,
            "Replaces the set of host reservations that have the given label",
        )
        .query::<ChangeQuery>()
        .body_list::<HostEntry>()
        .returns::<HostSyncOutcome>()
        .refuses(&[412])
        .refuses(CHANGE)
        .route(Operate, synchronise)
        .with_body_len_max(CONFIG_LEN_MAX),
    ]
}

async fn synchronise(
    changer: Changer,
    Path(label): Path<String>,
    Body(entries): Body<Vec<HostEntry>>,
) -> Result<Json<HostSyncOutcome>, ApiError> {
    let Changer { api, caller, label: limit, dry_run, message, brake, .. } = changer.braked();
    ops_config::labels::check(&label).map_err(bad_request)?;
    let message = if message.is_empty() { format!("synchronised {label}") } else { message };
    let origin = origin(&caller, limit.clone(), &message);
    let planning = api.clone();
    let names = Vec::from_iter(entries.iter().map(|entry| entry.name.clone()));
    let (parts, mut outcome) =
        blocking(move || plan(&planning, &label, limit.as_deref(), entries)).await?;
    if dry_run {
        outcome.warnings.extend(brake.warning(outcome.leases_ended));
        return Ok(Json(outcome));
    }
    brake.check(outcome.leases_ended)?;
    for part in parts {
        let done = commit_part(&api, origin.clone(), part).await?;
        tracing::info!(
            target: targets::API_HOSTS, event = events::ADMIN_CHANGE, caller = caller.0,
            what = "host sync", count = done.changed
        );
    }
    // Unchanged hosts count too, so that a repeated call repeats its warnings.
    let mut activation = Activation::default();
    for portion in names.chunks(SCAN_LEN) {
        activation.add_hosts(&api.backend, portion.iter().map(String::as_str));
    }
    outcome.warnings.extend(activation.wait(&api.backend, api.activation_limit).await);
    Ok(Json(HostSyncOutcome { applied: true, ..outcome }))
}

/// Returns the changes in parts, and what they do. `limit` is the label of the caller.
fn plan(
    api: &Api,
    label: &str,
    limit: Option<&str>,
    entries: Vec<HostEntry>,
) -> Result<(Vec<Vec<HostChange>>, HostSyncOutcome), ApiError> {
    let mut labelled = labelled(api, label);
    let mut changes = wanted(api, label, entries)?;
    let names: BTreeSet<&str> = changes.iter().map(|change| &*change.name).collect();
    let gone = labelled.keys().filter(|name| !names.contains(&***name));
    let removals =
        gone.map(|name| HostChange { name: name.clone(), replaces: ReplacedHost::Any, host: None });
    changes.extend(removals.collect::<Vec<_>>());
    for portion in changes.chunks_mut(SCAN_LEN) {
        api.backend.read(|view| {
            let is_foreign = |it: &&HostChange| {
                view.hosts().get(&it.name).is_some_and(|it| !it.has_label(label))
            };
            if let Some(HostChange { name, .. }) = portion.iter().find(is_foreign) {
                let reason = format!(
                    "host {name} does not have the label `{label}`; add the label, or omit the \
                     host"
                );
                return Err(ApiError::NotNow { reason });
            }
            limit.map_or(Ok(()), |limit| label_limit::confine(portion, limit, view))
        })?;
    }
    let (mut outcome, mut old, mut differing) =
        (HostSyncOutcome::default(), HostTable::default(), Vec::new());
    for mut change in changes {
        let known = labelled.remove(&change.name);
        let list = match (&known, &mut change.host) {
            (Some(known), Some(host)) => {
                host.changed_index = known.changed_index;
                if **host == **known {
                    continue;
                }
                &mut outcome.changed
            }
            (Some(_), None) => &mut outcome.removed,
            (None, _) => &mut outcome.added,
        };
        list.push(change.name.to_string());
        // The label was seen on this version only.
        let seen =
            known.as_ref().map_or(ReplacedHost::None, |it| ReplacedHost::Version(it.changed_index));
        if ![ReplacedHost::Any, seen].contains(&change.replaces) {
            return Err(obstacle::explained(api, &[change], Refusal::HostChanged));
        }
        old.set(&change.name, known);
        differing.push(HostChange { replaces: seen, ..change });
    }
    obstacle::foresee(api, &differing)?;
    outcome.warnings = occupied::unassignable(api, &differing);
    outcome.leases_ended = leases_ended(api, &differing, &old);
    let parts = sync_order::parts(&differing, &old, CHANGES_LEN_MAX).ok_or_else(|| {
        let reason = format!(
            "more than {CHANGES_LEN_MAX} hosts would swap identifiers or addresses with one \
             another, which is too many for one atomic change; first synchronize without one of \
             these hosts, and then synchronize the full list"
        );
        ApiError::NotNow { reason }
    })?;
    let changes = |part: Vec<usize>| part.into_iter().map(|at| differing[at].clone()).collect();
    Ok((parts.into_iter().map(changes).collect(), outcome))
}

/// Returns the hosts that have a label now.
fn labelled(api: &Api, label: &str) -> BTreeMap<Box<str>, Arc<Host>> {
    let (mut found, mut after) = (BTreeMap::new(), None::<Box<str>>);
    loop {
        let portion: Vec<Arc<Host>> = api
            .backend
            .read(|view| view.hosts().after(after.as_deref()).take(SCAN_LEN).cloned().collect());
        let Some(last) = portion.last() else { return found };
        after = Some(last.name.clone());
        let own = portion.into_iter().filter(|host| host.has_label(label));
        found.extend(own.map(|host| (host.name.clone(), host)));
    }
}

/// Reads the hosts of the call, and gives them the label.
fn wanted(api: &Api, label: &str, entries: Vec<HostEntry>) -> Result<Vec<HostChange>, ApiError> {
    let globals = api.backend.read(|view| view.globals().clone());
    let (mut changes, mut names, mut wrong) = (Vec::new(), BTreeSet::new(), Vec::new());
    let reader = ops_config::HostReader::default();
    for (number, mut entry) in (1..).zip(entries) {
        if !entry.labels.iter().any(|own| own == label) {
            entry.labels.push(label.to_owned());
        }
        let known = |name: &str| api.backend.read(|view| view.hosts().get(name).cloned());
        let host = reader.read(&entry, &globals, known).and_then(|host| {
            match names.insert(host.name.clone()) {
                true => Ok(host),
                false => Err("the host is listed twice; remove one of the entries".to_owned()),
            }
        });
        match host {
            Ok(host) => {
                let replaces = replaced(entry.version.as_deref(), globals.epoch)
                    .unwrap_or(Ok(ReplacedHost::Any))?;
                changes.push(HostChange {
                    name: host.name.clone(),
                    replaces,
                    host: Some(Box::new(host)),
                });
            }
            Err(_) if wrong.len() == PROBLEMS_LEN_MAX => break,
            Err(reason) => wrong.push(format!("host {number} `{}`: {reason}", entry.name)),
        }
    }
    if wrong.is_empty() { Ok(changes) } else { Err(bad_request(wrong.join("\n"))) }
}

/// Counts the leases whose addresses are no longer reserved for their clients, are reserved for
/// others, or whose clients are blocked. `old` has the hosts that the changes replace.
fn leases_ended(api: &Api, changes: &[HostChange], old: &HostTable) -> u64 {
    let (mut new, mut blocked) = (HostTable::default(), HostTable::default());
    for host in changes.iter().filter_map(|change| change.host.clone().map(Arc::<Host>::from)) {
        if host.is_blocked {
            blocked.set(&host.name, Some(host.clone()));
        }
        new.set(&host.name.clone(), Some(host));
    }
    let mut ended =
        blocked::leases_of(&api.backend, blocked.after(None).map(|it| &**it), Some(&blocked));
    let addresses: Vec<VpnAddress> = old.addresses().chain(new.addresses()).collect();
    for portion in addresses.chunks(SCAN_LEN) {
        api.backend.read(|view| {
            let bindings = portion.iter().filter_map(|address| view.binding(*address));
            for binding in bindings.filter(|binding| binding.state == BindingState::Active) {
                let stays = new.with_address(binding.address).is_some_and(|new| {
                    let had_keys =
                        old.with_address(binding.address).is_some_and(|old| old.keys == new.keys);
                    had_keys || Reserved::Host(new).fits_holder(binding, &view.globals().settings)
                });
                ended.extend((!stays).then_some(binding.address));
            }
        });
    }
    ended.extend(leases6_ended(api, old, &new));
    ended.len() as u64
}

fn leases6_ended(api: &Api, old: &HostTable, new: &HostTable) -> Vec<LeaseKey> {
    let [old, new] = [old, new].map(|hosts| {
        let reserved =
            hosts.after(None).flat_map(|host| host.leases6().map(move |it| ((host.vpn, it), host)));
        BTreeMap::from_iter(reserved)
    });
    let ended = old.keys().chain(new.keys()).filter_map(|place @ &(vpn, lease)| {
        api.backend.read(|view| {
            let binding =
                view.binding6(vpn, lease).filter(|it| it.state == BindingState::Active)?;
            let stays = new.get(place).is_some_and(|new| {
                old.get(place).is_some_and(|old| old.keys == new.keys)
                    || Reserved::Host(new).fits_holder(binding, &view.globals().settings)
            });
            (!stays).then_some(binding.address)
        })
    });
    ended.collect()
}
