//! The means by which members with `[bootstrap]` form a cluster: a call to a member that may have
//! no cluster, and join tokens for listed names. Replication does not read the messages.

use super::MemberHandle;
use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::MemberAddress;
use crate::error::{ReplicationError, TransportError};
use crate::limits;
use crate::peers::rpc::Introduce;
use crate::peers::transport::{Expected, Frame, Lane, greet, kind};
use bytes::Bytes;
use openraft::AsyncRuntime;
use openraft::base::BoxFuture;
use replication_ledger::Role;
use std::sync::Arc;
use std::time::Duration;

/// A value that only the two ends of one TLS session know.
pub type SessionBinding = [u8; 32];

/// Answers a message of a stranger.
pub type BootstrapAnswerer =
    Arc<dyn Fn(Vec<u8>, SessionBinding) -> BoxFuture<'static, Vec<u8>> + Send + Sync>;

impl<RT: AsyncRuntime, S: StateMachineStore> MemberHandle<RT, S> {
    /// Sets the function that answers [`MemberHandle::call_for_bootstrap`] at this member.
    pub fn on_bootstrap(&self, answerer: Option<BootstrapAnswerer>) {
        *self.context.bootstrap.lock() = answerer;
    }

    /// Sends one message to whoever listens at `address`, and returns the answer. Neither side is
    /// authenticated, so both must prove a secret together with the binding.
    ///
    /// # Errors
    /// If there is no answer.
    pub async fn call_for_bootstrap(
        &self,
        address: &str,
        message: impl FnOnce(SessionBinding) -> Vec<u8> + Send,
    ) -> Result<(Vec<u8>, SessionBinding), TransportError> {
        let (identity, transport) = (&self.context.identity, self.context.peers.transport());
        let call = async {
            let mut connection = transport.connect(address, Expected::Anybody).await?;
            let binding = connection.binding.ok_or(TransportError::Closed)?;
            greet(&mut connection, &identity.hello(Lane::Join, None)).await?;
            connection.allowance.allow_one(limits::JOIN_FRAME_BYTES_MAX);
            let (version, body) = (identity.version(), Bytes::from(message(binding)));
            let frame = Frame { kind: kind::BOOTSTRAP, version, sequence: 1, body };
            connection.outgoing.send(frame).await.map_err(|_| TransportError::Closed)?;
            let answer = connection.incoming.recv().await.ok_or_else(|| connection.ended())?;
            Ok((answer.body.to_vec(), binding))
        };
        let answer = RT::timeout(limits::BOOTSTRAP_CALL_TIMEOUT, call).await;
        answer.unwrap_or(Err(TransportError::Timeout))
    }

    /// Returns a join token that admits only a member with this name, address and role.
    ///
    /// # Errors
    /// If this member is a witness, or belongs to no cluster.
    pub fn mint_join_token_for(
        &self,
        name: &str,
        address: String,
        role: Role,
    ) -> Result<String, ReplicationError> {
        let admits =
            MemberAddress { address, name: name.to_owned(), witness: role == Role::Witness };
        self.context.mint_local_token(Some(admits)).map(|token| token.to_string())
    }

    /// Lets `[bootstrap]` admit a member with this name once, although an earlier one was removed.
    /// Returns false without a quorum, and during an upgrade.
    pub async fn invite(&self, name: &str, lifetime: Duration) -> bool {
        self.context.invite(name, lifetime).await
    }

    /// True if [`MemberHandle::invite`] is in effect for this name.
    pub fn is_invited(&self, name: &str) -> bool {
        self.context.is_invited(name)
    }
}
