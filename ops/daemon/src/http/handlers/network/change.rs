//! Makes a revision of the configuration from the change of an object.
//!
//! A change is made to the text in force. If a caller at another member was faster, it is made again
//! to the new text. So callers who change different objects never conflict.

use crate::activation::Activation;
use crate::http::auth::callers::Caller;
use crate::http::auth::tokens::CallerName;
use crate::http::error::ApiError;
use crate::http::handlers::config::brake::Brake;
use crate::http::handlers::config::side_effects::SideEffects;
use crate::http::handlers::config::{self, Changed, NewConfig, check_message};
use crate::http::request::Query;
use crate::http::state::Api;
use crate::runtime::blocking;
use axum::Json;
use axum::extract::FromRequestParts;
use axum::http::HeaderMap;
use axum::http::request::Parts;
use ops_api::network::NetworkOutcome;
use ops_config::edit::{Edit, EditError, Edited, Family};
use replication_ledger::{LedgerView, VpnAddress};
use serde::Deserialize;
use std::sync::Arc;
use utoipa::IntoParams;

/// How often a change is made, if others are faster each time.
const ATTEMPTS_MAX: usize = 50;
/// The most characters of an object's name in the history.
const NAME_LEN_MAX: usize = 200;

/// The outcome of a change, and what is left to wait for unless it was a dry run.
type Committed = (NetworkOutcome, Option<Activation>);

/// The parameters of every change.
#[derive(Debug, Default, Deserialize, IntoParams)]
#[serde(default)]
pub(crate) struct ChangeQuery {
    /// Validate the change and report its effect without applying it.
    #[serde(alias = "dry-run")]
    dry_run: bool,
    /// A description of the change, which is recorded in the history. By default, a summary is
    /// generated.
    message: String,
    /// The maximum number of leases that the change may revoke or prevent from renewing. A change
    /// that exceeds this limit is refused. The default is 0 for calls that replace all subnets or
    /// hosts with a given label; other calls have no limit by default.
    #[serde(alias = "max-leases-ended")]
    max_leases_ended: Option<u64>,
}

/// A caller who asks for a change, with the parameters of the call. `T` has those of its own route.
pub(crate) struct Changer<T = NoQuery> {
    pub(crate) api: Api,
    pub(crate) caller: CallerName,
    /// The label to which the caller is limited.
    pub(crate) label: Option<String>,
    pub(crate) dry_run: bool,
    pub(crate) message: String,
    pub(crate) brake: Brake,
    family: Family,
    /// The value of `If-Match`, on routes that support it.
    base: Option<String>,
    pub(super) query: T,
}

/// A route without parameters of its own.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NoQuery {}

impl<T: serde::de::DeserializeOwned + Send> FromRequestParts<Api> for Changer<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Changer<T>, ApiError> {
        let Query(common) = Query::<ChangeQuery>::from_request_parts(parts, api).await?;
        let ChangeQuery { dry_run, message, max_leases_ended } = common;
        check_message(&message)?;
        let query = own_query(parts.uri.query().unwrap_or_default())?;
        let (caller, name) = (parts.extensions.get::<Caller>(), parts.extensions.get());
        let (Caller { label, .. }, caller) =
            caller.cloned().zip(name.cloned()).ok_or(ApiError::Unauthorized)?;
        let (api, brake) = (api.clone(), Brake(max_leases_ended));
        let family = parts.extensions.get().copied().unwrap_or_default();
        Ok(Changer { api, caller, label, dry_run, message, brake, family, base: None, query })
    }
}

/// Reads the parameters that not every change has. An unknown one is refused: it may be a misspelt
/// `dry_run`.
fn own_query<T: serde::de::DeserializeOwned>(query: &str) -> Result<T, ApiError> {
    const COMMON: [&str; 3] = ["dry_run", "message", "max_leases_ended"];
    let is_own = |pair: &&str| {
        let key = pair.split('=').next().unwrap_or_default();
        !COMMON.contains(&key.replace('-', "_").as_str())
    };
    let own: Vec<&str> = query.split('&').filter(is_own).collect();
    let bad_request = |reason: String| ApiError::BadRequest { reason };
    let uri = format!("/?{}", own.join("&")).parse();
    let uri = uri.map_err(|_| bad_request("the query string is malformed".to_owned()))?;
    let query = axum::extract::Query::try_from_uri(&uri).map(|query| query.0);
    query.map_err(|error| {
        let reason = error.body_text().replace(", there are no fields", "");
        bad_request(format!(
            "{reason}; the parameters common to all changes are {}",
            COMMON.join(", ")
        ))
    })
}

impl<T> Changer<T> {
    /// Makes a call without a limit end no lease. A program that gets an empty list from its source
    /// would otherwise remove everything.
    pub(crate) fn braked(self) -> Changer<T> {
        Changer { brake: Brake(self.brake.0.or(Some(0))), ..self }
    }

    /// Makes the change conditional on `If-Match`, for objects that have no version of their own.
    pub(super) fn if_match(self, headers: &HeaderMap) -> Changer<T> {
        Changer { base: config::if_match(headers), ..self }
    }

    /// Makes a change, or checks it. `what` is its kind, for the log.
    pub(super) async fn make(
        &self,
        edit: Edit,
        what: &'static str,
    ) -> Result<Json<NetworkOutcome>, ApiError> {
        // The next change need not wait until this one is in effect.
        let (mut outcome, activation) = self.commit(&Arc::new(edit), what).await?;
        if let Some(activation) = activation {
            outcome
                .warnings
                .extend(activation.wait(&self.api.backend, self.api.activation_limit).await);
        }
        Ok(Json(outcome))
    }

