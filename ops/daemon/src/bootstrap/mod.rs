//! Forms a cluster from `[bootstrap]` of member.toml, without any command.
//!
//! An empty member calls all other listed members until it can create the cluster or gets a join
//! token. It then takes the same steps as `cluster init` or `cluster join`. A member with data only
//! answers such calls. Each round starts from the stored state, so a crash at any step is resumed.

mod decisions;
mod protocol;

pub use protocol::BootstrapSecret;

use crate::bootstrap_state::BootstrapState;
use crate::error::{ServeError, chain};
use crate::http::error::ApiError;
use crate::http::handlers::config;
use crate::http::handlers::config::brake::Brake;
use crate::http::state::Api;
use crate::process::{events, targets};
use crate::rejoin;
use crate::runtime::blocking;
use crate::tls::pem;
use decisions::Step;
use futures_util::future::join_all;
use ops_config::{BootstrapConfig, ListedMember, MemberConfig};
use protocol::{Answer, Probe, Side};
use replication_ledger::{LedgerView, Role};
use replication_raft::{ReplicationError, SessionBinding};
use std::sync::Arc;
use std::time::Duration;

const ROUND_INTERVAL: Duration = Duration::from_millis(500);
/// A member that replaces its predecessor stays admitted for this long, in case its join is
/// interrupted after the removal.
const REPLACEMENT_TIME: Duration = Duration::from_secs(300);

/// The bootstrap of one member.
pub(crate) struct Bootstrap {
    config: BootstrapConfig,
    name: String,
    role: Role,
    secret: BootstrapSecret,
    pub(crate) state: Arc<BootstrapState>,
}

/// Reads the secret of a member with `[bootstrap]`.
///
/// # Errors
/// The file cannot be read, or has no usable secret.
pub fn read_secret(config: &BootstrapConfig, role: Role) -> Result<BootstrapSecret, ServeError> {
    let (key, path) = ("bootstrap.secret_file", &config.secret_file);
    let secret = BootstrapSecret::parse(&pem::read_as_written(key, path)?);
    match secret.map_err(|reason| pem::unusable(key, path, reason))? {
        secret if secret.is_derived() && role == Role::Server => {
            let reason = "the file contains a witness secret, but a server needs the cluster \
                          secret";
            Err(pem::unusable(key, path, reason.to_owned()))
        }
        secret => Ok(secret),
    }
}

impl Bootstrap {
    /// Returns `None` without `[bootstrap]`.
    ///
    /// # Errors
    /// The secret cannot be read.
    pub(crate) fn of(member: &MemberConfig) -> Result<Option<Arc<Bootstrap>>, ServeError> {
        let Some(config) = member.bootstrap.clone() else { return Ok(None) };
        let (name, role) = (member.name.clone(), member.role);
        let secret = read_secret(&config, role)?;
        let state = Arc::new(BootstrapState::new(&name, &config));
        Ok(Some(Arc::new(Bootstrap { config, name, role, secret, state })))
    }

    /// Answers the calls of empty members, and takes the steps of this one. Ends when the cluster
    /// has a configuration, or needs none from this member.
    pub(crate) async fn run(self: Arc<Self>, api: Api) {
        let (this, shared) = (Arc::clone(&self), api.clone());
        api.backend.member.on_bootstrap(Some(Arc::new(move |message, binding| {
            let (this, api) = (Arc::clone(&this), shared.clone());
            Box::pin(async move { this.answer(&api, &message, binding).await.unwrap_or_default() })
        })));
        loop {
            let step = match api.backend.member.cluster_id() {
                None => self.enter(&api).await,
                Some(_) => self.complete(&api).await,
            };
            match step {
                Ok(true) => break,
                Err(reason) if self.state.is_new_reason(&self.name, &reason) => {
                    tracing::info!(target: targets::SERVE, event = events::BOOTSTRAP_WAITS, reason);
                }
                Ok(false) | Err(_) => {}
            }
            tokio::time::sleep(ROUND_INTERVAL).await;
        }
        self.state.finish();
    }

    /// Takes the next step of an empty member. Returns false, because more steps follow.
    async fn enter(&self, api: &Api) -> Result<bool, String> {
        // Witnesses have no key in common.
        let others = self
            .config
            .members
            .iter()
            .filter(|it| it.name != self.name && [it.role, self.role].contains(&Role::Server));
        let answers =
            join_all(others.map(|it| async move { (it, self.call(api, it).await) })).await;
        match decisions::next_step(&self.config, &self.name, &answers) {
            Step::Wait(reason) => Err(reason),
            Step::Create => match api.backend.member.existing_cluster().await {
                Some(caller) => {
                    Err(format!("a member of an existing cluster is connecting from {caller}"))
                }
                None => api.backend.init().await.map(|()| false).map_err(|error| chain(&error)),
            },
            Step::Join(server, token) => {
                let (steps, running) = (api.rejoin.clone(), api.backend.clone());
                let peer = server.address.to_string();
                let step = api
                    .backend
                    .call(|_| async move { steps.step(&running, peer, token, None).await });
                match step.await {
                    Ok(rejoin::Step::Joined | rejoin::Step::Restarts { .. }) => Ok(false),
                    Err(error) => Err(format!(
                        "cannot join the cluster through {}: {}",
                        server.name,
                        chain(&error)
                    )),
                }
            }
        }
    }

