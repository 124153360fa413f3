//! Commands in the forms that a new operator tries first.

use anyhow::{Result, ensure};
use std::fs;
use tests::bootstrap::listed;
use tests::client::Client;
use tests::client6::Client6;
use tests::cluster::{Cluster, NETWORK, NETWORK6};
use tests::member::MemberProcess;
use tests::packet::option;
use tests::wait;

use crate::formation::refused;

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Returns the standard output and the standard error of a command that succeeds.
fn output_of(member: &MemberProcess, line: &str) -> Result<String> {
    let output = member.command(&words(line))?;
    let text = String::from_utf8([output.stdout, output.stderr].concat())?;
    ensure!(output.status.success(), "{line}: {text}");
    Ok(text)
}

/// Waits until a command prints `wanted`, and checks that it does not print `unwanted`.
fn shows(member: &MemberProcess, line: &str, wanted: &str, unwanted: &str) -> Result<()> {
    wait::success(|| {
        let text = output_of(member, line)?;
        ensure!(text.contains(wanted) && !text.contains(unwanted), "{line}: {text}");
        Ok(())
    })
}

fn mac_of(client: &Client) -> String {
    client.mac.map(|octet| format!("{octet:02x}")).join(":")
}

#[test]
fn a_subnet_without_a_pool_is_pointed_out_and_why_lists_its_clients() -> Result<()> {
    let cluster = Cluster::start6(1, false, NETWORK)?;
    let member = &cluster.members[0];
    let served = Client::new(1);
    served.obtain(&cluster.relay(1, 0)?)?;
    shows(member, "why", "No message from an unserved client", &mac_of(&served))?;
    for subnet in ["10.1.0.0/24 --relay 127.0.1.4", "2001:db8:1::/64"] {
        let text = output_of(member, &format!("subnet add {subnet}"))?;
        ensure!(text.contains("only clients with a reservation"), "{text}");
    }

    let (without_pool, without_subnet) = (Client::new(2), Client::new(3));
    let (first, second) = (mac_of(&without_pool), mac_of(&without_subnet));
    cluster.relay(4, 0)?.send(&without_pool.discover())?;
    cluster.relay(5, 0)?.send(&without_subnet.discover())?;
    cluster.relay6(0)?.send(&Client6::new(4).solicit())?;
    for wanted in [&first, &second, "DUID "] {
        shows(member, "why", wanted, &mac_of(&served))?;
    }
    shows(member, "why --ip 127.0.1.4", &first, &second)?;
    shows(member, "why 127.0.1.5", &second, &first)?;
    shows(member, "why 2001:db8:1::1", "DUID ", &first)?;
    shows(member, "why 127.0.1.1", "No message", &mac_of(&served))?;
    shows(member, "why 127.0.1.1", "If it is a relay agent's address", "check the client")?;
    assert_eq!(member.succeed(&words("why --ip 127.0.1.4 --output json"))?, "[]\n");

    let range = "10.1.0.0/24 10.1.0.10-10.1.0.99";
    member.succeed(&words(&format!("pool add {range}")))?;
    without_pool.obtain(&cluster.relay(4, 0)?)?;
    shows(member, "why", &second, &first)?;
    for (line, has_note) in [
        (&format!("pool remove {range} --yes")[..], true),
        ("subnet add 10.2.0.0/24 --pool 10.2.0.10-10.2.0.99", false),
        ("subnet set 10.2.0.0/24 --pool=", true),
        ("subnet set 10.2.0.0/24 --name lab", false),
    ] {
        assert_eq!(output_of(member, line)?.contains("has no pool"), has_note, "{line}");
    }
    Ok(())
}

