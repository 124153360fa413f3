//! Commands, calls and files that were written for 9961a72, against real members.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream, UdpSocket};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use tests::client::Client;
use tests::cluster::{Cluster, NETWORK};
use tests::member::MemberProcess;
use tests::packet::option;
use tests::requestor::{Key, query};
use tests::wait::{self, TIMEOUT};

/// Calls a member with exactly these headers. With a text it is a PUT.
pub(crate) fn call(
    member: &MemberProcess,
    path: &str,
    headers: &[(&str, &str)],
    toml: Option<&str>,
) -> Result<(u16, Value)> {
    let mut request = ureq::http::Request::builder().uri(member.admin_url() + path);
    if toml.is_some() {
        request = request.method("PUT").header("content-type", "text/toml");
    }
    let request = headers.iter().fold(request, |request, (name, it)| request.header(*name, *it));
    let agent: ureq::Agent =
        ureq::Agent::config_builder().http_status_as_error(false).build().into();
    let mut reply = agent.run(request.body(toml.unwrap_or_default())?)?;
    Ok((reply.status().as_u16(), serde_json::from_str(&reply.body_mut().read_to_string()?)?))
}

pub(crate) fn get(member: &MemberProcess, path: &str) -> Result<Value> {
    let (status, body) = member.get(path)?;
    ensure!(status == 200, "{path}: {status} {body}");
    Ok(serde_json::from_str(&body)?)
}

fn with_lease_time(time: &str) -> String {
    NETWORK.replace("\"2h\"", &format!("\"{time}\""))
}

#[test]
fn lists_have_their_old_keys_unless_the_caller_declines() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let (member, relay) = (&cluster.members[0], cluster.relay(1, 0)?);
    let relay_agent = Some(b"\x01\x04eth7\x02\x02\x00\xff".to_vec());
    let address = Client { relay_agent, ..Client::new(1) }.obtain(&relay)?.yiaddr;
    Client::new(2).obtain(&relay)?;

    let page = get(member, &format!("/v1/leases?ip={address}"))?;
    let mut lease = page["items"][0].clone();
    assert_eq!([&lease["circuit_id"], &lease["remote_id"]], ["eth7", "0x00ff"]);
    (lease["circuit_id"], lease["remote_id"]) = (json!("65746837"), json!("00ff"));
    assert_eq!(page["leases"], json!([lease]));

    let first = get(member, "/v1/leases?limit=1")?;
    let after = first["next"].as_str().context("a second page")?;
    let second = get(member, &format!("/v1/leases?limit=1&after={after}"))?;
    ensure!(second["leases"][0]["ip"].as_str().is_some_and(|ip| first["leases"][0]["ip"] != ip));
    let none = json!({"items": [], "conflicts": [], "next": null, "total": 0});
    assert_eq!(get(member, "/v1/conflicts")?, none);

    let token = member.authorization()?;
    let headers = [("authorization", &token[..]), ("prefer", "wait=5, return=minimal")];
    let (_, minimal) = call(member, "/v1/leases", &headers, None)?;
    ensure!(minimal["items"][1].is_object() && minimal.get("leases").is_none(), "{minimal}");
    let (status, problem) = call(member, "/v1/leases?ip=ten", &headers[..1], None)?;
    ensure!(status == 400 && problem.get("leases").is_none(), "{problem}");
    Ok(())
}

#[test]
fn commands_decline_the_old_keys() -> Result<()> {
    let listener = TcpListener::bind("127.0.0.1:0")?;
    let admin = format!("http://{}", listener.local_addr()?);
    let member = std::thread::spawn(move || -> Result<Vec<String>> {
        let (mut caller, _) = listener.accept()?;
        let lines = BufReader::new(&caller).lines().map_while(Result::ok);
        let headers = lines.take_while(|line| !line.is_empty()).collect();
        let page = r#"{"items":[],"next":null}"#;
        write!(caller, "HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n{page}", page.len())?;
        Ok(headers)
    });
    let mut command = std::process::Command::new(tests::member::binary()?);
    // The listener answers one request, so the command must ask for one family.
    let output = command.args(["lease", "list", "--family", "ipv4", "--admin", &admin]).output()?;
    ensure!(output.status.success(), "{output:?}");
    let headers = member.join().expect("the thread does not panic")?;
    ensure!(headers.iter().any(|line| line == "prefer: return=minimal"), "{headers:?}");
    Ok(())
}