    async fn call(&self, api: &Api, other: &ListedMember) -> Result<Answer, String> {
        let key_owner = if other.role == Role::Witness { &other.name } else { &self.name };
        for key in self.secret.keys_of(key_owner) {
            let probe = Probe { name: self.name.clone(), called: other.name.clone() };
            let (address, sealing_key) = (other.address.to_string(), key.clone());
            let message =
                move |binding| protocol::seal(&probe, &sealing_key, Side::Caller, binding);
            let called = api
                .backend
                .call(|it| async move { it.call_for_bootstrap(&address, message).await });
            let (bytes, binding) =
                called.await.map_err(|error| format!("is not responding ({})", chain(&error)))?;
            if let Some((answer, _)) = protocol::open(&bytes, |_| vec![key], Side::Called, binding)
            {
                return Ok(answer);
            }
        }
        let unproven = "has a different name or secret, or does not list this \
                        member in `bootstrap.members`";
        Err(unproven.to_owned())
    }

    /// Completes a creation that was interrupted, and applies the first configuration. Returns true
    /// when nothing is left to do.
    async fn complete(&self, api: &Api) -> Result<bool, String> {
        let (is_empty, revision, formed) = api.backend.read(|view| {
            let globals = view.globals();
            (
                globals.members.is_empty(),
                globals.settings.revision,
                self.state.check_formed(globals),
            )
        });
        if revision > 0 || self.role == Role::Witness {
            return Ok(true);
        }
        // A member that rebuilds a damaged database is empty, too.
        if is_empty && api.backend.status().repair.is_none() {
            return match api.backend.init().await {
                Ok(()) | Err(ReplicationError::AlreadyInitialized { .. }) => Ok(false),
                Err(error) => Err(chain(&error)),
            };
        }
        formed?;
        let Some(path) = self.config.network.clone() else { return Ok(true) };
        if !api.backend.mode().commits() {
            return Ok(false);
        }
        let name = path.display().to_string();
        let text = blocking(move || pem::read_as_written("bootstrap.network", &path)).await;
        let first = config::NewConfig {
            text: text.map_err(|error| chain(&error))?,
            replaces: None,
            dry_run: false,
            brake: Brake(None),
            message: "first configuration".to_owned(),
            caller: format!("bootstrap at {}", self.name),
            what: "config apply",
            side_effects: None,
        };
        match config::change(api, first).await {
            // Another server was faster.
            Ok(_) | Err(ApiError::NoBase { .. } | ApiError::OtherBase { .. }) => Ok(true),
            Err(error) => {
                let hint = match error {
                    ApiError::Invalid(_) => "; validate the file with `leasehold config check`",
                    _ => "",
                };
                let reason = chain(&error).replace('\n', "; ");
                Err(format!("cannot apply {name} (`bootstrap.network`{hint}): {reason}"))
            }
        }
    }

    /// Returns `None` for a caller that is not listed, or does not prove the secret.
    async fn answer(&self, api: &Api, message: &[u8], binding: SessionBinding) -> Option<Vec<u8>> {
        let keys_for = |probe: &Probe| {
            self.secret.keys_of(if self.role == Role::Witness { &self.name } else { &probe.name })
        };
        let (probe, key) = protocol::open(message, keys_for, Side::Caller, binding)?;
        let caller = self.config.listed(&probe.name).filter(|_| probe.called == self.name)?;
        let answer = match (api.backend.member.cluster_id(), self.role) {
            (None, _) => Answer::Empty(decisions::list_of(&self.config)),
            (Some(_), Role::Witness) => Answer::Witness,
            (Some(_), Role::Server) => match self.admit(api, caller).await {
                Ok(token) => Answer::Admitted(token),
                Err(reason) => {
                    if self.state.is_new_reason(&caller.name, &reason) {
                        let name = &caller.name;
                        // Refusals are normal while the cluster is forming.
                        if api.monitor.cluster().config_revision > 0 {
                            tracing::warn!(target: targets::SERVE, event = events::BOOTSTRAP_REFUSED, name, reason);
                        } else {
                            tracing::debug!(target: targets::SERVE, event = events::BOOTSTRAP_REFUSED, name, reason);
                        }
                    }
                    Answer::Refused(reason)
                }
            },
        };
        Some(protocol::seal(&answer, &key, Side::Called, binding))
    }

    /// Returns a join token for a listed member.
    async fn admit(&self, api: &Api, caller: &ListedMember) -> Result<String, String> {
        let (member, ListedMember { name, address, role }) = (&api.backend.member, caller);
        let was_removed = api.backend.read(|view| {
            let mut named =
                view.globals().members.values().filter(|it| it.name == *name).peekable();
            named.peek().is_some() && named.all(|it| it.removed)
        });
        let is_invited = member.is_invited(name);
        if decisions::admits(caller, &api.monitor.cluster(), was_removed && !is_invited)?
            && !is_invited
        {
            member.invite(name, REPLACEMENT_TIME).await;
        }
        member.mint_join_token_for(name, address.to_string(), *role).map_err(|error| chain(&error))
    }
}
