//! Hands the RADIUS queries of a batch to the [`Authorizer`], with the messages that wait for them.

use crate::backend::LeaseBackend;
use crate::metrics::ThreadCounters;
use crate::packets::family::Family;
use crate::packets::outbox::{Datagram, OwnedDatagram};
use crate::packets::receive::Dispatcher;
use crate::packets::sockets::SocketId;
use server_rules::radius::{Query, QueryKind};
use server_rules::{DropReason, Offers};
use std::sync::Arc;
use std::time::Instant;

/// Decides a waiting message again. It does not block.
pub type Resume = Box<dyn FnOnce() + Send>;

/// Asks RADIUS about clients.
pub trait Authorizer: Send + Sync {
    /// Starts to work on a query, without blocking. `resume` must be called when there is an
    /// answer, or when the client will have retransmitted. Returns false if there is no room.
    fn submit(&self, query: Query, resume: Option<Resume>) -> bool;
}

/// The queries of one batch.
#[derive(Default)]
pub(crate) struct Queries<F: Family>(Vec<(Query, Option<OwnedDatagram<F>>)>);

impl<F: Family> Queries<F> {
    /// Collects the query of the last decision, if it has one. `reason` is the reason why that
    /// decision sends no reply. Returns true if the message waits instead of being dropped.
    #[inline]
    pub(crate) fn collect(
        &mut self,
        offers: &mut Offers,
        reason: Option<DropReason>,
        datagram: &Datagram<'_, F>,
    ) -> bool {
        let Some(query) = offers.radius.take_query() else { return false };
        // A message waits for one answer only. Its second decision then records the drop.
        let waits = reason == Some(DropReason::RadiusPending)
            && (datagram.passes == 0 || query.kind == QueryKind::AwaitAddress);
        self.0.push((query, waits.then(|| OwnedDatagram::new(datagram))));
        waits
    }

    /// Submits the queries. The ledger must not be locked.
    pub(crate) fn submit<P: LeaseBackend>(
        &mut self,
        dispatcher: &Arc<Dispatcher<P, F>>,
        socket_id: SocketId,
        counters: &mut ThreadCounters<F>,
    ) {
        for (query, message) in self.0.drain(..) {
            let waits = message.is_some();
            let resume = message.map(|message| resumption(dispatcher, socket_id, message));
            let authorizer = dispatcher.service.authorizer.as_ref();
            if !authorizer.is_some_and(|authorizer| authorizer.submit(query, resume)) && waits {
                counters.dropped(DropReason::RadiusPending);
            }
        }
    }
}

fn resumption<P: LeaseBackend, F: Family>(
    dispatcher: &Arc<Dispatcher<P, F>>,
    socket_id: SocketId,
    message: OwnedDatagram<F>,
) -> Resume {
    let dispatcher = Arc::downgrade(dispatcher);
    Box::new(move || {
        let Some(dispatcher) = dispatcher.upgrade() else { return };
        if !dispatcher.second_decisions.resume(&message.borrowed(), socket_id, Instant::now()) {
            let mut counters = ThreadCounters::<F>::default();
            counters.dropped(DropReason::Overloaded);
            counters.flush();
        }
    })
}
