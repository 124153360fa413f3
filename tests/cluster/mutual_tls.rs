//! Members that use mutual TLS among each other. Everything works as without TLS. A member without
//! a certificate of the cluster's authority cannot join, and its operator is told the reason.

use std::fs;

use anyhow::{Context, Result, ensure};
use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::member::MemberProcess;
use tests::packet::kind;
use tests::wait;

use crate::advice::{has_no_problem, problem};
use crate::formation::refused;
use crate::rejoin::{done, rejoin, replace_second};

/// A certificate authority.
struct Authority {
    certificate: String,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn new(name: &str) -> Result<Self> {
        let key = KeyPair::generate()?;
        let mut parameters = CertificateParams::new(Vec::new())?;
        parameters.distinguished_name.push(DnType::CommonName, name);
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let certificate = parameters.self_signed(&key)?.pem();
        Ok(Authority { certificate, issuer: Issuer::new(parameters, key) })
    }

    /// Returns a certificate and its key in PEM for the member with this id.
    fn issue(&self, id: u64) -> Result<(String, String)> {
        self.issue_until(id, 4096)
    }

    fn issue_until(&self, id: u64, year: i32) -> Result<(String, String)> {
        let key = KeyPair::generate()?;
        let names = vec![format!("member-{id}"), "leasehold-peer".to_owned()];
        let mut parameters = CertificateParams::new(names)?;
        parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
        Ok((parameters.signed_by(&key, &self.issuer)?.pem(), key.serialize_pem()))
    }
}

/// Writes the section `[peer.tls]` of a member with its files: its own certificate, and the
/// authority that it trusts.
fn equip(member: &MemberProcess, shown: &(String, String), trusted: &Authority) -> Result<()> {
    let folder = member.config_path().with_file_name("tls");
    fs::create_dir_all(&folder)?;
    fs::write(folder.join("certificate.pem"), &shown.0)?;
    fs::write(folder.join("key.pem"), &shown.1)?;
    fs::write(folder.join("ca.pem"), &trusted.certificate)?;
    member.extend_config(
        "[peer.tls]\ncertificate = \"tls/certificate.pem\"\nkey = \"tls/key.pem\"\n\
         ca = \"tls/ca.pem\"\n",
    )
}

#[test]
fn a_cluster_over_mutual_tls_serves_and_outlives_its_leader() -> Result<()> {
    let authority = Authority::new("the cluster")?;
    let mut cluster = Cluster::unformed(2, true)?;
    for member in &mut cluster.members {
        equip(member, &authority.issue(member.id)?, &authority)?;
        member.start()?;
    }
    cluster.form()?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    let clients = [Client::new(1), Client::new(2)];
    let mut addresses = Vec::new();
    for (server, client) in clients.iter().enumerate() {
        addresses.push(client.obtain(&cluster.relay(1, server)?)?.yiaddr);
    }

    let leader = cluster.leader()?;
    cluster.members[leader].kill()?;
    let survivor = usize::from(leader == 0);
    let relay = cluster.relay(1, survivor)?;
    for (client, address) in clients.iter().zip(&addresses) {
        let renewed = relay.exchange(&client.request_extension(*address), wait::TIMEOUT)?;
        ensure!((renewed.kind(), renewed.yiaddr) == (kind::ACK, *address), "{renewed:?}");
    }
    addresses.push(Client::new(3).obtain(&relay)?.yiaddr);

    cluster.members[leader].start()?;
    cluster.wait_ready()?;
    cluster.wait_level()?;
    for member in &cluster.members {
        let leases = member.leases()?.leases;
        for address in &addresses {
            let listed = leases.iter().any(|lease| lease.ip == *address && lease.state == "active");
            ensure!(listed, "{} does not list {address}", member.name);
        }
    }
    Ok(())
}

