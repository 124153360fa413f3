//! Measures the time and the peak memory of `leasehold replay`, with a generated dual-stack capture.
//!
//! The old server assigns its leases from the end of each pool, so they all differ from ours.

use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{BufWriter, Write};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::path::Path;
use std::process::Command;
use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use tests::member::binary;

use crate::report::thousands;

const SUBSCRIBERS: u32 = 50_000;
/// A subscriber needs 8 packets for its leases, and 4 for each round of renewals.
const RENEWAL_ROUNDS: [u32; 2] = [3, 8];
const MILLION_PACKETS_MAX: Duration = Duration::from_secs(60);
const LEASE_SECONDS: u32 = 3600;
const START_MICROS: u64 = 1_800_000_000_000_000;
/// The subscribers are spread evenly over half a lease time.
const SUBSCRIBER_MICROS: u64 = LEASE_SECONDS as u64 / 2 * 1_000_000 / SUBSCRIBERS as u64;
const RAW_IP: u32 = 101;

const SERVER: [u8; 4] = [192, 0, 2, 1];
const RELAY: [u8; 4] = [10, 0, 0, 1];
const SERVER6: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1);
const RELAY6: Ipv6Addr = Ipv6Addr::new(0x2001, 0xdb8, 1, 0, 0, 0, 0, 1);
const SERVER_DUID: [u8; 10] = [0, 3, 0, 1, 2, 0xff, 0, 0, 0, 1];

const NETWORK: &str = r#"
server_duid = "00:03:00:01:02:ff:00:00:00:01"
lease = { default = "1h" }
lease6 = { valid = "1h", preferred = "1h" }

[[class]]
name = "routers"
match = 'option.vendor-class-identifier = "router"'
addresses_per_remote_id = 2

[[subnet]]
prefix = "10.0.0.0/14"
pools = ["10.1.0.0-10.2.255.255"]
options = { routers = ["10.0.0.1"] }

[[prefix_pool]]
name = "homes"
prefix = "2001:db8:1000::/36"
length = 56

[[subnet6]]
prefix = "2001:db8:1::/64"
prefix_pools = ["homes"]
"#;

struct Capture {
    file: BufWriter<File>,
    micros: u64,
    packets: u32,
}

impl Capture {
    fn add(&mut self, ip_header: &[u8], port: u16, payload: &[u8]) -> Result<()> {
        let udp = [port, port, 8 + payload.len() as u16, 0].map(u16::to_be_bytes).concat();
        let len = (ip_header.len() + udp.len() + payload.len()) as u32;
        let time = [self.micros / 1_000_000, self.micros % 1_000_000].map(|part| part as u32);
        let record = [time[0], time[1], len, len].map(u32::to_le_bytes).concat();
        self.packets += 1;
        Ok(self.file.write_all(&[&record, ip_header, &udp, payload].concat())?)
    }

    /// Adds a relayed DHCPv4 request and its reply.
    fn exchange4(&mut self, subscriber: u32, types: [u8; 2], is_renewal: bool) -> Result<()> {
        let address = (Ipv4Addr::new(10, 2, 255, 255).to_bits() - subscriber).to_be_bytes();
        let id = subscriber.to_be_bytes();
        for (op, message_type) in [1, 2].into_iter().zip(types) {
            let mut message = vec![0; 240];
            message[..8].copy_from_slice(&[[op, 1, 6, 1], id].concat());
            message[24..34].copy_from_slice(&[&RELAY[..], &[2, 0], &id].concat());
            message[236..].copy_from_slice(&[99, 130, 83, 99]);
            let mut options = vec![(53, vec![message_type])];
            if is_renewal {
                message[12..16].copy_from_slice(&address);
            }
            if op == 2 {
                message[16..20].copy_from_slice(&address);
                options.extend([(54, SERVER), (1, [255, 252, 0, 0]), (3, RELAY)].map(owned));
                options.push((51, LEASE_SECONDS.to_be_bytes().to_vec()));
            } else {
                options.extend([(55, vec![1, 3, 6]), (60, b"router".to_vec())]);
            }
            if message_type == 3 && !is_renewal {
                options.extend([(50, address), (54, SERVER)].map(owned));
            }
            options.push((82, [&[2, 4][..], &id].concat()));
            for (code, value) in options {
                message.extend([&[code, value.len() as u8][..], &value].concat());
            }
            message.push(255);
            let [high, low] = (28 + message.len() as u16).to_be_bytes();
            let ends = if op == 1 { [RELAY, SERVER] } else { [SERVER, RELAY] };
            let header = [[0x45, 0, high, low], [0; 4], [64, 17, 0, 0], ends[0], ends[1]];
            self.add(&header.concat(), 67, &message)?;
        }
        Ok(())
    }

