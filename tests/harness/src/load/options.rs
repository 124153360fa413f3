//! The options of a load, for the command line and for tests that call [`super::run`].

use std::net::SocketAddrV4;
use std::num::NonZeroU32;
use std::path::PathBuf;
use std::str::FromStr;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::link::MacAddress;

pub(super) const SECOND_NS: u64 = 1_000_000_000;

/// One kind of exchange.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ExchangeKind {
    /// A new client: DISCOVER, OFFER, REQUEST, ACK.
    Dora,
    /// REQUEST in state RENEWING about a lease, as a relay agent forwards it.
    Renew,
    /// RELEASE of a lease. Nothing answers it.
    Release,
    /// DHCPLEASEQUERY by the IP address of a lease (RFC 4388 §6.2).
    QueryIp,
    /// DHCPLEASEQUERY by the hardware address of a lease.
    QueryMac,
    /// DHCPLEASEQUERY by the client identifier of a lease.
    QueryClientId,
}

const EXCHANGE_KINDS: [(&str, ExchangeKind); 6] = [
    ("dora", ExchangeKind::Dora),
    ("renew", ExchangeKind::Renew),
    ("release", ExchangeKind::Release),
    ("query-ip", ExchangeKind::QueryIp),
    ("query-mac", ExchangeKind::QueryMac),
    ("query-client-id", ExchangeKind::QueryClientId),
];

impl FromStr for ExchangeKind {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        EXCHANGE_KINDS.iter().find(|(name, _)| *name == text).map(|(_, work)| *work).ok_or_else(
            || {
                let names: Vec<&str> = EXCHANGE_KINDS.iter().map(|(name, _)| *name).collect();
                format!("no work {text:?}; there are {}", names.join(", "))
            },
        )
    }
}

/// Kinds of exchange with their weights: `dora` or `dora=1,renew=6`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mix(Vec<(ExchangeKind, u32)>);

impl Mix {
    /// Returns a mix with only one kind.
    pub fn only(work: ExchangeKind) -> Self {
        Mix(vec![(work, 1)])
    }

    /// Returns the kind that the random number `draw` selects.
    pub(super) fn pick(&self, draw: u64) -> ExchangeKind {
        let total: u64 = self.0.iter().map(|(_, weight)| u64::from(*weight)).sum();
        let mut left = draw % total;
        for (work, weight) in &self.0 {
            if left < u64::from(*weight) {
                return *work;
            }
            left -= u64::from(*weight);
        }
        self.0[0].0
    }

    /// True if any kind needs existing leases.
    pub(super) fn uses_leases(&self) -> bool {
        self.0.iter().any(|(each, _)| *each != ExchangeKind::Dora)
    }

    /// True if the mix has this kind.
    pub(super) fn has(&self, work: ExchangeKind) -> bool {
        self.0.iter().any(|(each, _)| *each == work)
    }
}

impl FromStr for Mix {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let part = |part: &str| {
            let (name, weight) = part.split_once('=').unwrap_or((part, "1"));
            let weight = weight.parse().map_err(|_| format!("{weight:?} is not a weight"))?;
            if weight == 0 {
                return Err(format!("the weight of {name} is 0"));
            }
            Ok((name.parse()?, weight))
        };
        Ok(Mix(text.split(',').map(part).collect::<Result<_, String>>()?))
    }
}

/// The servers to which a relay agent forwards a client's message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum RelayTargets {
    /// Every one, as relay agents with several helper addresses do.
    All,
    /// The first one only.
    First,
    /// One, in turn, message by message.
    Rotate,
}

/// The retransmissions of a client that gets no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retransmit {
    /// There are none. After the timeout, the exchange counts as a drop.
    Never,
    /// The client repeats its message at this interval.
    Every(Duration),
    /// The client repeats its message after 4, 8, 16, 32 and 64 s, each ± 1 s (RFC 2131 §4.1).
    Rfc,
}

impl FromStr for Retransmit {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        match text {
            "never" => Ok(Retransmit::Never),
            "rfc" => Ok(Retransmit::Rfc),
            other => parse_duration(other).map(Retransmit::Every),
        }
    }
}

