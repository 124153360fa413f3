//! Reads the tokens and all certificates again after SIGHUP. If one of them has a problem, none is
//! replaced. A change of member.toml needs a restart, which the log then says.

use crate::config_source::ConfigSource;
use crate::error::{ServeError, chain};
use crate::http::auth::token_store::TokenStore;
use crate::process::{events, targets};
use crate::tls::certificates::Certificates;
use crate::tls::pem;
use crate::tls::port_tls::PortTls;
use ops_config::MemberConfig;
use replication_raft::transport::tcp::TcpTransport;
use server_net::LeasequeryTls;
use std::sync::Arc;
use tokio::signal::unix::Signal;
use tokio::sync::watch;

/// The parts that SIGHUP replaces.
pub(crate) struct Reload {
    /// The tokens in force.
    pub(crate) tokens: Arc<TokenStore>,
    pub(crate) source: ConfigSource,
    /// The configuration, which names the files of the certificates.
    pub(crate) config: MemberConfig,
    /// The certificates in use, with their ends.
    pub(crate) certificates: Certificates,
    /// The certificate of the admin port.
    pub(crate) admin: watch::Sender<Option<PortTls>>,
    /// The certificate of the peer port.
    pub(crate) peer: TcpTransport,
    /// The certificate of the leasequery port.
    pub(crate) leasequery: Option<LeasequeryTls>,
}

impl Reload {
    /// Waits for signals. Runs until it is aborted.
    pub(crate) async fn run(self, mut hangup: Signal) {
        let shared = Arc::new(self);
        while hangup.recv().await.is_some() {
            let this = shared.clone();
            match tokio::task::spawn_blocking(move || this.read_again()).await {
                Ok(Ok(())) => tracing::info!(target: targets::RELOAD, event = events::RELOADED),
                Ok(Err(error)) => {
                    tracing::error!(
                        target: targets::RELOAD, event = events::RELOAD_FAILED,
                        cause = chain(&error)
                    );
                }
                Err(panic) => tracing::error!(
                    target: targets::RELOAD, event = events::RELOAD_FAILED, cause = %panic
                ),
            }
        }
    }

    fn warn_of_changed_settings(&self) {
        let reason = match self.source.read().map(|config| config.with_id(self.config.id)) {
            Ok(config) if config == self.config => return,
            Ok(_) => "member.toml has changed".to_owned(),
            Err(error) => format!("the service will fail to restart: {}", chain(&error)),
        };
        tracing::warn!(target: targets::RELOAD, event = events::RESTART_REQUIRED, reason);
    }

    fn read_again(&self) -> Result<(), ServeError> {
        self.warn_of_changed_settings();
        let MemberConfig { admin, peer, leasequery, .. } = &self.config;
        let admin = admin.tls.as_ref().map(pem::admin_server).transpose()?;
        let peer = peer.tls.as_ref().map(pem::peer_transport_of).transpose()?;
        let in_use = self.leasequery.as_ref().and(leasequery.tls.as_ref());
        let renewed = in_use.map(pem::leasequery_server).transpose()?;
        // This comes last, because it may write a new secret, which must then be used.
        self.tokens.reload()?;
        if admin.is_some() {
            self.admin.send_replace(admin.map(PortTls::from));
        }
        peer.iter().for_each(|renewed| self.peer.renew(renewed));
        self.leasequery.iter().zip(&renewed).for_each(|(tls, renewed)| tls.renew(renewed));
        self.certificates.read(&self.config);
        Ok(())
    }
}
