//! An admin port that is open to other machines, as OpenSSL and curl see it.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use tests::cluster::Cluster;
use tests::member::MemberProcess;
use tests::wait;

use crate::certificates::configure;

/// Runs a shell command in a folder, and returns all that it has printed.
pub(crate) fn shell(folder: &Path, command: &str) -> Result<String> {
    let output = Command::new("sh").args(["-c", command]).current_dir(folder).output()?;
    Ok(String::from_utf8([output.stdout, output.stderr].concat())?)
}

/// Starts two servers and a witness whose admin ports listen on all addresses.
fn open_cluster() -> Result<Cluster> {
    let mut cluster = Cluster::unformed(2, true)?;
    for (at, member) in cluster.members.iter_mut().enumerate() {
        let admin = member.addresses.admin;
        let names = if at == 0 { "\nca_names = [\"dhcp.example.net\"]" } else { "" };
        configure(
            member,
            &format!("\"{admin}\""),
            &format!("\"0.0.0.0:{}\"{names}", admin.port()),
        )?;
        member.start_with(&member.config_path())?;
        let is_up = || member.succeed(&["console"]).ok();
        wait::until("member with TLS", wait::TIMEOUT, is_up).context(member.last_words())?;
    }
    cluster.form()?;
    Ok(cluster)
}

pub(crate) fn save_authority(member: &MemberProcess, folder: &Path) -> Result<()> {
    let authority = member.succeed(&["cluster", "certificates", "--authority"])?;
    Ok(fs::write(folder.join("ca.pem"), authority)?)
}

#[test]
#[ignore = "test-system: needs OpenSSL and curl"]
fn the_authority_vouches_for_no_other_website() -> Result<()> {
    let cluster = open_cluster()?;
    let folder = cluster.folder();
    for (member, which) in [(&cluster.members[1], "last"), (&cluster.members[2], "first")] {
        // A server has the key of the cluster's authority, and a witness signs with its own.
        let keys = fs::read_to_string(member.data_dir().join("peer.key"))?;
        let begin = "-----BEGIN PRIVATE KEY";
        let start = if which == "last" { keys.rfind(begin) } else { keys.find(begin) };
        fs::write(folder.join("ca.key"), &keys[start.context("no key")?..])?;
        save_authority(member, folder)?;
        let check = |name: &str, expected: &str| {
            let verdict = shell(
                folder,
                &format!(
                    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /O=x \
                     -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
                     -addext subjectAltName={name} -keyout site.key -out site.pem && \
                     openssl verify -CAfile ca.pem site.pem"
                ),
            )?;
            ensure!(verdict.contains(expected), "{name}: {verdict}");
            Ok(())
        };
        check("DNS:b.dhcp.example.net,DNS:localhost,IP:10.1.2.3", "site.pem: OK")?;
        for name in ["DNS:www.example.net", "DNS:example.com", "IP:203.0.113.9", "IP:2001:db8::9"] {
            check(name, "permitted subtree violation")?;
        }
        check("DNS:www.localhost", "excluded subtree violation")?;
    }
    Ok(())
}

#[test]
#[ignore = "test-system: needs OpenSSL and curl"]
fn an_added_name_needs_the_new_authority_and_old_names_do_not() -> Result<()> {
    const NAME: &str = "later.example.org";
    let cluster = open_cluster()?;
    let folder = cluster.folder();
    let answers = |member: &MemberProcess, name: &str, authority: &str| {
        let port = member.addresses.admin.port();
        let curl = format!(
            "curl --silent --max-time 30 --noproxy '*' --cacert {authority} --output /dev/null \
             --resolve {name}:{port}:127.0.0.1 --write-out '%{{http_code}}' https://{name}:{port}/livez"
        );
        shell(folder, &curl).is_ok_and(|status| status == "200")
    };
    let others = [(&cluster.members[1], "server.pem"), (&cluster.members[2], "witness.pem")];
    for (member, old) in others {
        save_authority(member, folder)?;
        fs::rename(folder.join("ca.pem"), folder.join(old))?;
    }
    let add = |name| cluster.members[0].succeed(&["cluster", "certificates", "--add-name", name]);
    ensure!(add("0.0.0.0/0").is_err() && add(NAME)?.contains(NAME));
    ensure!(add(NAME)?.starts_with("unchanged"));
    for (member, old) in others {
        wait::until("the added name", wait::TIMEOUT, || {
            save_authority(member, folder).ok().filter(|()| answers(member, NAME, "ca.pem"))
        })?;
        ensure!(answers(member, "localhost", old) && answers(member, "localhost", "ca.pem"));
        ensure!(!answers(member, NAME, old));
    }
    Ok(())
}

#[test]
#[ignore = "test-system: needs OpenSSL and curl"]
fn an_open_port_has_a_link_for_other_machines_and_redirects_plain_http() -> Result<()> {
    let cluster = open_cluster()?;
    let curl = |arguments: String| {
        let options = "--silent --show-error --max-time 30 --noproxy '*' --cacert ca.pem";
        shell(cluster.folder(), &format!("curl {options} {arguments}"))
    };
    for member in &cluster.members {
        save_authority(member, cluster.folder())?;
        let link = member.succeed(&["console"])?;
        let (secure, _) = link.split_once("/#link?secret=").context("no link")?;
        let advertised = format!("https://{}:", member.addresses.peer.ip());
        ensure!(secure.starts_with(&advertised), "{link}");
        let plain = secure.replace("https", "http");
        let page = curl(format!("--location --write-out '%{{url_effective}}' '{plain}/?a=b'"))?;
        ensure!(page.contains("<title>") && page.ends_with(&format!("{secure}/?a=b")), "{page}");

        let token = format!("--header @{}", member.data_dir().join("authorization").display());
        let body = r#"--json '{"name":"in-the-clear","role":"read"}'"#;
        let refusal = curl(format!("--location {token} {body} {plain}/v1/tokens"))?;
        ensure!(refusal.contains(&format!("this port uses TLS; connect to {secure}")), "{refusal}");
        let tokens = curl(format!("{token} {secure}/v1/tokens"))?;
        ensure!(tokens.contains("\"items\"") && !tokens.contains("in-the-clear"), "{tokens}");
    }
    Ok(())
}