#[test]
fn a_member_that_rejoins_is_told_which_certificate_it_needs() -> Result<()> {
    let authority = Authority::new("the cluster")?;
    let mut cluster = Cluster::unformed(2, false)?;
    for member in &mut cluster.members {
        equip(member, &authority.issue(member.id)?, &authority)?;
        member.start()?;
    }
    cluster.form()?;
    cluster.apply(NETWORK)?;
    cluster.wait_ready()?;
    cluster.members[1].kill()?;
    let token = replace_second(&cluster)?;
    cluster.members[1].start()?;
    refused(&rejoin(&cluster, &token, &[])?, &["`member-3`", "restart the service"])?;

    let (certificate, key) = authority.issue(3)?;
    let folder = cluster.members[1].config_path().with_file_name("tls");
    fs::write(folder.join("certificate.pem"), certificate)?;
    fs::write(folder.join("key.pem"), key)?;
    cluster.members[1].stop()?;
    cluster.members[1].start()?;
    done(&rejoin(&cluster, &token, &[])?, &["member 3 has joined"])?;
    cluster.wait_ready()
}

/// A new member with a wrong certificate, and the error that its operator must get.
struct Stranger {
    what: &'static str,
    equip: fn(&MemberProcess, &Authority) -> Result<()>,
    words: &'static [&'static str],
}

const STRANGERS: &[Stranger] = &[
    Stranger {
        what: "of another authority, trusting its own",
        equip: |member, _| {
            let another = Authority::new("somebody else")?;
            equip(member, &another.issue(2)?, &another)
        },
        words: &["certificate", "member 2"],
    },
    Stranger {
        what: "of another authority, trusting the cluster's",
        equip: |member, authority| {
            equip(member, &Authority::new("somebody else")?.issue(2)?, authority)
        },
        words: &["certificate", "member 2"],
    },
    Stranger {
        what: "of the authority, issued to another member",
        equip: |member, authority| equip(member, &authority.issue(3)?, authority),
        words: &["certificate", "member 2"],
    },
    Stranger {
        what: "without certificates of the operator",
        equip: |_, _| Ok(()),
        words: &["certificate", "member 2"],
    },
];

#[test]
fn who_has_no_certificate_of_the_cluster_is_refused_and_told_why() -> Result<()> {
    for stranger in STRANGERS {
        let authority = Authority::new("the cluster")?;
        let mut cluster = Cluster::unformed(2, false)?;
        equip(&cluster.members[0], &authority.issue(1)?, &authority)?;
        (stranger.equip)(&cluster.members[1], &authority)?;
        for member in &mut cluster.members {
            member.start()?;
        }
        cluster.members[0].succeed(&["cluster", "init"])?;
        let token = cluster.join_token()?;
        let output = cluster.members[1].join(cluster.members[0].addresses.peer, &token)?;
        refused(&output, stranger.words).with_context(|| stranger.what)?;
        let (_, body) = cluster.members[0].get("/v1/cluster")?;
        let known = serde_json::from_str::<serde_json::Value>(&body)?;
        let count = known["members"].as_array().map_or(0, Vec::len);
        ensure!(count == 1, "{}: {count} members", stranger.what);
        // The operator of the other side can see the reason, too.
        ensure!(
            cluster.members[0].log().contains("join_refused"),
            "{}: {}",
            stranger.what,
            cluster.members[0].last_words()
        );
        // The token is still valid, so a member with the right certificate can use it.
        cluster.members[1].stop()?;
        let plain = fs::read_to_string(cluster.members[1].config_path())?;
        let plain = plain.split("[peer.tls]").next().unwrap_or_default();
        fs::write(cluster.members[1].config_path(), plain)?;
        equip(&cluster.members[1], &authority.issue(2)?, &authority)?;
        cluster.members[1].start()?;
        cluster.join(&cluster.members[1], &token).with_context(|| stranger.what)?;
    }
    Ok(())
}

#[test]
fn a_new_certificate_and_a_reload_end_the_problem_of_an_expired_one() -> Result<()> {
    let authority = Authority::new("the cluster")?;
    let mut cluster = Cluster::unformed(1, false)?;
    equip(&cluster.members[0], &authority.issue_until(1, 2020)?, &authority)?;
    cluster.members[0].start()?;
    cluster.form()?;
    cluster.apply(NETWORK)?;
    let at = &cluster.members[0];
    let advice = problem(at, "certificate")?;
    let file = advice.strip_prefix("Install a new certificate in ").context(advice.clone())?;
    let file =
        file.strip_suffix(", and run `systemctl reload leasehold`.").context(advice.clone())?;
    let (certificate, key) = authority.issue(1)?;
    fs::write(file, certificate)?;
    fs::write(file.replace("certificate.pem", "key.pem"), key)?;
    at.reload()?;
    has_no_problem(at)
}
