//! Certificates that members make themselves, and a cluster in which all members get other
//! addresses at the same time.

use std::fs;

use anyhow::{Context, Result, ensure};
use tests::cluster::Cluster;
use tests::member::{MemberProcess, Role, free_tcp_port};
use tests::wait;
use ureq::tls::{Certificate, RootCerts, TlsConfig};

use crate::formation::refused;

/// Replaces a text in `member.toml`, for the next start.
pub(crate) fn configure(member: &MemberProcess, from: &str, to: &str) -> Result<()> {
    let text = fs::read_to_string(member.config_path())?;
    ensure!(text.contains(from), "{from:?} is not in {text}");
    fs::write(member.config_path(), text.replace(from, to)).context("cannot write member.toml")
}

fn https_url(member: &MemberProcess) -> String {
    format!("https://{}", member.addresses.admin)
}

/// Calls the admin port like a program that trusts only this authority.
fn call(member: &MemberProcess, authority: &str) -> Result<String> {
    let roots = RootCerts::from(vec![Certificate::from_pem(authority.as_bytes())?]);
    let tls = TlsConfig::builder().root_certs(roots).build();
    let agent: ureq::Agent = ureq::Agent::config_builder()
        .timeout_global(Some(wait::TIMEOUT))
        .tls_config(tls)
        .build()
        .into();
    let request = agent.get(format!("{}/v1/cluster", https_url(member)));
    let mut answer = request.header("authorization", member.authorization()?).call()?;
    Ok(answer.body_mut().read_to_string()?)
}

#[test]
fn the_admin_port_has_a_certificate_that_nobody_made() -> Result<()> {
    // This fails if another test has installed a provider already. It is the same one.
    let _ = rustls::crypto::aws_lc_rs::default_provider().install_default();
    let mut cluster = Cluster::unformed(2, true)?;
    for member in &mut cluster.members {
        // Only the kernel treats this address as loopback. The member requires TLS there.
        let (ip, port) = (member.addresses.admin.ip(), member.addresses.admin.port());
        configure(member, &format!("\"{ip}:{port}\""), &format!("\"[::ffff:{ip}]:{port}\""))?;
        member.start_with(&member.config_path())?;
    }
    let status = ["cluster", "status"];
    for member in &cluster.members {
        let is_up = || member.command(&status).ok().filter(|output| output.status.success());
        let up = wait::until("member with TLS", wait::TIMEOUT, is_up);
        up.with_context(|| member.last_words())?;
    }
    cluster.form()?;
    let (servers, witnesses) = cluster.members.split_at(2);
    let ask = ["cluster", "certificates", "--authority"];
    let authority = servers[0].succeed(&ask)?;
    ensure!(servers[1].succeed(&ask)? == authority, "the servers name different authorities");
    for server in servers {
        let answer = call(server, &authority)?;
        ensure!(answer.contains("\"certificates\""), "{answer}");
    }
    // A witness could give itself the name of a server. So its certificate is signed by another
    // authority, which callers of the servers do not trust.
    let witness = &witnesses[0];
    ensure!(witness.role == Role::Witness && call(witness, &authority).is_err());
    call(witness, &witness.succeed(&ask)?)?;

    // A command on the machine of one member can call the other member without naming an authority.
    let token = servers[1].data_dir().join("authorization").display().to_string();
    let admin = https_url(&servers[1]);
    let elsewhere = ["cluster", "certificates", "--output", "json", "--admin", &admin];
    let listed = servers[0].succeed(&[&elsewhere[..], &["--token-file", &token]].concat())?;
    let listed: Vec<serde_json::Value> = serde_json::from_str(&listed)?;
    let ports: Vec<_> = listed.iter().map(|row| (&row["member"], &row["port"])).collect();
    let expected = [(1, "peer"), (2, "peer"), (3, "peer"), (2, "admin")];
    ensure!(
        ports
            .iter()
            .map(|(id, port)| (id.as_u64(), port.as_str()))
            .eq(expected.iter().map(|(id, port)| (Some(*id), Some(*port))))
    );
    ensure!(listed.iter().all(|row| row["issuer"] == "leasehold cluster authority"), "{listed:?}");
    ensure!(listed[3]["end"].is_number() && listed[0]["key"].is_string(), "{listed:?}");
    Ok(())
}

#[test]
fn members_that_all_moved_find_each_other_again() -> Result<()> {
    let mut cluster = Cluster::start(2, false)?;
    for member in &mut cluster.members {
        member.stop()?;
    }
    for member in &mut cluster.members {
        let (old, new) = (member.addresses.peer, free_tcp_port(*member.addresses.peer.ip())?);
        configure(member, &old.to_string(), &new.to_string())?;
        member.addresses.peer = new;
        member.start()?;
    }
    let address = |member: usize| cluster.members[member].addresses.peer.to_string();
    let first = &cluster.members[0];
    let wrong = first.command(&["cluster", "address", "2", &address(0)])?;
    refused(&wrong, &["certificate"])?;
    refused(&first.command(&["cluster", "address", "7", &address(1)])?, &["no member 7"])?;
    wait::success(|| first.succeed(&["cluster", "address", "2", &address(1)]).map(drop))?;
    cluster.wait_ready()?;
    let known = |member: &MemberProcess| -> Option<Vec<String>> {
        let known: serde_json::Value =
            serde_json::from_str(&member.get("/v1/cluster").ok()?.1).ok()?;
        let members = known["members"].as_array()?.iter();
        members.map(|member| Some(member["address"].as_str()?.to_owned())).collect()
    };
    let expected = vec![address(0), address(1)];
    wait::until("recorded addresses", wait::TIMEOUT, || {
        cluster.members.iter().all(|member| known(member).as_ref() == Some(&expected)).then_some(())
    })
}

#[test]
fn local_commands_work_with_a_certificate_that_has_only_a_dns_name() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let issued = rcgen::generate_simple_self_signed(vec!["dhcp.example.net".to_owned()])?;
    let (certificate, key) = (cluster.folder().join("a.pem"), cluster.folder().join("a.key"));
    fs::write(&certificate, issued.cert.pem())?;
    fs::write(&key, issued.signing_key.serialize_pem())?;
    fs::set_permissions(&key, std::os::unix::fs::PermissionsExt::from_mode(0o600))?;
    let member = &mut cluster.members[0];
    member
        .extend_config(&format!("[admin.tls]\ncertificate = {certificate:?}\nkey = {key:?}\n"))?;
    // The second start finds the socket of a killed process.
    for _ in 0..2 {
        member.start_with(&member.config_path())?;
        let init = || member.succeed(&["cluster", "init", "--if-needed"]).ok();
        wait::until("a local command", wait::TIMEOUT, init).context(member.last_words())?;
        ensure!(member.succeed(&["cluster", "certificates"])?.contains("a.pem"));
        member.kill()?;
    }
    Ok(())
}
