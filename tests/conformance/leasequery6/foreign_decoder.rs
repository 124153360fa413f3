//! tshark decodes the queries of `leasehold leasequery` and the server's answers to them. So a
//! mistake that requestor, server and tests share would show.

use std::net::{SocketAddr, TcpListener};
use std::process::Command;

use anyhow::{Context, bail, ensure};
use tests::packet6::find;

use super::*;

/// Answers the query with which the command reads the server's clock, using a real server's reply.
fn answer_clock_probe(stream: &mut TcpStream) -> Result<()> {
    let probe = receive_octets(stream)?.context("no probe")?;
    let replies = bulk(&Packet6::decode(&probe)?)?;
    Ok(stream.write_all(&frame(&replies[0]))?)
}

fn frame(message: &[u8]) -> Vec<u8> {
    [&(message.len() as u16).to_be_bytes()[..], message].concat()
}

/// Returns the message that the command sends.
fn query_of(arguments: &str) -> Result<Vec<u8>> {
    let listener = TcpListener::bind("[::1]:0")?;
    let SocketAddr::V6(address) = listener.local_addr()? else { bail!("it is bound to IPv6") };
    let has_time = arguments.contains("--start-time");
    let received = std::thread::spawn(move || {
        if has_time {
            answer_clock_probe(&mut listener.accept()?.0)?;
        }
        receive_octets(&mut listener.accept()?.0)
    });
    let error = command(address, arguments).err().context("nobody has answered")?;
    ensure!(format!("{error:#}").contains("closed the connection"), "{error:#}");
    received.join().expect("it does not panic")?.context("no query")
}

/// Returns tshark's reading of TCP segments (`-T`) or UDP datagrams (`-u`) on port 547.
fn decoded(transport: &str, payloads: &[Vec<u8>]) -> Result<String> {
    let line = |octets: &Vec<u8>| {
        format!("0000 {}\n", octets.chunks(1).map(hex).collect::<Vec<_>>().join(" "))
    };
    let folder = cluster()?.folder();
    std::fs::write(folder.join("dump"), payloads.iter().map(line).collect::<String>())?;
    let run = |program: &str, arguments: &[&str]| {
        let output = Command::new(program).args(arguments).current_dir(folder).output()?;
        ensure!(output.status.success(), "{output:?}");
        Ok(String::from_utf8(output.stdout)?)
    };
    run("text2pcap", &["-6", "::1,::2", transport, "547,547", "dump", "capture"])?;
    run("tshark", &["-n", "-V", "-r", "capture"])
}

#[test]
#[ignore = "test-system: needs tshark"]
fn tshark_reads_queries_and_answers() -> Result<()> {
    let ((client, leased), _) = (subscriber(30, 1)?, subscriber(30, 2)?);
    let (address, prefix) = (leased.addresses()[0].address, leased.prefixes()[0].address);
    let mut messages = Vec::new();
    for arguments in [
        format!("--tcp --ip {address} --request dns-servers"),
        format!("--tcp --duid {}", hex(&client.duid)),
        format!("--relay-id 0x{} --start-time 1h", hex(&relay_id(30))),
        "--link 2001:db8:9::1".to_owned(),
        "--remote-id nobody --enterprise 9".to_owned(),
    ] {
        let query = query_of(&arguments)?;
        let answer = bulk(&Packet6::decode(&query)?)?;
        messages.extend(std::iter::once(query).chain(answer));
    }
    let mut text = decoded("-T", &messages.iter().map(|it| frame(it)).collect::<Vec<_>>())?;
    // tshark shows the Relay-forward in option 47 as a string, and warns of the octets after its
    // first zero. So it gets that message once more, by itself.
    text = text.replace("Expert Info (Warning/Undecoded): Trailing stray characters", "");
    let data = client_data(&Packet6::decode(&messages[1])?)?;
    text += &decoded("-u", &[find(&data, 47).context("no relay data")?[16..].to_vec()])?;
    ensure!(!text.contains("Malformed") && !text.contains("Expert Info"), "{text}");
    for expected in [
        format!("IPv6 address: {address}"),
        format!("Prefix address: {prefix}"),
        format!("Peer address: {}", client.link_local()),
        "NotConfigured".to_owned(),
    ] {
        ensure!(text.contains(&expected), "{expected}: {text}");
    }
    ensure!(text.matches("Query-type: ").count() == 5, "{text}");
    Ok(())
}
