//! Creates join tokens and uses them up.
//!
//! A token is normally replicated as a hash, so it survives a restart and works at every server.
//! Without a quorum, or during an upgrade, it exists only in the memory of the server that made it.

use crate::consensus::state_machine::StateMachineStore;
use crate::consensus::types::MemberAddress;
use crate::context::{Context, stopped};
use crate::error::ReplicationError;
use crate::limits;
use crate::peers::join_token::JoinToken;
use openraft::AsyncRuntime;
use replication_ledger::{Command, Fingerprint, JoinTokens, LedgerView, Outcome, Role, Timestamp};
use replication_member::BootTime;
use sha2::{Digest, Sha256};
use std::time::Duration;

const PAUSE: Duration = Duration::from_millis(20);

/// A token in the memory of this server.
#[derive(Clone, Debug)]
pub(crate) struct LocalToken {
    over_at: BootTime,
    /// The only member that may use it, if it was made for `[bootstrap]`.
    admits: Option<MemberAddress>,
}

/// A token that was used up, and can be put back if the join fails.
pub(crate) enum TakenToken {
    Local(u128, LocalToken),
    Replicated(Fingerprint, Timestamp),
}

fn hash_of(secret: u128) -> Fingerprint {
    Fingerprint(Sha256::digest(secret.to_be_bytes()).into())
}

/// An invitation is kept like a token. No secret has its hash, because that is of a longer text.
pub(crate) fn hash_of_invitation(name: &str) -> Fingerprint {
    Fingerprint(Sha256::digest(format!("invitation of the member {name}")).into())
}

fn millis(duration: Duration) -> i64 {
    i64::try_from(duration.as_millis()).unwrap_or(i64::MAX)
}

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    fn draw_token(&self) -> Result<JoinToken, ReplicationError> {
        if self.role() == Role::Witness {
            return Err(ReplicationError::AskServer);
        }
        if self.identity.lineage().is_none() {
            return Err(ReplicationError::NotInitialized);
        }
        let secret = self.entropy.draw().map_err(stopped)?;
        Ok(JoinToken { secret, authority: self.peers.transport().authority() })
    }

    /// Creates a token that works only at this server, until it restarts.
    pub(crate) fn mint_local_token(
        &self,
        admits: Option<MemberAddress>,
    ) -> Result<JoinToken, ReplicationError> {
        let (token, now) = (self.draw_token()?, self.clocks.boot());
        let mut tokens = self.tokens.lock();
        tokens
            .retain(|_, known| known.over_at > now && (admits.is_none() || known.admits != admits));
        if tokens.len() >= limits::JOIN_TOKENS_MAX
            && let Some((&soonest, _)) = tokens.iter().min_by_key(|(_, known)| known.over_at)
        {
            tokens.remove(&soonest);
        }
        let over_at = now.plus_millis(millis(limits::JOIN_TOKEN_LIFETIME));
        tokens.insert(token.secret, LocalToken { over_at, admits });
        Ok(token)
    }

    /// Creates a replicated token if that is possible, and a local one otherwise.
    pub(crate) async fn mint_token(&self) -> Result<JoinToken, ReplicationError> {
        let token = self.draw_token()?;
        match self.replicate(hash_of(token.secret), limits::JOIN_TOKEN_LIFETIME).await {
            true => Ok(token),
            // The first secret may still be committed, and must not work twice.
            false => self.mint_local_token(None),
        }
    }

    async fn replicate(&self, hash: Fingerprint, lifetime: Duration) -> bool {
        let (version, now) = {
            let view = self.ledger.view();
            (view.globals().version, view.globals().log_time.at)
        };
        let command = Command::AddJoinToken { hash, until: now.plus_millis(millis(lifetime)) };
        version >= JoinTokens::SINCE
            && self.commit_one(command, "storing the join token").await.is_ok()
    }

    fn replicated_until(&self, hash: Fingerprint) -> Option<Timestamp> {
        let view = self.ledger.view();
        view.globals().join_tokens.valid_until(hash, view.globals().log_time.at)
    }

    pub(crate) async fn invite(&self, name: &str, lifetime: Duration) -> bool {
        self.replicate(hash_of_invitation(name), lifetime).await
    }

    pub(crate) fn is_invited(&self, name: &str) -> bool {
        self.replicated_until(hash_of_invitation(name)).is_some()
    }

    /// Ends the invitation of a member that has joined. If that fails, it expires.
    pub(crate) async fn end_invitation(&self, name: &str) {
        if self.is_invited(name) {
            drop(
                self.propose_and_wait(vec![Command::TakeJoinToken(hash_of_invitation(name))]).await,
            );
        }
    }

    /// Checks that a token is not bound to another member. One from `[bootstrap]` permits no
    /// hand-over of leases, which has no `newcomer`.
    pub(crate) fn check_holder(
        &self,
        secret: u128,
        newcomer: Option<&MemberAddress>,
    ) -> Result<(), ReplicationError> {
        match self.tokens.lock().get(&secret).and_then(|known| known.admits.as_ref()) {
            Some(admits) if Some(admits) != newcomer => Err(ReplicationError::BadToken),
            _ => Ok(()),
        }
    }

    /// Checks a token without using it up.
    pub(crate) fn check_token(&self, secret: u128) -> Result<(), ReplicationError> {
        let now = self.clocks.boot();
        let is_local = self.tokens.lock().get(&secret).is_some_and(|known| known.over_at > now);
        match is_local || self.replicated_until(hash_of(secret)).is_some() {
            true => Ok(()),
            false => Err(ReplicationError::BadToken),
        }
    }

    /// Uses a token up. Of two joins with the same token, only one gets it.
    pub(crate) async fn take_token(&self, secret: u128) -> Result<TakenToken, ReplicationError> {
        let local = self.tokens.lock().remove(&secret);
        if let Some(local) = local.filter(|local| local.over_at > self.clocks.boot()) {
            return Ok(TakenToken::Local(secret, local));
        }
        let hash = hash_of(secret);
        let until = self.replicated_until(hash).ok_or(ReplicationError::BadToken)?;
        let no_quorum = ReplicationError::NoQuorum { what: "using the join token" };
        // A command that is sent without a quorum may use the token up much later.
        if !self.wait_for_quorum().await {
            return Err(no_quorum);
        }
        let taken = TakenToken::Replicated(hash, until);
        match self.propose_and_wait(vec![Command::TakeJoinToken(hash)]).await.pop() {
            Some(Ok(Outcome::Done { count: 1 })) => Ok(taken),
            Some(Ok(_)) => Err(ReplicationError::BadToken),
            Some(Err(_)) | None => {
                self.put_back(taken).await;
                Err(no_quorum)
            }
        }
    }

    /// Makes a token valid again, because no member was admitted with it.
    pub(crate) async fn put_back(&self, taken: TakenToken) {
        match taken {
            TakenToken::Local(secret, local) => drop(self.tokens.lock().insert(secret, local)),
            TakenToken::Replicated(hash, until) => {
                // If this fails, the operator has to create another token.
                drop(self.propose_and_wait(vec![Command::AddJoinToken { hash, until }]).await);
            }
        }
    }

    /// Returns false unless this member has a quorum now or within a few elections.
    pub(crate) async fn wait_for_quorum(&self) -> bool {
        let has_quorum = async {
            while !self.published().mode(&self.clocks).commits() {
                RT::sleep(PAUSE).await;
            }
        };
        RT::timeout(limits::JOIN_QUORUM_TIMEOUT, has_quorum).await.is_ok()
    }
}
