//! Abuse of the admin port. All callers come from loopback addresses.

use std::io::{ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use nix::sys::resource::{Resource, getrlimit, setrlimit};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::hostile::Crowd;
use tests::stream::{Connection, Framing};
use tests::task::Task;
use tests::wait::{self, TIMEOUT};

use crate::{Scale, Victim, victim};

/// The number of silent connections. It is higher than the number of descriptors that the server
/// has.
const SILENT: usize = 3000;
/// The longest configuration that the admin API accepts, in octets.
const BODY_LEN: usize = 32 << 20;

impl Victim {
    /// Connects to the admin port from one of many addresses, which `number` selects.
    fn call(&self, number: usize) -> Result<TcpStream> {
        let source = Ipv4Addr::new(127, 0, 5, (number % 200) as u8 + 1);
        let admin = self.cluster.members[0].addresses.admin;
        Connection::open_from(source, admin, Framing::Two)?.into_stream()
    }

    fn everybody_is_served(&mut self) -> Result<()> {
        self.operator_is_answered()?;
        self.others_are_served()
    }
}

/// True if the server has closed the connection. Received octets are discarded.
fn is_closed(stream: &mut TcpStream) -> bool {
    let mut answer = [0; 4096];
    loop {
        match stream.read(&mut answer) {
            Ok(0) => return true,
            Ok(_) => {}
            Err(error) => return error.kind() != ErrorKind::WouldBlock,
        }
    }
}

/// Waits until the server has closed every one of these connections.
fn expect_all_closed(streams: &mut Vec<TcpStream>) -> Result<()> {
    for stream in &*streams {
        stream.set_nonblocking(true)?;
    }
    wait::until("end of all connections", TIMEOUT, || {
        streams.retain_mut(|stream| !is_closed(stream));
        streams.is_empty().then_some(())
    })
}

#[test]
fn silent_connections_keep_nobody_out() -> Result<()> {
    let (_, hard) = getrlimit(Resource::RLIMIT_NOFILE)?;
    setrlimit(Resource::RLIMIT_NOFILE, hard, hard)?;
    victim()?.withstands(|victim, scale| {
        let mut kept = Vec::new();
        for number in 0..scale.of(SILENT) {
            kept.push(victim.call(number).context("a silent connection")?);
            if number % 500 == 0 {
                victim.everybody_is_served()?;
            }
        }
        victim.everybody_is_served().context("beside all of them")?;
        expect_all_closed(&mut kept)
    })
}

#[test]
fn a_header_that_never_ends_is_closed_out() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        let mut kept = Vec::new();
        for number in 0..scale.of(200) {
            let mut stream = victim.call(number)?;
            // The server may have closed the connection already, because a newer one needs its
            // slot.
            let _ = stream.write_all(b"GET /readyz HTTP/1.1\r\nHost: localhost\r\nX-Slow: ");
            stream.set_nonblocking(true)?;
            kept.push(stream);
        }
        wait::until("end of all headers", TIMEOUT, || {
            kept.retain_mut(|stream| !is_closed(stream) && stream.write_all(b"x").is_ok());
            kept.is_empty().then_some(())
        })?;
        victim.everybody_is_served()
    })
}

#[test]
fn a_header_without_measure_is_refused() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        for number in 0..scale.of(100) {
            let mut stream = victim.call(number)?;
            stream.write_all(b"GET /readyz HTTP/1.1\r\nX-Long: ")?;
            let sent = (0..BODY_LEN >> 16).find(|_| stream.write_all(&[b'x'; 1 << 16]).is_err());
            ensure!(sent.is_some(), "a header of {BODY_LEN} octets was taken");
        }
        victim.everybody_is_served()
    })
}

/// Sends a body until the server answers or closes the connection. Returns the number of octets
/// that were sent. The kernel of the server may still hold some of them.
fn send_body(stream: &mut TcpStream, header: &str) -> Result<usize> {
    stream.write_all(header.as_bytes())?;
    let part = [b'#'; 1 << 16];
    for number in 0..BODY_LEN / part.len() {
        if stream.write_all(&part).is_err() {
            return Ok(number * part.len());
        }
    }
    Ok(BODY_LEN)
}

#[test]
fn a_body_without_a_valid_token_is_not_read() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        for number in 0..scale.of(20) {
            for authorization in ["", "Authorization: Bearer 0123456789abcdef\r\n"] {
                let mut stream = victim.call(number)?;
                let header = format!(
                    "PUT /v1/config HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/toml\r\n\
                     Content-Length: {BODY_LEN}\r\n{authorization}\r\n"
                );
                let taken = send_body(&mut stream, &header)?;
                ensure!(taken < BODY_LEN, "all of a body was taken from a stranger");
            }
            victim.operator_is_answered()?;
        }
        victim.everybody_is_served()
    })
}

/// The server closes such a connection even if its caller has a valid token, because others need
/// the slot.
#[test]
fn a_body_that_never_ends_is_given_up() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        let authorization = victim.cluster.members[0].authorization()?;
        let mut kept = Vec::new();
        for number in 0..scale.of(20) {
            let mut stream = victim.call(number)?;
            write!(
                stream,
                "PUT /v1/config HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/toml\r\n\
                 Content-Length: 1000000\r\nAuthorization: {authorization}\r\n\r\n"
            )?;
            stream.set_nonblocking(true)?;
            kept.push(stream);
        }
        // The warm-up does not need to wait for the server's timeout.
        if scale == Scale::Small {
            return Ok(());
        }
        wait::until("end of all bodies", TIMEOUT, || {
            kept.retain_mut(|stream| !is_closed(stream) && stream.write_all(b"#").is_ok());
            kept.is_empty().then_some(())
        })?;
        victim.everybody_is_served()
    })
}