#[test]
fn names_are_listed_by_the_old_command_and_route() -> Result<()> {
    let silent_dns = UdpSocket::bind("127.0.0.1:0")?;
    let network = format!(
        "{NETWORK}[clients]\nname_suffix = \"example.net\"\ndns = {{ generated = \"host-\" }}\n\
         [[dns.zone]]\nname = \"example.net\"\nservers = [\"{}\"]\n",
        silent_dns.local_addr()?
    );
    let cluster = Cluster::start_with(1, false, &network)?;
    let member = &cluster.members[0];
    let address = Client::new(1).obtain(&cluster.relay(1, 0)?)?.yiaddr.to_string();
    let name = format!("host-{}.example.net", address.replace('.', "-"));

    let page = get(member, "/v1/names?waiting=true&limit=5")?;
    assert_eq!([&page["total"], &page["waiting"]], [1, 1]);
    assert_eq!([&page["names"][0]["ip"], &page["names"][0]["name"]], [&address[..], &name]);
    assert_eq!(call(member, "/v1/names", &[], None)?.0, 401);
    let listed = member.succeed(&["names", "list", "--waiting", "--output", "json"])?;
    assert_eq!(serde_json::from_str::<Value>(&listed)?, page["names"]);
    let table = member.succeed(&["names", "list", "--output", "csv"])?;
    let start = format!("ip,vpn,name,records,removing,waiting,result,retry\n{address},,{name},");
    ensure!(table.starts_with(&start), "{table}");
    assert_eq!(member.command(&["names"])?.status.code(), Some(2));
    Ok(())
}

#[test]
fn a_member_with_an_old_file_joins_with_the_token_as_argument() -> Result<()> {
    let mut cluster = Cluster::unformed(2, false)?;
    for member in &mut cluster.members {
        let text = fs::read_to_string(member.config_path())?;
        fs::write(member.config_path(), text.replace("[peer]\n", "[peer]\ninsecure = true\n"))?;
        member.start()?;
    }
    cluster.members[0].succeed(&["cluster", "init"])?;
    let (peer, token) = (cluster.members[0].addresses.peer.to_string(), cluster.join_token()?);
    let join = |token| ["cluster", "join", "--peer", &peer, "--token", token];
    assert_eq!(cluster.members[1].command(&join("wrong"))?.status.code(), Some(1));
    let said = cluster.members[1].succeed(&join(&token))?;
    ensure!(said.starts_with("member 2 has joined cluster "), "{said}");
    assert_eq!(tests::cluster::seen(&cluster.members[0], 2)?["name"], "m2");
    Ok(())
}

#[test]
fn replaces_names_the_revision_by_its_number() -> Result<()> {
    let cluster = Cluster::start(1, false)?;
    let member = &cluster.members[0];
    let token = member.authorization()?;
    let put = |query: &str, time: &str| {
        let (path, text) = (format!("/v1/config{query}"), with_lease_time(time));
        call(member, &path, &[("authorization", &token)], Some(&text))
    };
    let (status, outcome) = put("?replaces=1", "3h")?;
    assert_eq!((status, &outcome["revision"], &outcome["applied"]), (200, &json!(2), &json!(true)));
    let (status, problem) = put("?replaces=1", "4h")?;
    assert_eq!((status, &problem["type"]), (409, &json!("urn:leasehold:problem:refused")));
    let (status, outcome) = put("?dry_run=true&replaces=1", "4h")?;
    assert_eq!((status, &outcome["applied"]), (200, &json!(false)));
    for (query, time, expected) in [
        ("?replaces=two", "4h", 400),
        ("?replaces=2&replaces=2", "4h", 400),
        ("?replaces=2", "soon", 422),
        ("", "4h", 428),
    ] {
        assert_eq!(put(query, time)?.0, expected, "{query}");
    }
    let text = with_lease_time("4h");
    assert_eq!(call(member, "/v1/config?replaces=2", &[], Some(&text))?.0, 401);
    assert_eq!(get(member, "/v1/config")?["source"], with_lease_time("3h"));
    Ok(())
}

#[test]
fn a_script_applies_its_file_again_until_somebody_else_makes_a_change() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    cluster.members[0].start()?;
    cluster.form()?;
    cluster.wait_ready()?;
    let apply = |name: &str, time: &str, flags: &[&str]| -> Result<bool> {
        let path = cluster.folder().join(name).display().to_string();
        fs::write(&path, with_lease_time(time))?;
        let output = cluster.members[0].command(&[&["config", "apply", &path], flags].concat())?;
        let active = get(&cluster.members[0], "/v1/config")?;
        let is_active = active["source"] == with_lease_time(time);
        ensure!(output.status.success() == is_active, "{output:?}");
        Ok(is_active)
    };
    ensure!(apply("own.toml", "1h", &[])? && apply("own.toml", "2h", &[])?);
    ensure!(!apply("other.toml", "3h", &[])?, "another file overwrites the change");
    ensure!(apply("other.toml", "3h", &["--replaces", "any"])?);
    ensure!(!apply("own.toml", "4h", &["--yes"])?, "the script overwrites the other's change");
    ensure!(apply("own.toml", "4h", &["--replaces", "any"])? && apply("own.toml", "5h", &[])?);
    Ok(())
}

