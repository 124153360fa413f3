//! Joins [admission control](super::overload) to a receiving thread: its datagrams, its metrics,
//! and the memory that all threads share.

use crate::backend::LeaseBackend;
use crate::metrics::{ThreadCounters, show_deferred};
use crate::packets::family::Family;
use crate::packets::outbox::Datagram;
use crate::packets::overload::{Admission, Candidate, Released, Sender, Shedding};
use crate::packets::packed::PackedDatagram;
use crate::packets::receive::{BatchOutput, Buffer, Dispatcher, serve_batch};
use crate::packets::service::Service;
use crate::packets::sockets::SocketId;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

impl<F: Family> Candidate for Datagram<'_, F> {
    type Kept = PackedDatagram<F>;

    fn is_search(&self) -> bool {
        F::is_search(self.octets)
    }

    fn sender(&self, keys: &RandomState) -> Option<Sender> {
        F::with_origin(self.octets, |purpose, origin| {
            // The source is part of the client, so that no other host can replace its search.
            let source = keys.hash_one((self.source.into().ip(), F::scope_of(self.source)));
            let (line, client) = (origin.line_key(keys), origin.client_key(keys) ^ source);
            purpose.ends_search().then_some(Sender { source, line, client })
        })?
    }

    fn keep(&self) -> PackedDatagram<F> {
        PackedDatagram::new(self)
    }
}

/// What one thread has added to the sums of all threads.
#[derive(Default)]
pub(crate) struct Share {
    searches: usize,
    octets: usize,
}

impl Share {
    /// Returns the memory that the deferred searches of the other threads take.
    pub(crate) fn octets_of_others<P>(&self, service: &Service<P>) -> usize {
        service.deferred_octets.load(Ordering::Relaxed) - self.octets
    }

    pub(crate) fn update<P, F: Family>(
        &mut self,
        service: &Service<P>,
        admission: &Admission<PackedDatagram<F>>,
    ) {
        let (searches, octets) = admission.backlog();
        if (searches, octets) != (self.searches, self.octets) {
            service.deferred_octets.fetch_add(octets.wrapping_sub(self.octets), Ordering::Relaxed);
            show_deferred::<F>(searches as f64 - self.searches as f64);
            *self = Share { searches, octets };
        }
    }
}

/// Serves or drops searches that were deferred. It restores them in `buffers`.
pub(crate) fn serve_released<P: LeaseBackend, F: Family>(
    (dispatcher, socket_id): (&Arc<Dispatcher<P, F>>, SocketId),
    Released { admitted, shed, discarded, superseded }: &Released<PackedDatagram<F>>,
    late_until: Instant,
    buffers: &mut [Buffer],
    output: &mut BatchOutput<F>,
    counters: &mut ThreadCounters<F>,
) {
    if discarded + superseded > 0 {
        counters.discarded_searches(*discarded as u64, *superseded as u64);
        counters.flush();
    }
    if *discarded > 0 {
        // The table of recent clients does not show these clients as unserved.
        dispatcher.service.health.overloaded(Instant::now());
    }
    // The drop of a client's earlier search must be recorded before the answer to its newest.
    for (searches, shedding) in [(shed, Shedding::Searches), (admitted, Shedding::Nothing)] {
        for batch in searches.chunks(buffers.len()) {
            let now = Instant::now();
            output.is_late = batch.iter().any(|search| search.arrived_at < late_until);
            output.shedding = shedding;
            let datagrams: Vec<_> = std::iter::zip(batch, &mut *buffers)
                .map(|(search, buffer)| search.message.unpack(buffer, search.is_overdue(now)))
                .collect();
            if shedding == Shedding::Nothing {
                counters.overdue(datagrams.iter().filter(|datagram| datagram.is_overdue).count());
            }
            serve_batch(dispatcher, socket_id, datagrams.iter().cloned(), now, output, counters);
        }
    }
}