/// Connections are opened as fast as possible. A probe may lose its slot to them once, but not
/// every time.
#[test]
fn a_flood_of_connections_keeps_nobody_out() -> Result<()> {
    victim()?.withstands(|victim, scale| {
        let admin = victim.cluster.members[0].addresses.admin;
        let crowd = Crowd {
            open_max: 500,
            closed_at_once: 500,
            connect_timeout: Duration::from_secs(1),
            pause: Duration::ZERO,
        };
        let flood = Task::start(None, move |stop| Ok(crowd.run(admin.into(), stop, |_| {})));
        let served = (0..scale.of(20)).try_for_each(|_| {
            wait::until("answer to the operator", TIMEOUT, || victim.operator_is_answered().ok())?;
            victim.others_are_served().context("beside the flood")
        });
        flood.stop().context("the flood ended early")?;
        served
    })
}

/// Any user of the machine can connect over loopback.
#[test]
fn a_local_user_is_nobody() -> Result<()> {
    // A server logs one refusal a minute for all of loopback, and other tests cause some.
    let cluster = Cluster::start(1, false)?;
    let server = &cluster.members[0];
    let refused = || server.metric("leasehold_admin_refused_calls_total", &[]);
    let before = refused()?.unwrap_or(0.0);
    for authorization in ["", "Authorization: Bearer 0123456789abcdef\r\n"] {
        let source = Ipv4Addr::new(127, 0, 5, 151);
        let connection = Connection::open_from(source, server.addresses.admin, Framing::Two)?;
        let mut stream = connection.into_stream()?;
        let header = "POST /v1/cluster/token HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
        write!(stream, "{header}Content-Length: 0\r\n{authorization}\r\n")?;
        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        ensure!(answer.starts_with("HTTP/1.1 401 "), "{answer}");
    }
    ensure!(refused()? == Some(before + 2.0), "refusals are counted");
    let log = server.log();
    let is_his = |line: &&str| line.contains("admin_refused") && line.contains("127.0.5.151:");
    let line = log.lines().find(is_his).context("no line")?;
    ensure!(line.contains("POST /v1/cluster/token"), "{line}");
    Ok(())
}

#[test]
fn a_local_user_can_read_no_file() -> Result<()> {
    let victim = victim()?;
    for file in walk(&victim.cluster.members[0].data_dir())? {
        // RocksDB deletes files at any time.
        let Ok(metadata) = file.metadata() else { continue };
        let mode = metadata.permissions().mode();
        ensure!(mode & 0o077 == 0, "{} can be used by others: {mode:o}", file.display());
    }
    Ok(())
}

/// Returns the directory, and all files and directories in it.
fn walk(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut found = vec![directory.to_owned()];
    let mut at = 0;
    while let Some(path) = found.get(at).cloned() {
        at += 1;
        if path.is_dir() {
            for entry in path.read_dir()? {
                found.push(entry?.path());
            }
        }
    }
    Ok(found)
}

#[test]
fn a_reload_replaces_all_tokens_or_none() -> Result<()> {
    let victim = victim()?;
    let server = &victim.cluster.members[0];
    let secret = server.succeed(&["token", "new", "reader", "--role", "read"])?;
    let secret_file = victim.cluster.folder().join("secret");
    std::fs::write(&secret_file, secret)?;
    let secret_file = secret_file.display().to_string();
    let as_reader = ["cluster", "status", "--token-file", &secret_file];
    server.succeed(&as_reader)?;
    let said = |event: &str| server.log().matches(event).count();
    let reload = |event: &str| {
        let before = said(event);
        server.reload()?;
        wait::until(event, TIMEOUT, || (said(event) > before).then_some(()))
    };
    let (old, tokens) = (server.authorization()?, server.data_dir().join("tokens.toml"));
    let good = std::fs::read_to_string(&tokens)?;
    std::fs::write(&tokens, "[[token]]")?;
    std::fs::remove_file(server.data_dir().join("authorization"))?;
    reload("reload_failed")?;
    ensure!(server.authorization().is_err(), "a secret that is not in force was written");
    server.succeed(&as_reader).context("the old tokens are in force")?;
    std::fs::write(&tokens, good)?;
    reload("\"reloaded\"")?;
    ensure!(server.authorization()? != old, "the secret is an old one");
    server.succeed(&["token", "remove", "reader"])?;
    let refused = server.command(&as_reader)?;
    ensure!(!refused.status.success(), "a removed token is still good");
    victim.operator_is_answered()
}

/// A member without free descriptors cannot write its log, and stops. The disk is intact, so the
/// member must start again without an operator.
#[test]
fn a_member_that_lacked_descriptors_serves_again() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let server = &cluster.members[0];
    let mut stream = TcpStream::connect(server.addresses.admin)?;
    stream.write_all(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
    ensure!(stream.read(&mut [0; 1024])? > 0, "the connection was not accepted");
    server.take_descriptors()?;
    // This entry is longer than a file of the log, so the member must open a new one.
    let network = format!("{NETWORK}{}", "# more than a file holds\n".repeat(1 << 20));
    write!(
        stream,
        "PUT /v1/config HTTP/1.1\r\nHost: localhost\r\nContent-Type: text/toml\r\n\
         Content-Length: {}\r\nAuthorization: {}\r\n\r\n{network}",
        network.len(),
        server.authorization()?
    )?;
    let has_failed = || server.log().contains("disk_failed").then_some(());
    wait::until("failure", TIMEOUT, has_failed)?;
    // The member waits for up to a minute between two starts.
    let is_ready = || server.is_ready().then_some(());
    wait::until("service", 3 * TIMEOUT, is_ready).with_context(|| cluster.last_words())?;
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    Ok(())
}