/// Parses `250us`, `100ms`, `30s`, `5m` or `1h`.
///
/// # Errors
/// The text is no such duration.
pub fn parse_duration(text: &str) -> Result<Duration, String> {
    let digits = text.trim_end_matches(|letter: char| letter.is_ascii_alphabetic());
    let number: f64 =
        digits.parse().map_err(|_| format!("{text:?} is not a duration (100ms, 30s, 5m)"))?;
    let scale = match &text[digits.len()..] {
        "us" => 1e-6,
        "ms" => 1e-3,
        "s" => 1.0,
        "m" => 60.0,
        "h" => 3600.0,
        unit => return Err(format!("{text:?}: no unit {unit:?}; there are us, ms, s, m, h")),
    };
    Duration::try_from_secs_f64(number * scale).map_err(|error| format!("{text:?}: {error}"))
}

/// Everything that shapes a run.
#[derive(Args, Clone, Debug)]
pub struct LoadOptions {
    /// What to do: one of dora, renew, release, query-ip, query-mac, query-client-id, or several
    /// with weights (dora=1,renew=6,query-ip=3)
    #[arg(long, default_value = "dora")]
    pub work: Mix,

    /// A server, ADDRESS:PORT; may be repeated
    #[arg(long = "server", required_unless_present = "link", value_name = "ADDRESS:PORT")]
    pub servers: Vec<SocketAddrV4>,

    /// A simulated relay agent: the address it binds, which is its giaddr; may be repeated,
    /// clients are spread over them
    #[arg(long = "relay", required_unless_present = "link", value_name = "ADDRESS:PORT")]
    pub relays: Vec<SocketAddrV4>,

    /// Each relay agent stands for this many, whose giaddr is its address or one of the next. All must
    /// be local addresses. It binds its port at all addresses, and asks for replies there (RFC 8357)
    #[arg(long, value_name = "COUNT", conflicts_with_all = ["link", "no_option_82"])]
    pub giaddrs: Option<NonZeroU32>,

    /// Instead of relay agents: the clients are on the link of this interface, each with its own
    /// Ethernet address, and a relay agent on the link serves them
    #[arg(long, value_name = "INTERFACE", conflicts_with_all = ["relays", "servers"])]
    pub link: Option<String>,

    /// On a link: the gateway's Ethernet address; for releases, which are sent by unicast
    #[arg(long, value_name = "MAC", requires = "link")]
    pub gateway: Option<MacAddress>,

    /// Which servers each message goes to
    #[arg(long, value_enum, default_value = "all")]
    pub to: RelayTargets,

    /// Open loop: this many new exchanges a second; without it, closed loop
    #[arg(long, value_name = "PER_SECOND")]
    pub rate: Option<f64>,

    /// Exchanges in flight: the closed loop's number (64 if not given), the open loop's ceiling
    /// (20000)
    #[arg(long, value_parser = clap::value_parser!(u32).range(1..=65_535))]
    pub outstanding: Option<u32>,

    /// How long new exchanges are begun
    #[arg(long, default_value = "10s", value_parser = parse_duration)]
    pub duration: Duration,

    /// Begin no more exchanges than this
    #[arg(long)]
    pub count: Option<u64>,

    /// What a client does when nothing answers: never, rfc, or an interval (100ms)
    #[arg(long, default_value = "never")]
    pub retransmit: Retransmit,

    /// Without retransmission: an answer later than this is a drop
    #[arg(long, default_value = "1s", value_parser = parse_duration)]
    pub timeout: Duration,

    /// With retransmission: a REQUEST sent this often in vain sends the client back to DISCOVER
    #[arg(long, default_value_t = 4)]
    pub request_tries: u32,

    /// How long to wait at the end for exchanges in flight
    #[arg(long, default_value = "2s", value_parser = parse_duration)]
    pub linger: Duration,

    /// Number of the first client (it makes hardware address, client identifier and option 82)
    #[arg(long, default_value_t = 0)]
    pub first_client: u32,

    /// How many clients there are before the first comes again
    #[arg(long, default_value_t = 1_000_000)]
    pub clients: u32,

    /// Send no client identifier (option 61)
    #[arg(long)]
    pub no_client_id: bool,

    /// Send no relay agent information (option 82)
    #[arg(long)]
    pub no_option_82: bool,

    /// So many clients in a row are behind one relay agent, whose identifier (RFC 6925) stands in
    /// option 82: the client's number divided by this; none without
    #[arg(long, value_name = "COUNT")]
    pub clients_per_relay: Option<NonZeroU32>,

    /// All clients have the same hardware address, and differ in their client identifiers
    #[arg(long, conflicts_with_all = ["no_client_id", "link"])]
    pub one_mac: bool,

    /// All clients are behind one line: the same circuit-id and remote-id
    #[arg(long)]
    pub one_line: bool,

