//! A guard that reads commands from its standard input, one on each line: `guard TABLE
//! INTERFACE...`
//!
//! It prints the reports of the kernel, and a line that begins with `=` after each command. The
//! suite `tests/namespaces/guard.sh` tests the crate with it.

use server_guard::{
    GuardError, GuardTable, GuardedInterface, HostRoutes, KernelTable, PacketReport, PacketSource,
    RefusedSources, Ruleset, SourceChange, TableChanges,
};
use std::error::Error;
use std::io::BufRead;
use std::net::{Ipv4Addr, UdpSocket};
use std::process::ExitCode;
use std::thread;
use std::time::{Duration, Instant};

type AnyError = Box<dyn Error + Send + Sync>;

const USAGE: &str = "load SOURCES_MAX | reload COUNT | add|remove|route|unroute ADDRESS INTERFACE MAC | read | \
                     routes | learn|enforce|trust INTERFACE | counters | many COUNT | remove_table";
const REPORTS: &str = "the kernel's reports";
const LOG_GROUP: u16 = 100;

fn main() -> ExitCode {
    let arguments: Vec<_> = std::env::args().skip(1).collect();
    match run(&arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

fn run(arguments: &[String]) -> Result<(), AnyError> {
    match arguments {
        [flood, first, count, target] if flood == "flood" => {
            send_from_many(first.parse()?, count.parse()?, target)
        }
        [table, interfaces @ ..] => guard(table, interfaces),
        [] => Err("usage: guard TABLE INTERFACE... | guard flood ADDRESS COUNT TARGET".into()),
    }
}

/// Sends a packet from each of these addresses, which must be this host's.
fn send_from_many(first: Ipv4Addr, count: u32, target: &str) -> Result<(), AnyError> {
    for number in 0..count {
        let source = Ipv4Addr::from(u32::from(first) + number);
        UdpSocket::bind((source, 0))?.send_to(b"forged", target)?;
    }
    Ok(())
}

fn guard(table: &str, interfaces: &[String]) -> Result<(), AnyError> {
    let mut table = KernelTable::open(table)?;
    let mut refused = RefusedSources::open(LOG_GROUP)?;
    thread::spawn(move || {
        loop {
            for report in refused.receive(Duration::from_secs(1)).expect(REPORTS) {
                match report {
                    PacketReport::Refused(source) => println!("refused {}", text(&source)),
                    PacketReport::Refused6(source) => println!("refused {}", text(&source)),
                    PacketReport::UnknownDestination(address) => println!("unknown {address}"),
                }
            }
        }
    });
    let mut changes = TableChanges::open(&[&table])?;
    thread::spawn(move || {
        loop {
            for change in changes.wait(Duration::from_millis(100)).expect(REPORTS) {
                println!("load again: {change}");
            }
        }
    });
    let interface = |name: &String| {
        let name = name.parse()?;
        Ok::<_, AnyError>(GuardedInterface { name, may_set_giaddr: false, learns: false })
    };
    let mut ruleset = Ruleset {
        interfaces: interfaces.iter().map(interface).collect::<Result<_, _>>()?,
        vlans: Vec::new(),
        attached: vec![([10, 9, 0, 0].into(), 16)],
        relay: Vec::new(),
        own: vec![[10, 9, 0, 1].into()],
        dhcp_to: vec![[10, 9, 0, 1].into()],
        log_group: LOG_GROUP,
        bound_max: 20_000,
    };
    println!("= ready");
    for line in std::io::stdin().lock().lines() {
        match obey(&line?, &mut table, &mut ruleset) {
            Ok(result) => println!("= {result}"),
            Err(error) => println!("= error: {error}"),
        }
    }
    Ok(())
}

fn obey(line: &str, table: &mut KernelTable, ruleset: &mut Ruleset) -> Result<String, AnyError> {
    let words: Vec<_> = line.split_whitespace().collect();
    let change = |kind: fn(PacketSource) -> SourceChange| source(&words[1..]).map(|s| [kind(s)]);
    let start = Instant::now();
    let done = |result: Result<(), GuardError>| {
        result.map_err(AnyError::from).map(|()| format!("done in {:?}", start.elapsed()))
    };
    match words[..] {
        ["load", sources_max] => {
            ruleset.bound_max = sources_max.parse()?;
            let sources = table.read()?;
            done(table.load(ruleset, &sources))
        }
        // Loads the table so many times, always with the same sources.
        ["reload", count] => {
            let sources = table.read()?;
            let reload = |_| table.load(ruleset, &sources);
            done((0..count.parse::<u32>()?).try_for_each(reload))
        }
        ["add", ..] => done(table.change(&change(SourceChange::Add)?)),
        ["remove", ..] => done(table.change(&change(SourceChange::Remove)?)),
        ["route", ..] => done(HostRoutes::open()?.change(&change(SourceChange::Add)?)),
        ["unroute", ..] => done(HostRoutes::open()?.change(&change(SourceChange::Remove)?)),
        ["read"] => Ok(texts(&table.read()?)),
        ["routes"] => Ok(texts(&HostRoutes::open()?.read()?)),
        ["learn", interface] => done(table.set_learning(&[interface.parse()?], true)),
        ["enforce", interface] => done(table.set_learning(&[interface.parse()?], false)),
        ["trust", interface] => {
            let name = interface.parse()?;
            let trusted = ruleset.interfaces.iter_mut().filter(|found| found.name == name);
            trusted.for_each(|found| found.may_set_giaddr = true);
            Ok(format!("{interface} is trusted after the next load"))
        }
        ["counters"] => Ok(format!("{:?}", table.counters()?)),
        ["many", count] => many(count.parse()?, table, ruleset),
        ["remove_table"] => done(table.remove()),
        _ => Err(USAGE.into()),
    }
}

/// Adds sources, loads the table with them, reads and removes them, and gives them routes.
fn many(count: u32, table: &mut KernelTable, ruleset: &Ruleset) -> Result<String, AnyError> {
    let interface = ruleset.interfaces.first().ok_or("no interface")?.name;
    let first = u32::from(Ipv4Addr::new(10, 9, 64, 0));
    let source = |number: u32| {
        let [_, a, b, c] = number.to_be_bytes();
        let address = Ipv4Addr::from(first + number);
        PacketSource { address, interface, hardware: [2, 9, 0, a, b, c] }
    };
    let added: Vec<_> = (0..count).map(source).map(SourceChange::Add).collect();
    let removed: Vec<_> = (0..count).map(source).map(SourceChange::Remove).collect();
    let mut routes = HostRoutes::open()?;
    let mut times = String::new();
    let mut measure = |what: &str, step: &mut dyn FnMut() -> Result<(), GuardError>| {
        let start = Instant::now();
        step()?;
        times += &format!("{what} {:?}, ", start.elapsed());
        Ok::<_, AnyError>(())
    };
    let mut sources = Vec::new();
    measure("added in", &mut || table.change(&added))?;
    measure("read in", &mut || table.read().map(|found| sources = found))?;
    measure("loaded in", &mut || table.load(ruleset, &sources))?;
    measure("removed in", &mut || table.change(&removed))?;
    measure("routes added in", &mut || routes.change(&added))?;
    measure("routes read in", &mut || routes.read().map(drop))?;
    measure("routes removed in", &mut || routes.change(&removed))?;
    Ok(format!("{count} sources: {times}and {} sources stay", table.read()?.len()))
}

fn source(words: &[&str]) -> Result<PacketSource, AnyError> {
    let [address, interface, hardware] = words else { return Err(USAGE.into()) };
    let octets = hardware.split(':').map(|octet| u8::from_str_radix(octet, 16));
    let octets = octets.collect::<Result<Vec<_>, _>>()?;
    Ok(PacketSource {
        address: address.parse()?,
        interface: interface.parse()?,
        hardware: octets.try_into().map_err(|_| "a MAC address has 6 octets")?,
    })
}

fn text(source: &PacketSource<impl std::fmt::Display>) -> String {
    let hardware = source.hardware.map(|octet| format!("{octet:02x}")).join(":");
    format!("{} {} {hardware}", source.address, source.interface)
}

fn texts(sources: &[PacketSource]) -> String {
    sources.iter().map(text).collect::<Vec<_>>().join(", ")
}
