//! The suite for draft-ietf-dhc-leasequery-01 (March 2001), the DHCP Leasequery before RFC 4388. It
//! uses the default numbers of our configuration for those that the draft leaves open.

mod section_6_3;
mod section_6_4;

use anyhow::Result;
use tests::site::Site;

/// The RESERVATION flag at its default position (§6.1).
const RESERVATION: u16 = 0x4000;

fn site() -> Result<&'static Site> {
    tests::site::of(&crate::rfc6148::SITE)
}
