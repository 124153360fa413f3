//! The fuzz targets of this crate. Each function panics if a check fails, and returns true if the
//! octets are valid.

use crate::Answer;
use crate::fixture::{self, Fixture, RELAY, Seen, answer};
use crate::leasequery::tcp::line_tests;
use replication_ledger::{AuthenticationProtocol, LeasequerySecret, Settings};
use server_wire::authentication_code::{is_signed, sign};
use server_wire::{Authentication, Message, OptionCode};

/// A name, and a check that returns false if the octets cannot be decoded.
pub type Target = (&'static str, fn(&[u8]) -> bool);

/// The targets, by the name of their corpus in `tests/fuzz/corpus`.
pub const TARGETS: &[Target] = &[
    ("datagram", datagram),
    ("datagram6", crate::v6::fuzz::datagram6),
    ("authentication", authentication),
    ("leasequery_stream", line_tests::leasequery_stream),
    ("leasequery_stream6", crate::leasequery::v6::line_tests::leasequery_stream6),
];

const SECRET_ID: u32 = 7;
const SECRET: &[u8] = b"leasehold";

/// Handles any datagram twice, and then a usual client, which must be served as always. All replies
/// must be valid. Returns true if the datagram is not dropped.
fn datagram(octets: &[u8]) -> bool {
    let Ok(message) = Message::decode(octets) else { return false };
    let mut fixture = Fixture::new();
    let mut is_served = false;
    for link in [None, Some(RELAY)] {
        match fixture.see_from(octets, link) {
            Seen::Dropped(_) => continue,
            Seen::Recorded(command) => drop(fixture.commit(1, command)),
            Seen::Promised { command, ack, pending } => {
                assert!(ack.len() <= message.reply_len_max().max(300), "{} octets", ack.len());
                let outcome = fixture.commit(1, command);
                fixture.offers.settle(pending.address);
                let mut nak = Vec::new();
                if let Answer::Nak(_) = answer(&pending, &outcome, &ack, &mut nak) {
                    assert!(Message::decode(&nak).is_ok());
                }
            }
            Seen::Replied(_) | Seen::RepliedBootp(_) | Seen::Probed(_) | Seen::Answered(_) => {}
        }
        is_served = true;
    }
    fixture.obtain(77);
    is_served
}

/// Returns settings with one secret, which every leasequery needs.
fn settings() -> Settings {
    let mut settings = fixture::settings();
    settings.leasequery.authentication_required = true;
    settings.leasequery.secrets = vec![LeasequerySecret {
        id: SECRET_ID,
        protocol: AuthenticationProtocol::Delayed,
        secret: SECRET.into(),
    }];
    settings
}

/// Handles a leasequery where RFC 3118 is required. It is answered only with the right code, and
/// only once. The datagram is handled as it is, and again with the right code, which a fuzzer does
/// not find.
fn authentication(octets: &[u8]) -> bool {
    let Ok(message) = Message::decode(octets) else { return false };
    let is_answered = |fixture: &mut Fixture, octets: &[u8]| {
        matches!(fixture.see_octets(octets), Seen::Answered(_))
    };
    let mut fixture = Fixture::with_settings(settings());
    let as_it_came = is_answered(&mut fixture, octets);
    assert!(!as_it_came || is_signed(&message, SECRET_ID, SECRET));
    let value = message.option(OptionCode::AUTHENTICATION);
    let authentication = value.and_then(|value| Authentication::decode(value).ok());
    let names_secret = authentication.and_then(|authentication| authentication.delayed());
    let names_secret = names_secret.is_some_and(|(id, _)| id == SECRET_ID);
    let mut signed = octets.to_vec();
    sign(&mut signed, SECRET);
    let message = Message::decode(&signed).expect("the code has any value");
    assert_eq!(is_signed(&message, SECRET_ID, SECRET), names_secret);
    let mut fixture = Fixture::with_settings(settings());
    let is_accepted = is_answered(&mut fixture, &signed);
    assert!(!is_accepted || names_secret);
    assert!(!is_answered(&mut fixture, &signed), "a repetition is answered");
    is_accepted
}

#[cfg(test)]
#[path = "../../../tests/fuzz/replay.rs"]
mod replay;