    /// The clients share this many lines, numbered from 0. That many consecutive clients use each
    /// line once, in scattered order
    #[arg(long, value_name = "COUNT", conflicts_with = "one_line")]
    pub lines: Option<NonZeroU32>,

    /// Save CPU time: begin 64 exchanges at once, and send them as one packet (UDP segmentation)
    #[arg(long, conflicts_with = "link")]
    pub joined: bool,

    /// Write every ACK to this file
    #[arg(long, value_name = "FILE")]
    pub acks: Option<PathBuf>,

    /// Leases to renew, release or ask for: the ACK file of an earlier run
    #[arg(long, value_name = "FILE")]
    pub leases: Option<PathBuf>,

    /// Seed of every random choice
    #[arg(long, default_value_t = 1)]
    pub seed: u64,

    /// A line a second on standard error
    #[arg(long)]
    pub progress: bool,
}

/// RFC 2131 §4.1: 4, 8, 16, 32, 64 s, each ± 1 s.
pub(super) fn rfc_2131_timeout_ns(tries: u32, draw: u64) -> u64 {
    let doubled = (4 * SECOND_NS) << tries.min(4);
    doubled - SECOND_NS + draw % (2 * SECOND_NS)
}

impl LoadOptions {
    /// Returns the time to wait for an answer to attempt number `tries`. `draw` is a random number.
    pub(super) fn timeout_ns(&self, tries: u32, draw: u64) -> u64 {
        match self.retransmit {
            Retransmit::Never => self.timeout.as_nanos() as u64,
            Retransmit::Every(interval) => interval.as_nanos() as u64,
            Retransmit::Rfc => rfc_2131_timeout_ns(tries, draw),
        }
    }

    /// Returns the options for a closed loop of new clients through one relay agent. All others are
    /// the defaults of the command line.
    pub fn new(servers: Vec<SocketAddrV4>, relay: SocketAddrV4) -> Self {
        LoadOptions {
            work: Mix::only(ExchangeKind::Dora),
            servers,
            relays: vec![relay],
            giaddrs: None,
            link: None,
            gateway: None,
            to: RelayTargets::All,
            rate: None,
            outstanding: None,
            duration: Duration::from_secs(10),
            count: None,
            retransmit: Retransmit::Never,
            timeout: Duration::from_secs(1),
            request_tries: 4,
            linger: Duration::from_secs(2),
            first_client: 0,
            clients: 1_000_000,
            no_client_id: false,
            no_option_82: false,
            clients_per_relay: None,
            one_mac: false,
            one_line: false,
            lines: None,
            joined: false,
            acks: None,
            leases: None,
            seed: 1,
            progress: false,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_units() {
        let check = |text, expected| assert_eq!(parse_duration(text).ok(), expected, "{text}");
        check("100ms", Some(Duration::from_millis(100)));
        check("250us", Some(Duration::from_micros(250)));
        check("1.5s", Some(Duration::from_millis(1500)));
        check("2m", Some(Duration::from_secs(120)));
        check("10", None);
        check("s", None);
        check("-1s", None);
        check("3 days", None);
    }

    #[test]
    fn a_mix_is_begun_in_proportion_to_its_weights() {
        let mix: Mix = "dora=1,renew=6,query-ip=3".parse().expect("a mix");
        let picked = |work| (0..10).filter(|draw| mix.pick(*draw) == work).count();
        assert_eq!(
            (
                picked(ExchangeKind::Dora),
                picked(ExchangeKind::Renew),
                picked(ExchangeKind::QueryIp)
            ),
            (1, 6, 3)
        );
        for bad in ["", "dora=0", "dora=x", "fly", "dora,,renew"] {
            assert!(bad.parse::<Mix>().is_err(), "{bad:?}");
        }
    }

    #[test]
    fn back_off_doubles_from_four_to_sixty_four_seconds() {
        let server = "127.0.0.1:67".parse().expect("an address");
        let mut options = LoadOptions::new(vec![server], server);
        options.retransmit = Retransmit::Rfc;
        for (tries, seconds) in [(0, 4), (1, 8), (2, 16), (3, 32), (4, 64), (9, 64)] {
            for draw in [0, SECOND_NS, u64::MAX] {
                let timeout = options.timeout_ns(tries, draw);
                let off = timeout.abs_diff(seconds * SECOND_NS);
                assert!(off <= SECOND_NS, "try {tries}: {timeout} ns");
            }
        }
    }
}
