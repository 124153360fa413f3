//! Images: the whole ledger for a member whose log the others no longer have.
//!
//! A leader purges its log up to an image of the ledger on its disk. A member that needs purged
//! entries gets the image instead, in several parts. The link may break and the member may crash
//! between two parts. The contents of the parts are not simulated, because only complete images are
//! used.
//!
//! The member collects the parts in memory. When it has all, it first stores the image, and then
//! lets its log begin after it. After a power failure between the two, the image is newer than the
//! log, and the log counts as purged up to the image.
//!
//! Purged entries stay in [`Node::log`](crate::members::Node) as *ghosts*. Only the oracle and the
//! search for memberships read them. A real image contains the memberships.

use crate::members::{Entry, IMAGE_PARTS, Node};
use crate::raft::Message;
use crate::world::{World, trace};
use replication_ledger::ReferenceTable;
use std::rc::Rc;

/// Entries that stay in the log although the image has them.
const KEPT_LEN_MAX: usize = 24;

/// An image of the ledger after an entry.
pub(crate) struct Image {
    pub(crate) index: usize,
    pub(crate) table: ReferenceTable,
    /// The log up to this index, as ghosts.
    pub(crate) ghosts: Vec<Rc<Entry>>,
}

impl World {
    /// Purges entries that the image on the disk has.
    pub(crate) fn purge_any(&mut self) {
        let Some(me) = self.any_awake() else { return };
        let kept = self.draws.below(KEPT_LEN_MAX);
        let member = &mut self.nodes[me];
        member.purged = member.purged.max(member.image.0.saturating_sub(kept));
    }

    /// Returns the next part of the leader's image for a member that needs purged entries.
    pub(crate) fn image_part_for(&mut self, me: usize, to: usize) -> Option<Message> {
        let member = &mut self.nodes[me];
        let term = member.term;
        let (index, table) = &member.image;
        let ghosts = &member.log[..*index];
        let leading = member.leading.as_mut()?;
        let image = leading.images[to].get_or_insert_with(|| {
            Rc::new(Image { index: *index, table: table.clone(), ghosts: ghosts.to_vec() })
        });
        Some(Message::ImagePart { term, image: Rc::clone(image), part: leading.parts[to] })
    }

    /// Handles a part of an image. The answer requests the next part, or confirms the whole image.
    pub(crate) fn take_image_part(
        &mut self,
        me: usize,
        leader: usize,
        image: &Rc<Image>,
        part: u8,
    ) {
        let member = &mut self.nodes[me];
        if member.disk.is_full || self.now < member.disk.hangs_until {
            return;
        }
        let term = member.term;
        if member.applied < image.index {
            let expected = match member.receiving {
                Some((of, index, next)) if (of, index) == (term, image.index) => next,
                _ => 0,
            };
            let next = if part == expected { part + 1 } else { expected };
            member.receiving = Some((term, image.index, next));
            if next < IMAGE_PARTS {
                return self.send(me, leader, Message::ImagePartRequest { term, part: next });
            }
            self.counts.images += 1;
            let now = self.now;
            self.nodes[me].install(image, now);
            trace!(self, "member {me} has taken the image of {}", image.index);
            self.apply_committed(me);
        }
        let member = &self.nodes[me];
        let taken = Message::ImageTaken { term, index: image.index };
        // The image is confirmed only when the log after it is durable. Before that, a power
        // failure would restore the old log.
        if member.durable >= image.index && member.term_at(image.index) == term_of(image) {
            self.send(me, leader, taken);
        }
    }

    pub(crate) fn image_part_requested(&mut self, me: usize, from: usize, term: u64, part: u8) {
        let member = &mut self.nodes[me];
        if let Some(leading) = &mut member.leading
            && term == member.term
        {
            leading.parts[from] = part;
        }
    }

    pub(crate) fn image_taken(&mut self, me: usize, from: usize, term: u64, index: usize) {
        let member = &mut self.nodes[me];
        if let Some(leading) = &mut member.leading
            && term == member.term
        {
            leading.images[from] = None;
            leading.parts[from] = 0;
            leading.matched[from] = leading.matched[from].max(index);
            leading.next[from] = leading.next[from].max(index + 1);
            self.advance_commit(me);
        }
    }
}

fn term_of(image: &Image) -> Option<u64> {
    image.ghosts.last().map(|entry| entry.term)
}

impl Node {
    /// Stores an image of the applied state, if that is durable, and purges the log up to the
    /// image.
    pub(crate) fn write_image(&mut self) {
        if self.applied <= self.durable {
            self.image = (self.applied, self.table.clone());
        }
        self.purged = self.purged.max(self.image.0);
    }

    /// Installs a complete image. It is durable at once, and the log when the disk has synced it.
    fn install(&mut self, image: &Image, now: i64) {
        let kept_behind = self.term_at(image.index) == term_of(image);
        if !kept_behind {
            // Entries that differ from the image were never committed.
            self.log_is_cut(self.commit);
            self.log = image.ghosts.clone();
        }
        self.image = (image.index, image.table.clone());
        self.image_ghosts = image.ghosts.clone();
        self.arrivals.replace_through(image.index as u64);
        self.table = image.table.clone();
        self.applied = image.index;
        self.commit = self.commit.max(image.index);
        self.purged = self.purged.max(image.index);
        self.receiving = None;
        self.log_grew(now);
    }

    /// Replaces a log that ends before the image. This happens when a process starts.
    pub(crate) fn begin_behind_image(&mut self) {
        if self.log.len() < self.image.0 {
            self.log = self.image_ghosts.clone();
            self.durable = self.log.len();
            self.purged = self.log.len();
        }
        self.receiving = None;
    }
}
