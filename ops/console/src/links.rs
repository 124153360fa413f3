//! Links that sign a browser in, each of them once.
//!
//! `leasehold console` requests one, so nobody has to copy the secret of a token into a browser.
//! The browser keeps the link in its history, so it must not work a second time.

use sha2::{Digest, Sha256};

/// A link is valid for this time, in seconds.
pub const LIFETIME_SECONDS: u64 = 60;
/// The most links that are valid at the same time. Beyond that, the oldest one is dropped.
const LINKS_MAX: usize = 16;

/// The unused links, the oldest first.
#[derive(Debug, Default)]
pub struct Links(Vec<Link>);

#[derive(Debug)]
struct Link {
    /// The hash of its secret. With a hash, nobody can guess the secret digit by digit.
    sha256: [u8; 32],
    token: String,
    until: u64,
}

impl Links {
    /// Adds a link with this secret for the owner of a token. `now` is in seconds since 1970.
    pub fn add(&mut self, secret: &str, token: String, now: u64) {
        self.0.retain(|link| now < link.until);
        if self.0.len() >= LINKS_MAX {
            self.0.remove(0);
        }
        let until = now + LIFETIME_SECONDS;
        self.0.push(Link { sha256: Sha256::digest(secret).into(), token, until });
    }

    /// Removes the link with this secret. Returns its token if it was valid.
    pub fn take(&mut self, secret: &str, now: u64) -> Option<String> {
        let sha256: [u8; 32] = Sha256::digest(secret).into();
        let position = self.0.iter().position(|link| link.sha256 == sha256)?;
        let link = self.0.remove(position);
        (now < link.until).then_some(link.token)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_is_good_once_and_for_a_minute() {
        let mut links = Links::default();
        links.add("one", "anna".to_owned(), 1000);
        links.add("two", "bert".to_owned(), 1000);
        assert_eq!(links.take("other", 1001), None);
        assert_eq!(links.take("two", 1059).as_deref(), Some("bert"));
        assert_eq!(links.take("two", 1059), None, "it was used");
        assert_eq!(links.take("one", 1060), None, "its time is over");
    }

    #[test]
    fn only_some_links_are_good_at_the_same_time() {
        let mut links = Links::default();
        for number in 0..=LINKS_MAX {
            links.add(&number.to_string(), "anna".to_owned(), 1000);
        }
        assert_eq!(links.take("0", 1000), None);
        assert!(links.take("1", 1000).is_some());
        links.add("later", "anna".to_owned(), 2000);
        assert_eq!(links.0.len(), 1);
    }
}
