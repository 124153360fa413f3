//! Limits the calls that wait for the provider.
//!
//! Anybody can begin a sign-in, and each call needs a thread and a socket. These must not run out if
//! the provider hangs, and one sender must not take them all.

use crate::http::connections::sender;
use std::net::IpAddr;
use std::sync::{Arc, Mutex, PoisonError};

const PLACES: usize = 16;
const PLACES_PER_SENDER: usize = 4;

/// The senders of the calls that wait. Clones share them.
#[derive(Clone, Default)]
pub(super) struct Places(Arc<Mutex<Vec<IpAddr>>>);

/// The place of one call, until it is dropped.
pub(super) struct Place(Places, IpAddr);

impl Places {
    pub(super) fn take(&self, address: IpAddr) -> Option<Place> {
        let (sender, mut taken) =
            (sender(address), self.0.lock().unwrap_or_else(PoisonError::into_inner));
        let own = taken.iter().filter(|other| **other == sender).count();
        (taken.len() < PLACES && own < PLACES_PER_SENDER).then(|| {
            taken.push(sender);
            Place(self.clone(), sender)
        })
    }
}

impl Drop for Place {
    fn drop(&mut self) {
        let Place(Places(taken), sender) = self;
        let mut taken = taken.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(at) = taken.iter().position(|other| other == sender) {
            taken.swap_remove(at);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_sender_leaves_places_for_others() {
        let places = Places::default();
        let take = |last: u8| places.take([192, 0, 2, last].into());
        let of_one: Vec<Place> = (0..100).filter_map(|_| take(0)).collect();
        let of_others: Vec<Place> = (1..100).filter_map(take).collect();
        assert_eq!([of_one.len(), of_others.len()], [4, 12]);
        drop(of_one);
        assert!(take(0).is_some());
    }
}
