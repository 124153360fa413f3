//! Advice about a member whose memory is faulty.

use std::fs::{self, OpenOptions};
use std::os::unix::fs::FileExt;

use anyhow::{Context, Result, ensure};
use tests::client::Client;
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::wait;

use super::{command_in, problem};
use crate::rejoin::{done, rejoin};

const IDENTIFIER: &[u8] = b"\0in-memory";
/// The octets that are read at once.
const CHUNK_LEN: u64 = 1 << 20;

/// Flips a bit in every copy of these octets that the member has in its memory.
fn flip_each(member: &MemberProcess, octets: &[u8]) -> Result<()> {
    let id = member.process_id().context("it runs")?;
    let memory = OpenOptions::new().read(true).write(true).open(format!("/proc/{id}/mem"))?;
    let mut flipped = 0;
    for mapping in fs::read_to_string(format!("/proc/{id}/maps"))?.lines() {
        let Some((range, _)) = mapping.split_once(" rw-p ") else { continue };
        let (start, end) = range.split_once('-').context("a range")?;
        let (start, end) = (u64::from_str_radix(start, 16)?, u64::from_str_radix(end, 16)?);
        for at in (start..end).step_by(CHUNK_LEN as usize) {
            let mut chunk = vec![0; (end - at).min(CHUNK_LEN + octets.len() as u64 - 1) as usize];
            // The member may have given the mapping back meanwhile.
            if memory.read_exact_at(&mut chunk, at).is_err() {
                break;
            }
            // Most chunks are empty, and this search is fast even in the light build.
            if !chunk.contains(&octets[1]) {
                continue;
            }
            for (offset, found) in (at..).zip(chunk.windows(octets.len())) {
                if found[1] == octets[1] && found == octets {
                    memory.write_all_at(&[found[1] ^ 1], offset + 1)?;
                    flipped += 1;
                }
            }
        }
    }
    ensure!(flipped > 0, "{} does not have {octets:?}", member.name);
    Ok(())
}

#[test]
#[ignore = "test-system: takes about a minute"]
fn a_member_with_a_flipped_bit_in_its_ledger_falls_silent_and_rejoins() -> Result<()> {
    let cluster = Cluster::start(2, true)?;
    let (faulty, relay) = (&cluster.members[1], cluster.relay(1, 0)?);
    let client = Client { client_id: Some(IDENTIFIER.to_vec()), ..Client::new(1) };
    let address = client.obtain(&relay)?.yiaddr;
    cluster.wait_level()?;
    flip_each(faulty, IDENTIFIER)?;
    relay.exchange(&client.request_extension(address), wait::TIMEOUT)?;

    // Members compare their checksums every 256 entries.
    (2..300).try_for_each(|number| Client::new(number).obtain(&relay).map(drop))?;
    let advice = problem(faulty, "silent")?;
    ensure!(
        faulty.succeed(&["status"])?.contains(
            "is not serving clients because its database differs from those of all other members"
        ),
        "{advice}"
    );
    command_in(&advice, "rejoin")?;
    // Until its last report is old, the others cannot tell it from a copy that still serves (R2).
    wait::until("the end of its contact", wait::TIMEOUT, || {
        let contact = cluster.members[0].metric("leasehold_peer_contact", &["peer=\"2\""]);
        (contact.ok()? == Some(0.0)).then_some(())
    })?;
    done(&rejoin(&cluster, &cluster.join_token()?, &["--yes"])?, &[])?;
    cluster.wait_ready()?;
    ensure!(client.obtain(&cluster.relay(2, 1)?)?.yiaddr == address);
    wait::success(|| faulty.succeed(&["status", "--check"]).map(drop))
}
