//! Subnets, pools, classes and options are changed by commands and by the script for NetBox, and
//! clients get the result.

use std::io::{BufRead, BufReader, Write};
use std::net::{Ipv4Addr, TcpListener};
use std::process::Command;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tests::client::Client;
use tests::cluster::Cluster;

const ROUTERS: u8 = 3;
const NAME_SERVERS: u8 = 6;
const LEASE_TIME: u8 = 51;

#[test]
fn clients_get_what_the_commands_set() -> Result<()> {
    let cluster = Cluster::start_with(1, false, "# Ours\n")?;
    let member = &cluster.members[0];
    let run = |line: &str| member.succeed(&line.split(' ').collect::<Vec<_>>());
    let refused = |line: &str, words: &str| -> Result<()> {
        let output = member.command(&line.split(' ').collect::<Vec<_>>())?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(!output.status.success() && errors.contains(words), "{line}: {errors}");
        Ok(())
    };
    let add = "subnet add 10.30.0.0/24 --name lab --pool 10.30.0.50-10.30.0.50 --router 10.30.0.1 \
               --relay 127.0.1.1";
    assert!(run(&format!("{add} --check"))?.starts_with("10.30.0.0/24: would be added\n"));
    assert_eq!(run(add)?, "10.30.0.0/24: added in revision 2\n");
    assert_eq!(run(add)?, "10.30.0.0/24: unchanged\n");
    run("option set domain-name-servers 10.0.0.53 10.0.0.54")?;
    run("option set time-offset -3600")?;
    assert!(run("option show time-offset")?.contains("\"value\": -3600"));
    run("subnet set lab --lease 12h --vlan 30")?;
    let relay = cluster.relay(1, 0)?;
    let ack = Client::new(1).obtain(&relay)?;
    assert_eq!(ack.yiaddr, Ipv4Addr::new(10, 30, 0, 50));
    assert_eq!(
        (ack.option(ROUTERS), ack.number(LEASE_TIME)),
        (Some(vec![10, 30, 0, 1]), Some(43_200))
    );
    assert_eq!(ack.option(NAME_SERVERS), Some(vec![10, 0, 0, 53, 10, 0, 0, 54]));
    let listed = run("subnet list --output csv")?;
    assert!(listed.contains("10.30.0.0/24,,lab,30,10.30.0.50-10.30.0.50,1,1,0"), "{listed}");

    member.succeed(&[
        "class",
        "add",
        "all",
        "--match",
        "not chaddr[0..2] = ff:ff",
        "--lease",
        "1h",
    ])?;
    run("class set all --router 10.30.0.2")?;
    run("pool add lab 10.30.0.60-10.30.0.60 --class all")?;
    run("pool set lab 10.30.0.60-10.30.0.60 --range 10.30.0.70-10.30.0.70")?;
    assert!(run("pool list lab")?.contains("10.30.0.70-10.30.0.70  all"));
    let ack = Client::new(2).obtain(&relay)?;
    assert_eq!((ack.yiaddr, ack.number(LEASE_TIME)), (Ipv4Addr::new(10, 30, 0, 70), Some(3_600)));

    refused("subnet set lab --pool 10.30.0.10-10.30.0.99", "`leasehold pool`")?;
    refused("subnet set lab --router ten", "subnet 10.30.0.0/24, options.routers")?;
    refused("subnet remove lab", "2 ACTIVE LEASES WILL BE REVOKED")?;
    run("subnet remove lab --yes")?;
    run("class remove all")?;
    run("option remove domain-name-servers")?;
    run("config rollback 2 --yes")?;
    assert!(run("config show")?.contains("# Ours\n\n[[subnet]]\nprefix = \"10.30.0.0/24\"\n"));
    Ok(())
}

