//! Leases are exported from one cluster to a file, and imported into another one.

use std::fs;

use anyhow::{Result, ensure};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::wait;

#[test]
fn clients_keep_their_addresses_when_another_cluster_takes_over() -> Result<()> {
    let old = Cluster::start(1, false)?;
    let relay = old.relay(1, 0)?;
    let clients: Vec<Client> = (1..=20).map(Client::new).collect();
    let addresses = clients.iter().map(|client| Ok(client.obtain(&relay)?.yiaddr));
    let addresses = addresses.collect::<Result<Vec<_>>>()?;
    let folder = old.folder().to_owned();
    for format in ["jsonl", "csv"] {
        let file = folder.join(format!("leases.{format}"));
        fs::write(&file, old.members[0].succeed(&["lease", "export", "--format", format])?)?;
        let new = Cluster::start(2, true)?;
        let path = file.display().to_string();
        let imported = new.members[1].succeed(&["lease", "import", &path])?;
        ensure!(imported == "20 leases read, 20 imported, 0 left out\n", "{imported}");
        new.wait_level()?;
        // A client that had no lease before must get none of the imported addresses.
        let stranger = Client::new(99).obtain(&new.relay(1, 0)?)?.yiaddr;
        ensure!(!addresses.contains(&stranger), "{stranger} had a client");
        for (number, (client, address)) in clients.iter().zip(&addresses).enumerate() {
            let relay = new.relay(2, number % 2)?;
            let renewed = relay.exchange(&client.request_extension(*address), wait::TIMEOUT)?;
            ensure!(renewed.kind() == kind::ACK, "{address}: type {}", renewed.kind());
            ensure!(renewed.yiaddr == *address, "{address} became {}", renewed.yiaddr);
        }
    }
    Ok(())
}

// proves [AV-Q11]
#[test]
fn an_import_waits_for_every_server_and_names_the_absent_one() -> Result<()> {
    for (witness, version) in [(true, "9"), (false, "9"), (true, "6")] {
        let mut cluster = Cluster::unformed(2, witness)?;
        for member in &mut cluster.members {
            member.set_environment("LEASEHOLD_PRETEND_VERSION", version);
            member.start()?;
        }
        cluster.form()?;
        cluster.apply(NETWORK)?;
        cluster.wait_ready()?;
        let file = cluster.folder().join("leases.jsonl");
        fs::write(&file, r#"{"ip":"10.16.1.7","mac":"00:00:5e:00:53:01"}"#)?;
        let file = file.display().to_string();
        let absent = usize::from(cluster.leader()? != 1);
        let (here, absent) = (&cluster.members[1 - absent], &cluster.members[absent]);
        // The server is not committed as lost yet, and in a pair it never is.
        absent.pause()?;
        let refusal = here.succeed(&["lease", "import", &file]).err();
        let refusal = refusal.map(|error| format!("{error:#}")).unwrap_or_default();
        let named = format!("cannot reach {}", absent.name);
        ensure!(refusal.contains(&named), "witness {witness}, version {version}: {refusal}");
        ensure!(here.leases()?.leases.is_empty(), "a lease was imported");
        absent.resume()?;
        let imported = wait::until("import", wait::TIMEOUT, || {
            here.succeed(&["lease", "import", &file]).ok()
        })?;
        ensure!(imported == "1 lease read, 1 imported, 0 left out\n", "{imported}");
    }
    Ok(())
}

const DHCPD_CONF: &str = "subnet 10.16.0.0 netmask 255.240.0.0 { range 10.16.1.1 10.16.1.99; }\n";
const DHCPD_LEASES: &str = r#"
lease 10.16.1.1 { starts epoch 1766000000; ends epoch 4000000000; binding state abandoned; }
lease 10.16.1.2 { starts epoch 1766000000; ends epoch 4000000000; binding state abandoned; }
lease 10.16.1.3 { ends never; binding state active; hardware ethernet 00:00:5e:00:53:01; }
lease 10.16.1.4 { ends never; binding state active; uid "ib0"; }
lease 10.16.1.5 { ends never; binding state active; }
lease 10.16.1.6 { ends never; binding state active; hardware ethernet 0:0:5e:ef:10:0:0:1; }
"#;
const KEA_CONF: &str = r#"{"Dhcp4": {"subnet4": [
  {"id": 1, "subnet": "10.16.0.0/12", "pools": [{"pool": "10.16.1.1 - 10.16.1.99"}]}]}}"#;
