//! The events that wait for the driver, in order of arrival.

use futures_util::FutureExt;
use parking_lot::Mutex;
use replication_member::Event;
use tokio::sync::Notify;

#[derive(Default)]
pub(crate) struct Inbox {
    events: Mutex<Vec<Event>>,
    /// Signals an event that cannot wait for the next regular turn.
    pub(crate) urgent: Notify,
}

impl Inbox {
    pub(crate) fn send(&self, event: Event) {
        let is_urgent = !matches!(event, Event::RoutineReport { .. });
        self.events.lock().push(event);
        if is_urgent {
            self.urgent.notify_one();
        }
    }

    pub(crate) fn take(&self) -> Vec<Event> {
        // The signal is cleared first, so that of a later event is not lost.
        self.urgent.notified().now_or_never();
        std::mem::take(&mut self.events.lock())
    }
}