    /// Adds a relayed DHCPv6 request for a prefix, and its reply.
    fn exchange6(&mut self, subscriber: u32, types: [u8; 2]) -> Result<()> {
        const SOLICIT: u8 = 1;
        let last = Ipv6Addr::new(0x2001, 0xdb8, 0x1fff, 0xff00, 0, 0, 0, 0).to_bits();
        let prefix = (last - (u128::from(subscriber) << 72)).to_be_bytes();
        let (id, seconds) = (subscriber.to_be_bytes(), LEASE_SECONDS.to_be_bytes());
        for (layer_type, message_type) in [12, 13].into_iter().zip(types) {
            let mut message = vec![message_type, id[1], id[2], id[3]];
            message.extend(option6(1, &[&[0, 3, 0, 1, 2, 0][..], &id].concat()));
            let mut ia = vec![0; 12];
            if message_type != SOLICIT {
                message.extend(option6(2, &SERVER_DUID));
                ia.extend(option6(26, &[&seconds[..], &seconds, &[56], &prefix].concat()));
            }
            message.extend(option6(25, &ia));
            let (link, line) = (RELAY6.octets(), option6(18, &id));
            let layer = [&[layer_type, 0][..], &link, &link, &line, &option6(9, &message)].concat();
            let [high, low] = (8 + layer.len() as u16).to_be_bytes();
            let ends = if layer_type == 12 { [RELAY6, SERVER6] } else { [SERVER6, RELAY6] };
            let header = [0x60, 0, 0, 0, high, low, 17, 64];
            self.add(&[&header[..], &ends[0].octets(), &ends[1].octets()].concat(), 547, &layer)?;
        }
        Ok(())
    }
}

fn owned((code, value): (u8, [u8; 4])) -> (u8, Vec<u8>) {
    (code, value.to_vec())
}

fn option6(code: u16, value: &[u8]) -> Vec<u8> {
    [&code.to_be_bytes()[..], &(value.len() as u16).to_be_bytes(), value].concat()
}

/// Returns the number of packets.
fn write_capture(path: &Path, renewal_rounds: u32) -> Result<u32> {
    let mut file = BufWriter::new(File::create(path)?);
    file.write_all(
        &[0xa1b2_c3d4, 0x0004_0002, 0, 0, 65_535, RAW_IP].map(u32::to_le_bytes).concat(),
    )?;
    let mut capture = Capture { file, micros: START_MICROS, packets: 0 };
    for round in 0..=renewal_rounds {
        for subscriber in 0..SUBSCRIBERS {
            capture.micros += SUBSCRIBER_MICROS;
            if round == 0 {
                capture.exchange4(subscriber, [1, 2], false)?;
                capture.exchange6(subscriber, [1, 2])?;
            }
            capture.exchange4(subscriber, [3, 5], round > 0)?;
            capture.exchange6(subscriber, [if round == 0 { 3 } else { 5 }, 7])?;
        }
    }
    capture.file.flush()?;
    Ok(capture.packets)
}

fn peak_kibibytes(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.split_whitespace().next()?.parse().ok()
}

/// Returns the part's table as Markdown.
pub(crate) fn measure(state: &Path) -> Result<String> {
    fs::create_dir_all(state)?;
    let folder = tempfile::tempdir_in(state)?;
    let [capture, network, output] =
        ["old.pcap", "network.toml", "report.json"].map(|name| folder.path().join(name));
    fs::write(&network, NETWORK)?;
    let mut table =
        "| packets | subscribers | seconds | peak memory, MiB |\n|---:|---:|---:|---:|\n"
            .to_owned();
    for rounds in RENEWAL_ROUNDS {
        let packets = write_capture(&capture, rounds)?;
        let mut command = Command::new(binary()?);
        command.args(["replay", "--output", "json"]).args([&capture, &network]);
        let (start, mut peak) = (Instant::now(), 0);
        let mut replay = command.stdout(File::create(&output)?).spawn()?;
        while replay.try_wait()?.is_none() {
            peak = peak_kibibytes(replay.id()).unwrap_or(peak);
            sleep(Duration::from_millis(10));
        }
        let took = start.elapsed();
        let report: serde_json::Value =
            serde_json::from_slice(&fs::read(&output)?).context("the replay has failed")?;
        let compared = ["compared_ipv4", "compared_ipv6"].map(|field| report[field].as_u64());
        ensure!(
            report["verdict"] == "match" && compared == [Some(u64::from(packets) / 4); 2],
            "the replies do not match: {report}"
        );
        ensure!(
            took < MILLION_PACKETS_MAX.mul_f64(f64::from(packets) / 1e6),
            "{packets} packets took {took:.1?}"
        );
        let [packets, subscribers] = [packets, SUBSCRIBERS].map(|count| thousands(count.into()));
        writeln!(
            table,
            "| {packets} | {subscribers} | {:.1} | {} |",
            took.as_secs_f64(),
            peak >> 10
        )?;
    }
    Ok(table + "\n")
}
