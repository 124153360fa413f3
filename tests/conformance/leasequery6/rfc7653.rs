//! RFC 7653 §9: active queries and TLS.

use anyhow::{Context, ensure};

use super::*;

const BASE_TIME: u16 = 100;

// proves [Y-26] [Y-28]
#[test]
fn a_requestor_sees_a_lease_begin_and_catches_up_with_its_end() -> Result<()> {
    let active = Packet6 { kind: 22, ..by_relay(20) }.with(option::OPTION_REQUEST, [0, 100]);
    let mut stream = connect(&active)?;
    let first = receive(&mut stream)?;
    ensure!(first.kind == REPLY && first.status().is_none() && first.option(BASE_TIME).is_some());
    let (client, leased) = subscriber(20, 1)?;
    let began = receive(&mut stream)?;
    ensure!(began.kind == DATA && leases(&began)? == leased.leases(), "{began:?}");
    drop(stream);

    cluster()?.relay6(0)?.exchange(&client.release(&leased), TIMEOUT)?;
    let mut stream = connect(&active.with(101, began.option(BASE_TIME).context("no base time")?))?;
    let mut ended = Vec::new();
    loop {
        let reply = receive(&mut stream)?;
        ended.extend(leases(&reply)?);
        if reply.status() == Some(13) {
            break;
        }
    }
    ensure!(leased.leases().iter().all(|lease| ended.contains(&format!("-{lease}"))), "{ended:?}");
    Ok(())
}

// proves [Y-23] [Y-24]
#[test]
fn both_sides_check_the_certificate_after_starttls() -> Result<()> {
    let prefix = subscriber(21, 1)?.1.prefixes()[0].to_string();
    let folder = cluster()?.folder().display();
    let ask = |who: &str, tls: &str| {
        let identity = format!("--certificate {folder}/{who}.pem --key {folder}/{who}.key");
        command(server()?, &format!("--all --ca {folder}/ca.pem {identity} {tls}"))
    };
    ensure!(ask("router", "--tls")?.contains(&prefix));
    ensure!(ask("router", "--tls immediate")?.contains(&prefix));
    ensure!(ask("other", "--tls").is_err());
    ensure!(ask("router", "--tls --tls-name other.example").is_err());
    ensure!(command(server()?, &format!("--all --ca {folder}/ca.pem --tls")).is_err());
    Ok(())
}