    async fn commit(&self, edit: &Arc<Edit>, what: &'static str) -> Result<Committed, ApiError> {
        let _turn = self.api.network.turn.lock().await;
        for _ in 1..ATTEMPTS_MAX {
            match self.attempt(edit, what).await {
                Err(ApiError::OtherBase { .. }) => {}
                done => return done,
            }
        }
        self.attempt(edit, what).await
    }

    async fn attempt(&self, edit: &Arc<Edit>, what: &'static str) -> Result<Committed, ApiError> {
        let before = config::in_force(&self.api);
        let tag = ops_config::revision_tag(&before);
        config::check_base(&before, &tag, self.base.as_deref().or(Some("*")))
            .map_err(|_| ApiError::ObjectChanged { what: "the configuration".to_owned() })?;
        let (api, source) = (self.api.clone(), before.source.clone());
        let (edit, family, label) = (edit.clone(), self.family, self.label.clone());
        let mut edited = blocking(move || {
            let text = config::readable_text(&api, &source)?;
            edit.apply(&text, family, label.as_deref())
                .map_err(|error| refusal(error, family, label))
        })
        .await?;
        if edited.is_empty() {
            let (revision, applied) = (before.number, !self.dry_run);
            let outcome = NetworkOutcome { revision, applied, ..NetworkOutcome::default() };
            return Ok((outcome, applied.then(Activation::default)));
        }
        let orphans = self.orphans(&edited.removed);
        let new = NewConfig {
            text: std::mem::take(&mut edited.text),
            replaces: Some(tag),
            dry_run: self.dry_run,
            brake: self.brake,
            message: if self.message.is_empty() { summary(&edited) } else { self.message.clone() },
            caller: self.caller.0.clone(),
            what,
            side_effects: Some(SideEffects { label: self.label.clone() }),
        };
        let Changed { outcome, warnings, side_effects, activation, .. } =
            match config::change(&self.api, new).await {
                Err(ApiError::Invalid(file)) => {
                    let explained = file.problems.iter().map(|it| edited.explain(it)).collect();
                    return Err(ApiError::InvalidObject { file, explained });
                }
                changed => changed?,
            };
        let (effect, own) = (outcome.effect, warnings.iter().filter(|it| edited.concerns(it)));
        let brake = self.brake.warning(effect.leases_ended + effect.leases_not_renewed);
        let warnings = own
            .map(|it| edited.explain(it))
            .chain(side_effects)
            .chain(orphans)
            .chain(brake)
            .collect();
        let Edited { added, changed, removed, .. } = edited;
        let (revision, applied) = (outcome.revision, outcome.applied);
        let outcome =
            NetworkOutcome { revision, applied, effect, added, changed, removed, warnings };
        Ok((outcome, activation))
    }

    /// Returns warnings about the hosts with addresses in these subnets, which will be removed.
    fn orphans(&self, removed: &[String]) -> Vec<String> {
        // A limited caller cannot leave any.
        if removed.is_empty() || self.label.is_some() {
            return Vec::new();
        }
        let removed: std::collections::BTreeSet<&String> = removed.iter().collect();
        self.api.backend.read(|view| {
            let subnets = view.globals().settings.subnets.iter();
            let warnings = subnets.filter_map(|subnet| {
                let (_, host): (VpnAddress, _) =
                    view.hosts().within(subnet.range()).find(|(_, host)| host.radius.is_none())?;
                let vpn = ops_config::vpn_text(&subnet.vpn);
                let name =
                    ops_config::edit::SubnetName::new(&subnet.prefix.to_string(), vpn.as_deref());
                removed.contains(&name.to_string()).then(|| {
                    format!(
                        "host reservations with addresses in {name} are kept (for example, {}); \
                         they will take effect again if a subnet that contains their addresses is \
                         added",
                        host.name
                    )
                })
            });
            warnings.collect()
        })
    }
}

/// Says in one line what a change does.
fn summary(edited: &Edited) -> String {
    let kind = edited.kind.replace("subnet6", "IPv6 subnet").replace('_', " ");
    let lists =
        [("added", &edited.added), ("changed", &edited.changed), ("removed", &edited.removed)];
    let parts = lists.into_iter().filter_map(|(verb, names)| match &names[..] {
        [] => None,
        [name] => {
            let name: String =
                name.chars().filter(|c| !c.is_control()).take(NAME_LEN_MAX).collect();
            Some(format!("{verb} {kind} {name}"))
        }
        _ => Some(format!("{verb} {} {kind}s", names.len())),
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// Returns the answer for a change that does not fit. `label` is that of the caller.
pub(super) fn refusal(error: EditError, family: Family, label: Option<String>) -> ApiError {
    match error {
        EditError::NotFound(what) => {
            // The kind of each object is the name of its command.
            let command = what.trim_start_matches("global ").split(' ').next().unwrap_or_default();
            let (command, of) = match command {
                "pool" => (command, " SUBNET"),
                "prefix" => ("prefix-pool", ""),
                _ => (command, family.pick("", " --family ipv6")),
            };
            ApiError::NotFound {
                what: format!("{what}; `leasehold {command} list{of}` lists the existing ones"),
            }
        }
        EditError::Wrong(reason) => ApiError::BadRequest { reason },
        EditError::Taken(reason) => ApiError::NotNow { reason },
        EditError::Changed(what) => ApiError::ObjectChanged { what },
        EditError::OutsideLabel(reason) => {
            ApiError::OutsideLabel { label: label.unwrap_or_default(), reason }
        }
    }
}