/// Answers with the list whose key begins the URL, one object on each page. Returns its own URL.
fn netbox(lists: Arc<Mutex<Value>>) -> Result<String> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let url = format!("http://{}", listener.local_addr()?);
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
            assert!(head.contains(&"Authorization: Token sesame".to_owned()), "{head:?}");
            let target = head[0].split(' ').nth(1).expect("a URL");
            let offset: usize =
                target.rsplit('=').next().and_then(|it| it.parse().ok()).expect("an offset");
            let lists = lists.lock().expect("no test has panicked");
            let mut lists = lists.as_object().into_iter().flatten();
            let (_, list) =
                lists.find(|(start, _)| target.starts_with(*start)).expect("a known list");
            let (next, results) =
                (list.get(offset + 1).map(|_| "more"), Vec::from_iter(list.get(offset)));
            let _ = write!(
                stream,
                "HTTP/1.0 200 OK\r\n\r\n{}",
                json!({"next": next, "results": results})
            );
        }
    });
    Ok(url)
}

#[test]
#[ignore = "test-system: needs Python"]
fn the_script_follows_netbox_and_keeps_what_people_have_set() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let address = |id: u8, kind: Option<&str>| {
        json!({"id": id, "address": format!("10.40.0.{id}/24"), "dns_name": format!("pc{id}.example.net"),
               "description": "", "assigned_object_type": kind, "assigned_object_id": kind.map(|_| 1)})
    };
    let lists = Arc::new(Mutex::new(json!({
        "/api/ipam/prefixes/?tag=dhcp": [
            {"prefix": "10.40.0.0/24", "description": "Office", "vlan": {"vid": 40}},
            {"prefix": "10.41.0.0/24", "description": "", "vlan": null},
        ],
        "/api/ipam/ip-ranges/?tag=dhcp": [{"start_address": "10.40.0.50/24", "end_address": "10.40.0.99/24"}],
        "/api/ipam/ip-addresses/?tag=gateway": [address(1, None)],
        "/api/ipam/ip-addresses/?tag=dhcp":
            [address(5, Some("dcim.interface")), address(6, Some("virtualization.vminterface")), address(7, None)],
        "/api/dcim/interfaces/?id=1": [{"id": 1, "mac_address": "02:00:00:00:00:0A"}],
        "/api/virtualization/interfaces/?id=1": [{"id": 1, "mac_address": "02:00:00:00:00:0B"}],
    })));
    let url = netbox(lists.clone())?;
    let secret =
        member.succeed(&["token", "new", "netbox", "--role", "network", "--label", "netbox"])?;
    let sync = |flags: &[&str]| -> Result<String> {
        let output =
            Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../ops/deploy/netbox-sync.py"))
                .args([&url, "--admin", &member.admin_url()])
                .args(flags)
                .envs([("NETBOX_TOKEN", "sesame"), ("LEASEHOLD_TOKEN", &secret), ("no_proxy", "*")])
                .output()
                .context("the script needs python3")?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success() && errors.contains("10.40.0.7 is left out"), "{errors}");
        Ok(String::from_utf8(output.stdout)?)
    };
    assert!(sync(&["--dry-run"])?.starts_with("subnet 10.40.0.0/24: would be added\n"));
    assert_eq!(sync(&[])?.matches(": added\n").count(), 4);
    member.succeed(&["subnet", "set", "Office", "--lease", "3h"])?;
    assert_eq!(sync(&[])?, "");
    let mut office: Value = serde_json::from_str(&member.succeed(&["subnet", "show", "Office"])?)?;
    office["version"].take();
    let expected = json!({
        "prefix": "10.40.0.0/24", "name": "Office", "vlan": 40, "labels": ["netbox"], "version": null,
        "pools": ["10.40.0.50-10.40.0.99"], "options": {"routers": ["10.40.0.1"]}, "lease": {"default": "3h"},
    });
    assert_eq!(office, expected);
    let host = member.succeed(&["host", "show", "netbox-6"])?;
    assert!(host.contains("02:00:00:00:00:0b") && host.contains("\"pc6\""), "{host}");

    for key in ["/api/ipam/prefixes/?tag=dhcp", "/api/ipam/ip-addresses/?tag=dhcp"] {
        lists.lock().expect("no thread has panicked")[key]
            .as_array_mut()
            .map(|list| list.remove(1));
    }
    assert_eq!(sync(&[])?, "host netbox-6: removed\nsubnet 10.41.0.0/24: removed\n");
    lists.lock().expect("no thread has panicked")["/api/ipam/prefixes/?tag=dhcp"] = json!([]);
    assert_eq!(sync(&[])?, "host netbox-5: removed\nsubnet 10.40.0.0/24: removed\n");
    Ok(())
}