#[test]
fn why_and_lease_show_find_a_client_by_whatever_names_it() -> Result<()> {
    let cluster = Cluster::start6(1, false, &format!("{NETWORK}{NETWORK6}"))?;
    let (member, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let obtain = |client: &Client, hostname: &str| -> Result<String> {
        let offer = relay.exchange(&client.discover(), wait::TIMEOUT)?;
        let request = client.request_offered(&offer).with(option::HOST_NAME, hostname.as_bytes());
        Ok(relay.exchange(&request, wait::TIMEOUT)?.yiaddr.to_string())
    };
    let printer = Client { relay_agent: Some(b"\x02\x07modem-7".to_vec()), ..Client::new(1) };
    let (mac, other) = (mac_of(&printer), mac_of(&Client::new(2)));
    let address = obtain(&printer, "Printer")?;
    obtain(&Client::new(2), "printer2")?;
    Client6::new(3).obtain(&cluster.relay6(0)?)?;
    member.succeed(&["reservation", "add", "office", "--mac", &mac])?;

    for name in [&mac, &address, "printer", "office"] {
        shows(member, &format!("lease show {name}"), &mac, &other)?;
        shows(member, &format!("why {name}"), &mac, &other)?;
    }
    shows(member, "why modem-7", &mac, &other)?;
    let leases = member.succeed(&words("lease list --family ipv6 --output json"))?;
    let lease = &serde_json::from_str::<serde_json::Value>(&leases)?[0];
    let text = |field: &str| lease[field].as_str().unwrap_or_default();
    shows(member, &format!("why {}", text("duid")), "2001:db8:100:", &mac)?;
    shows(member, &format!("lease show {}", text("mac")), "2001:db8:100:", &mac)?;

    // Only the IPv4 lease has the host name, and only the reservation has the DUID.
    let address = obtain(&Client::new(3), "laptop")?;
    member.succeed(&["host", "add", "desk", "--mac", &other, "--duid", text("duid")])?;
    for (name, ipv4) in [("laptop", &address), ("desk", &other)] {
        for wanted in [ipv4, "2001:db8:100:"] {
            shows(member, &format!("lease show {name}"), wanted, &mac)?;
        }
    }

    for mistyped in ["10.16.0.300", "10.16.0", "2001:db8:::1", "00:16:3e:00:00:008"] {
        refused(&member.command(&["why", mistyped])?, &["is not a valid IP or MAC address"])?;
    }
    assert_eq!(member.command(&["why", "--mac", &mac, "printer"])?.status.code(), Some(2));
    shows(member, "why scanner", "No message from this client", &mac)?;
    refused(&member.command(&words("lease show print"))?, &["no lease", "leasehold subscriber"])
}

#[test]
fn a_reservation_of_the_default_gateway_is_pointed_out() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    for (host, has_warning) in [(1, true), (2, false)] {
        let add = format!("host add h{host} --mac 02:00:00:00:00:0{host} --address 10.16.0.{host}");
        let text = output_of(&cluster.members[0], &add)?;
        assert_eq!(text.contains("is a router of 10.16.0.0/12"), has_warning, "{text}");
    }
    Ok(())
}

#[test]
fn config_check_recognizes_member_files_and_agrees_with_serve() -> Result<()> {
    let mut cluster = listed(Cluster::unformed(2, true)?)?;
    let network = cluster.folder().join("first.toml").display().to_string();
    let [server, witness] = [0, 2].map(|place| cluster.members[place].config_path());
    let secret = witness.with_file_name("secret");
    let [server, witness] = [server, witness].map(|path| path.display().to_string());
    let member = &mut cluster.members[2];
    let checked = member.succeed(&["config", "check", &server, &network])?;
    ensure!(
        checked.contains("member.toml: valid\n") && checked.contains("valid: 1 subnet,"),
        "{checked}"
    );
    refused(&member.command(&["config", "apply", &server])?, &["is a member configuration"])?;

    // Only a server reads the first network configuration.
    fs::remove_file(&network)?;
    refused(&member.command(&["config", "check", &server])?, &["bootstrap.network"])?;
    member.succeed(&["config", "check", "--member", &witness])?;
    member.start()?;
    member.stop()?;

    fs::remove_file(secret)?;
    refused(&member.command(&["config", "check", &witness])?, &["bootstrap.secret_file"])?;
    refused(&member.command(&["serve", "--config", &witness])?, &["bootstrap.secret_file"])
}

#[test]
fn a_refused_request_does_not_print_its_plan() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    for line in ["cluster drain", "cluster drain --yes", "cluster transfer"] {
        let output = cluster.members[0].command(&words(line))?;
        let errors = String::from_utf8(output.stderr)?;
        ensure!(output.status.code() == Some(1) && errors.starts_with("leasehold: "), "{errors}");
    }
    Ok(())
}

#[test]
fn a_backup_counts_the_leases_and_reservations_of_both_families() -> Result<()> {
    let reserved =
        "[[subnet6.reservation]]\nduid = \"00030001020000000009\"\naddress = \"2001:db8:1::9\"\n";
    let cluster = Cluster::start6(1, false, &format!("{NETWORK}{NETWORK6}{reserved}"))?;
    let member = &cluster.members[0];
    Client::new(1).obtain(&cluster.relay(1, 0)?)?;
    Client6::new(2).obtain(&cluster.relay6(0)?)?;
    member.succeed(&words("host add printer --mac 02:00:00:00:00:09 --address 10.16.0.9"))?;
    let file = cluster.folder().join("backup").display().to_string();
    member.succeed(&["cluster", "backup", &file, "--no-password"])?;
    let checked = member.succeed(&["cluster", "restore", &file, "--check"])?;
    ensure!(checked.contains("3 active leases and 2 reservations, taken by m1 at "), "{checked}");
    Ok(())
}
