//! Measures what `leasehold why` costs for each message:
//! `cargo run --release --package server-rules --example recent_clients`.
#![allow(clippy::disallowed_methods, reason = "this program measures time")]

use server_rules::limits::RECENT_CLIENTS;
use server_rules::{ClientMessage, Findings, ParsedMessage, RecentClients};
use server_wire::{Header, Message, MessageWriter, Op, OptionCode};
use std::hash::RandomState;
use std::hint::black_box;
use std::time::{Duration, Instant};

/// The number of messages that a packet thread reads at once.
const BATCH_LEN: usize = 64;
const BATCHES: u64 = 40_000;

/// Returns a DHCPDISCOVER of client `number` with a client identifier and option 82.
fn discover(number: u32) -> Vec<u8> {
    let octets = number.to_be_bytes();
    let mut buffer = Vec::new();
    let mut header = Header::new(Op::BootRequest);
    header.set_chaddr(1, &[&[2, 0][..], &octets].concat());
    header.giaddr = [10, 0, 0, 1].into();
    let mut writer = MessageWriter::new(&mut buffer, 548);
    writer.header(&header);
    let circuit = format!("eth 1/1/{:05}:100", number % 65_536);
    let relay =
        [&[1, circuit.len() as u8][..], circuit.as_bytes(), &[2, 6, 2, 0], &octets].concat();
    let written = writer
        .relay_agent_information(&relay[..])
        .and_then(|()| writer.option_u8(OptionCode::DHCP_MESSAGE_TYPE, 1))
        .and_then(|()| {
            writer.option(OptionCode::CLIENT_IDENTIFIER, &[&[1, 2, 0][..], &octets].concat())
        });
    assert!(written.is_ok(), "the message has room for three options");
    writer.finish();
    buffer
}

fn main() {
    println!("clients that come back: {}", measure(RECENT_CLIENTS as u32 / 8));
    println!("a flood of invented clients: {}", measure(3 * RECENT_CLIENTS as u32));
}

/// Adds messages of so many clients in random order, and returns the time for each.
fn measure(clients: u32) -> String {
    let mut table = RecentClients::new(RECENT_CLIENTS);
    let keys = RandomState::new();
    let (mut building, mut adding) = (Vec::new(), Vec::new());
    // Like in a packet thread, the capacity comes from earlier batches.
    let mut collected = Vec::with_capacity(BATCH_LEN);
    let mut drawn = 1u32;
    for batch in 0..BATCHES {
        let datagrams: Vec<Vec<u8>> = (0..BATCH_LEN)
            .map(|_| {
                drawn = drawn.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
                discover((drawn >> 8) % clients)
            })
            .collect();
        let messages = datagrams.iter().map(|octets| Message::decode(octets));
        let messages: Vec<Message<'_>> = messages.filter_map(Result::ok).collect();
        assert_eq!(messages.len(), BATCH_LEN, "all of them can be read");
        let started = Instant::now();
        for message in &messages {
            let parsed = ParsedMessage::new(message);
            let mut message = ClientMessage::new(&parsed, Findings::default(), 1, batch, &keys);
            if let Some(message) = &mut message {
                message.set_silence("no_address");
            }
            collected.extend(message);
        }
        building.push(started.elapsed());
        let built = Instant::now();
        collected.iter().for_each(|message| table.add(black_box(message)));
        collected.clear();
        adding.push(built.elapsed());
    }
    let (building, adding) = (nanos_each(building), nanos_each(adding));
    format!(
        "{} ns for each message, {building} to describe it and {adding} to add it to the table",
        building + adding
    )
}

/// Returns the time for one message in the median batch. In some batches, another program had the
/// processor.
fn nanos_each(mut batches: Vec<Duration>) -> u128 {
    batches.sort_unstable();
    batches[batches.len() / 2].as_nanos() / BATCH_LEN as u128
}
