//! The exchange of reports between members, ten times a second. The request and its answer each
//! contain a [`Report`](replication_member::Report).

use crate::consensus::state_machine::StateMachineStore;
use crate::context::Context;
use crate::error::{HandshakeRefusal, TransportError};
use crate::limits;
use crate::marks::{self, FORMER, FormerMembers};
use crate::metrics;
use crate::peers::network::Peer;
use crate::peers::report_bytes::{decode_answer, decode_report, encode_answer, encode_report};
use crate::peers::transport::{Lane, kind};
use bytes::Bytes;
use openraft::AsyncRuntime;
use parking_lot::Mutex;
use replication_ledger::{LedgerView, MemberId, Version};
use replication_member::{Event, Observation, Phase, ReplacedReason, Report, Sign};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The release of this program.
const RELEASE: &str = env!("CARGO_PKG_VERSION");
/// The only release whose newest format is 6. It does not say its number.
const RELEASE_OF_FORMAT_6: &str = "0.1.0";

impl<RT: AsyncRuntime, S: StateMachineStore> Context<RT, S> {
    /// Task: sends reports to every other member.
    pub(crate) async fn report_to_peers(self: Arc<Self>) {
        let waiting: Arc<Mutex<BTreeSet<MemberId>>> = Arc::default();
        // [AV-E1] Members that this one asserted to be down are not in the membership any more. If
        // one of them has asserted the same, the answer says which of the two stops.
        let former: FormerMembers =
            marks::read(&*self.log, FORMER).ok().flatten().unwrap_or_default();
        let mut former_due = self.clocks.boot();
        while !self.lifecycle.is_stopping() {
            let mut others = if self.is_silenced() { Vec::new() } else { self.others() };
            let now = self.clocks.boot();
            if now >= former_due {
                former_due = now.plus_millis(limits::FORMER_REPORT_MILLIS);
                metrics::second_cluster(self.second_cluster().is_some());
                others.extend(former.iter().map(|(id, node)| (MemberId(*id), node.clone())));
            }
            for (member, node) in others {
                if !waiting.lock().insert(member) {
                    continue;
                }
                let (this, waiting) = (Arc::clone(&self), Arc::clone(&waiting));
                let peer = self.peers.peer(member.0, &node.address);
                peer.set_patience(self.patience_with([member.0]));
                drop(RT::spawn(async move {
                    this.exchange_reports(member, &peer).await;
                    waiting.lock().remove(&member);
                }));
            }
            self.ticks.wait(limits::REPORT_INTERVAL).await;
        }
    }

    /// True if this member sends no reports: its disk has failed, its ledger differs from that of
    /// all others, or it does not know what its log lacks. The others then take over its clients, as
    /// if it were down.
    pub(crate) fn is_silenced(&self) -> bool {
        matches!(self.published().standing.phase, Phase::Failed | Phase::Differing)
            || self.identity.guard.is_unknown()
    }

    /// True if this member makes no more promises, or none before its process starts again. It then
    /// answers no other member, as if it were down.
    // [AV-R1] So an operator can assert partner-down at another member.
    pub(crate) fn is_out(&self) -> bool {
        self.published().standing.phase.is_final()
    }

    pub(crate) fn report(&self, peer: MemberId) -> Report {
        let published = self.published();
        published.report_to(peer, &self.clocks, self.ledger.view().globals())
    }

    /// Returns the release of the process that has sent this report, if it is known.
    pub(crate) fn release_of(&self, report: &Report) -> Option<String> {
        if report.member == self.me() {
            return Some(RELEASE.to_owned());
        }
        match self.releases.lock().get(&report.member) {
            Some((run, release)) if *run == report.send_time.run => Some(release.clone()),
            _ => (report.newest == Version::FIRST).then(|| RELEASE_OF_FORMAT_6.to_owned()),
        }
    }

    async fn exchange_reports(&self, member: MemberId, peer: &Peer<RT>) {
        let lane = peer.lane(Lane::Control);
        let body = encode_report(&self.report(member));
        let answer = lane.call(kind::PING, body, limits::REPORT_TIMEOUT).await;
        // [AV-I7] A partner in the same lineage answers with its report.
        if answer.as_ref().is_err_and(TransportError::came_from_peer) {
            self.notify(Event::Observed(Observation::Sign(Sign::PeerPort)));
        }
        match answer.map(decode_answer) {
            Ok(Ok((theirs, release))) if theirs.member == member => {
                let release = release.map(|release| (theirs.send_time.run, release));
                self.releases.lock().extend(release.map(|release| (member, release)));
                self.pass_to_driver(theirs, true);
            }
            Ok(Ok(_)) => tracing::warn!(event = "peer_report_of_another", %member),
            Ok(Err(malformed)) => tracing::warn!(event = "peer_report_malformed", %malformed),
            Err(error) if error.is_refused() || error.came_from_empty_member() => {
                self.notify(Event::PeerDown(member));
            }
            Err(TransportError::Refused(
                HandshakeRefusal::WrongLineage
                | HandshakeRefusal::NotEnrolled
                | HandshakeRefusal::WrongCertificate,
            )) if self.identity.has_removed(member) => self.met_other_lineage(member),
            Err(
                TransportError::Refused(HandshakeRefusal::WrongCluster)
                | TransportError::Unwelcome(HandshakeRefusal::WrongCluster),
            ) if self.peer(member).is_some() => {
                self.met_other_lineage(member);
            }
            Err(TransportError::Refused(refusal)) => self.refused_by_peer(refusal),
            // The member is there but refuses reports. A new connection begins with a hello, and
            // its answer states the reason.
            Err(TransportError::Peer { .. }) => lane.give_up(),
            // No warning is needed: without reports, the member counts as out of contact.
            Err(error) => tracing::trace!(event = "peer_report_failed", %error),
        }
    }

    fn pass_to_driver(&self, report: Report, is_answer: bool) {
        let event = self.publication.load().member.event_of(report, is_answer, self.clocks.boot());
        self.notify(event);
    }

    /// Ends this member's part in the cluster if the refusal of its hello says so.
    pub(crate) fn refused_by_peer(&self, refusal: HandshakeRefusal) {
        match refusal {
            HandshakeRefusal::NotMember => self.replaced(ReplacedReason::Removed),
            HandshakeRefusal::Replaced => self.replaced(ReplacedReason::NewerEpoch),
            HandshakeRefusal::OlderDisk => self.refused_for_older_disk(),
            _ => tracing::trace!(event = "peer_report_refused", %refusal),
        }
    }

    fn replaced(&self, reason: ReplacedReason) {
        self.notify(Event::Refused(reason));
    }

    /// Takes the report of another member, and returns the report of this one.
    pub(crate) fn answer_report(&self, sender: MemberId, body: Bytes) -> Result<Bytes, String> {
        let theirs = decode_report(body).map_err(|error| error.to_string())?;
        if theirs.member != sender {
            return Err("the member ID in the status report does not match the sender".to_owned());
        }
        // These errors make the member open a new connection. The answer to its hello then states
        // the reason.
        if self.identity.has_removed(theirs.member) {
            return Err(HandshakeRefusal::NotMember.to_string());
        }
        if self.identity.is_superseded(theirs.member, theirs.session) {
            return Err(HandshakeRefusal::OlderDisk.to_string());
        }
        // The answer confirms the send time of the report that it answers.
        let report = Report { seen: Some(theirs.send_time), ..self.report(theirs.member) };
        let release = (theirs.newest > Version::FIRST).then_some(RELEASE);
        self.pass_to_driver(theirs, false);
        Ok(encode_answer(&report, release))
    }
}