const KEA_LEASES: &str = "\
address,hwaddr,client_id,valid_lifetime,expire,subnet_id,fqdn_fwd,fqdn_rev,hostname,state
10.16.1.1,,,3000000000,4000000000,1,0,0,,1
10.16.1.2,,,3000000000,4000000000,1,0,0,,1
10.16.1.3,00:00:5e:00:53:01,,4294967295,1766000000,1,0,0,,0
10.16.1.4,0:1:2:3:4:5:6:7:8:9:0:1:2:3:4:5:6:7:8:9,69:62:30,3000000000,4000000000,1,0,0,,0
10.16.1.5,,,3000000000,4000000000,1,0,0,,0
10.16.1.6,00:00:5e:ef:10:00:00:01,,3000000000,4000000000,1,0,0,,0
";

#[test]
fn leases_of_other_servers_need_no_ethernet_address() -> Result<()> {
    let expected = ["declined", "declined", "active", "active", "declined", "active"];
    for (server, config, leases) in
        [("isc-dhcpd", DHCPD_CONF, DHCPD_LEASES), ("kea", KEA_CONF, KEA_LEASES)]
    {
        let clusters = [Cluster::start(1, false)?, Cluster::start(1, false)?];
        let path = |name: &str| clusters[0].folder().join(name).display().to_string();
        fs::write(path("config"), config)?;
        fs::write(path("leases"), leases)?;
        let [first, second] = clusters.each_ref().map(|cluster| &cluster.members[0]);
        let (config, leases, out) = (path("config"), path("leases"), path("out"));
        first.succeed(&["import", server, &config, "--leases", &leases, "--into", &out])?;
        let import = |member: &MemberProcess, file: &str| -> Result<()> {
            let said = member.succeed(&["lease", "import", &path(file)])?;
            ensure!(said == "6 leases read, 6 imported, 0 left out\n", "{server}: {said}");
            let listed = member.leases()?.leases;
            let states: Vec<&str> = listed.iter().map(|lease| &lease.state[..]).collect();
            ensure!(states == expected, "{server}: {states:?}");
            Ok(())
        };
        import(first, "out/leases.jsonl")?;
        fs::write(path("again.csv"), first.succeed(&["lease", "export", "--format", "csv"])?)?;
        import(second, "again.csv")?;

        let mut client = Client::new(1);
        client.client_id = Some(b"ib0".to_vec());
        let address = client.obtain(&clusters[0].relay(1, 0)?)?.yiaddr;
        ensure!(address.octets() == [10, 16, 1, 4], "{server}: the client got {address}");

        fs::write(path("nobody.jsonl"), r#"{"ip":"10.16.1.7"}"#)?;
        let refusal = first.succeed(&["lease", "import", &path("nobody.jsonl")]).err();
        let refusal = refusal.map(|error| error.to_string()).unwrap_or_default();
        ensure!(refusal.contains("needs a value for `mac` or `client_id`"), "{refusal}");
    }
    Ok(())
}

#[test]
fn an_unknown_vpn_in_the_last_line_imports_no_lease() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let rows =
        (0..600).map(|n| format!("10.16.{}.{},02{n:010x},never,\n", 1 + n / 200, 1 + n % 200));
    let rows = String::from_iter(rows);
    let file = format!("ip,mac,expires,vpn\n{rows}10.16.9.9,060000000001,never,name:teal\n");
    let output = member.command_with_input(&["lease", "import", "/dev/stdin"], &file)?;
    crate::formation::refused(&output, &["line 602: vpn: there is no vpn"])?;
    ensure!(member.leases()?.leases.is_empty(), "leases were imported");
    Ok(())
}
