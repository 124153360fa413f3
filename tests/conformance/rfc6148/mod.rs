//! RFC 6148: DHCPv4 Leasequery by Relay Agent Remote ID.

mod section_4_3;

use std::sync::LazyLock;

use anyhow::Result;
use tests::site::{Shared, Site};

/// The server of this suite and of that for draft-ietf-dhc-leasequery-01. For requestors of
/// 127.0.6.0/24, the message type of RFC 4388 means that draft.
pub(crate) static SITE: Shared = LazyLock::new(|| {
    Site::start("\n[[leasequery.requestor]]\nprefix = \"127.0.6.0/24\"\ndialect = \"draft\"\n")
});

fn site() -> Result<&'static Site> {
    tests::site::of(&SITE)
}