#[test]
fn told_options_limit_the_answers_to_leasequeries() -> Result<()> {
    let cluster = Cluster::start_with(1, false, &format!("{NETWORK}told_options = [\"routers\"]"))?;
    let relay = cluster.relay(1, 0)?;
    let address = Client::new(1).obtain(&relay)?.yiaddr;
    let wanted = [option::ROUTERS, option::DOMAIN_NAME_SERVERS];
    let question = query(&Key::Ip(address)).without(option::PARAMETERS);
    let answer = relay.exchange(&question.with(option::PARAMETERS, wanted), TIMEOUT)?;
    assert_eq!(wanted.map(|code| answer.option(code).is_some()), [true, false]);
    Ok(())
}

#[test]
fn a_token_file_with_secrets_serves_the_member_and_commands() -> Result<()> {
    const READER: &str = "the-secret-of-prometheus";
    let mut cluster = Cluster::unformed(1, false)?;
    let file = cluster.folder().join("tokens.toml").display().to_string();
    let tokens = |admin: &str| {
        format!(
            "[[token]]\nname = \"operations\"\nrole = \"admin\"\nsecret = \"{admin}\"\n\
             [[token]]\nname = \"prometheus\"\nrole = \"read\"\nsecret = \"{READER}\"\n"
        )
    };
    let member = &mut cluster.members[0];
    let text = fs::read_to_string(member.config_path())?;
    let admin = format!("[admin]\ntoken_file = \"{file}\"\n");
    fs::write(member.config_path(), text.replace("[admin]\n", &admin))?;
    fs::write(&file, tokens("the-secret-of-operations"))?;
    member.start()?;

    member.succeed(&["cluster", "init", "--token-file", &file])?;
    ensure!(member.log().contains("caller=\"operations at "), "{}", member.last_words());
    let reader = format!("Bearer {READER}");
    let reader = [("authorization", &reader[..])];
    assert_eq!(call(member, "/v1/cluster", &reader, None)?.0, 200);
    assert_eq!(call(member, "/v1/config", &reader, Some(NETWORK))?.0, 403);

    member.stop()?;
    fs::write(&file, tokens("short"))?;
    let refusal = member.start().err().context("a short secret is accepted")?.to_string();
    ensure!(refusal.contains("`operations` has fewer than 16 characters"), "{refusal}");
    Ok(())
}

#[test]
fn a_token_file_keeps_its_secrets_when_tokens_are_made_adopted_and_removed() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let file = cluster.folder().join("tokens.toml").display().to_string();
    let token = |name| {
        format!("[[token]]\nname = \"{name}\"\nrole = \"admin\"\nsecret = \"{name:-<20}\"\n")
    };
    fs::write(&file, token("anna") + &token("ben"))?;
    let member = &mut cluster.members[0];
    let text = fs::read_to_string(member.config_path())?;
    let admin = format!("[admin]\ntoken_file = \"{file}\"\n");
    fs::write(member.config_path(), text.replace("[admin]\n", &admin))?;
    member.start()?;
    let script = |words: &[&str]| member.succeed(&[words, &["--token-file", &file]].concat());
    let leaves_the_file = |name: &str| {
        let has_left = || fs::read_to_string(&file).is_ok_and(|text| !text.contains(name));
        wait::until("tidy file", TIMEOUT, || has_left().then_some(()))
    };

    // Without a cluster, the new token goes into the file.
    let made = script(&["token", "new", "prometheus", "--role", "read"])?;
    ensure!(fs::read_to_string(&file)?.contains("prometheus"));
    script(&["cluster", "init"])?;
    wait::success(|| script(&["token", "adopt"]).map(drop))?;
    leaves_the_file("prometheus")?;
    ensure!(member.accepts(made.trim())?);
    script(&["token", "remove", "ben"])?;
    leaves_the_file("ben")?;
    assert_eq!(fs::read_to_string(&file)?, token("anna"));
    script(&["token", "list"]).map(drop)
}

#[test]
fn commands_work_as_soon_as_the_admin_port_accepts() -> Result<()> {
    let mut cluster = Cluster::unformed(1, false)?;
    let member = &mut cluster.members[0];
    member.start_with(&member.config_path())?;
    // Without pauses: the files would follow the port within milliseconds.
    let started = Instant::now();
    while TcpStream::connect(member.addresses.admin).is_err() {
        ensure!(started.elapsed() < wait::TIMEOUT, "{}", member.last_words());
    }
    member.authorization().context("the port accepts before there is a token")?;
    member.succeed(&["cluster", "init"]).map(drop)
}

#[test]
fn help_and_completions_show_no_old_name() -> Result<()> {
    for words in [&["--help"][..], &["cluster", "join", "--help"], &["completions", "bash"]] {
        let output = std::process::Command::new(tests::member::binary()?).args(words).output()?;
        let text = String::from_utf8(output.stdout)?;
        ensure!(text.contains("--help"), "{words:?}: {text}");
        for old in ["\n  names", "leasehold,names", "--waiting", "--token "] {
            ensure!(!text.contains(old), "{words:?} shows {old}");
        }
    }
    Ok(())
}
