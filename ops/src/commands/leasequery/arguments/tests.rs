use super::*;
use crate::commands::{Cli, Command};
use clap::Parser;
use server_requestor::{QueryKey6, Unaskable};

fn parse(line: &str) -> Result<Arguments, clap::error::ErrorKind> {
    let words = ["leasehold", "leasequery"].into_iter().chain(line.split(' '));
    match Cli::try_parse_from(words).map_err(|error| error.kind())?.command {
        Command::Leasequery(arguments) => Ok(*arguments),
        other => panic!("{other:?}"),
    }
}

fn planned(line: &str) -> Result<Plan, String> {
    let arguments = parse(line).unwrap_or_else(|kind| panic!("{line}: {kind:?}"));
    plan(&arguments).map_err(|error| error.to_string())
}

#[test]
fn transport_and_key_follow_from_the_arguments() {
    let check = |line: &str, mode: QueryMode, key: QueryKey| {
        let plan = planned(&format!("--server 192.0.2.1 {line}")).expect(line);
        assert_eq!((plan.mode, &plan.queries[0].key), (mode, &key), "{line}");
        assert_eq!(plan.queries[0].check(plan.mode, &plan.format), Ok(()), "{line}");
    };
    let mac = || Hardware { htype: 1, octets: vec![2, 0, 0, 0, 0, 7] };
    let client = |hardware| QueryKey::ClientIdentifier { identifier: vec![1, 0xab], hardware };
    check("--ip 10.0.0.1", QueryMode::Udp, QueryKey::Address([10, 0, 0, 1].into()));
    check("--mac 02:00:00:00:00:07", QueryMode::Udp, QueryKey::Hardware(mac()));
    check("--mac 02:00:00:00:00:07 --tcp", QueryMode::Bulk, QueryKey::Hardware(mac()));
    check("--client-id 01ab", QueryMode::Udp, client(None));
    let both = "--client-id 01ab --mac 02:00:00:00:00:07 --dialect draft";
    check(both, QueryMode::Udp, client(Some(mac())));
    check("--remote-id modem-1", QueryMode::Udp, QueryKey::RemoteId(b"modem-1".to_vec()));
    check("--remote-id 0x00ff --tcp", QueryMode::Bulk, QueryKey::RemoteId(vec![0, 0xff]));
    check("--relay-id 0x0102", QueryMode::Bulk, QueryKey::RelayId(vec![1, 2]));
    check("--relay-id r --dialect draft", QueryMode::Bulk, QueryKey::RelayId(b"r".to_vec()));
    check("--all", QueryMode::Bulk, QueryKey::Everything);
    check("--active", QueryMode::Active, QueryKey::Everything);
    check("--follow", QueryMode::Active, QueryKey::Everything);
    check("--active --all", QueryMode::Active, QueryKey::Everything);
}

#[test]
fn everything_else_finds_its_place_in_the_plan() {
    let plan = planned(
        "--server 192.0.2.1 --server 192.0.2.2:1067 --all --start-time 1000 --end-time \
         1970-01-01T00:33:20Z --vpn red --request 15,tftp-server-name --timeout 2m --attempts 7 \
         --numbers lease-data=240,flag-reservation=0x2000 --show-all",
    );
    let plan = plan.expect("all of it is good");
    let servers: Vec<String> = plan.servers.iter().map(|server| server.to_string()).collect();
    assert_eq!(servers, ["192.0.2.1:67", "192.0.2.2:1067"]);
    let query = &plan.queries[0];
    assert_eq!((query.start_time, query.end_time), (Some(1000), Some(2000)));
    assert_eq!(query.vpn, QueryVpn::Name(b"red".to_vec()));
    let of = |vpn: &str| {
        let plan = planned(&format!("--server 192.0.2.1 --all --vpn {vpn}")).expect("good");
        plan.queries[0].vpn.clone()
    };
    assert_eq!(
        (of("all"), of("0x00000500000001")),
        (QueryVpn::All, QueryVpn::Id([0, 0, 5, 0, 0, 0, 1]))
    );
    assert_eq!(query.more_options, [OptionCode(15), OptionCode(66)]);
    assert_eq!((plan.deadline, plan.tcp.attempts), (Some(Duration::from_secs(120)), 7));
    let numbers = plan.format.numbers;
    assert_eq!((numbers.lease_data, numbers.flag_reservation), (240, 0x2000));
    assert!(plan.keep_losers && !plan.everything_first);
    let plan = planned(
        "--server 192.0.2.1 --ip 10.0.0.1 --giaddr 192.0.2.9 --source-port 0 --timeout 5s \
         --dialect draft --reservations",
    );
    let plan = plan.expect("all of it is good");
    assert_eq!((plan.udp.giaddr, plan.udp.port), (Some([192, 0, 2, 9].into()), Some(0)));
    assert_eq!(plan.udp.deadline, Duration::from_secs(5));
    assert!(plan.queries[0].reservations);
    assert!(planned("--server 192.0.2.1 --active --all").expect("good").everything_first);
}

#[test]
fn wrong_usage_is_refused_with_what_to_do() {
    use clap::error::ErrorKind::*;
    let check = |line: &str, expected| assert_eq!(parse(line).map(|_| ()), Err(expected), "{line}");
    check("--ip 10.0.0.1", MissingRequiredArgument);
    check("--server 192.0.2.1", MissingRequiredArgument);
    check("--server here --all", ValueValidation);
    check("--server 192.0.2.1 --ip 10.0.0.1 --udp --tcp", ArgumentConflict);
    check("--server 192.0.2.1 --all --start-time soon", ValueValidation);
    check("--server 192.0.2.1 --all --numbers lease-data=13", ValueValidation);
    check("--server 192.0.2.1 --all --numbers lease=9", ValueValidation);
    check("--server 192.0.2.1 --all --tls", MissingRequiredArgument);
    check("--server 192.0.2.1 --all --tls --ca a --certificate b", MissingRequiredArgument);
    check("--server 192.0.2.1 --all --request nothing", ValueValidation);
    check("--server 192.0.2.1 --all --vpn 0x0102", ValueValidation);
    check("--server 192.0.2.1 --all --dialect french", InvalidValue);
    check("--server 192.0.2.1 --ip 10.0.0.1 --secret-id 1", MissingRequiredArgument);
    let check = |line: &str, expected: &str| {
        let found = planned(&format!("--server 192.0.2.1 {line}")).expect_err(line);
        assert_eq!(found, expected, "{line}");
    };
    let one = "specify exactly one of --ip, --mac, --client-id, --remote-id, --relay-id or --all";
    check("--ip 10.0.0.1 --all", one);
    check("--ip 10.0.0.1 --mac 02:00:00:00:00:07", one);
    check(
        "--mac 2",
        "--mac: `2` is not a hardware address; use a value such as \"00:16:3e:00:00:07\"",
    );
    check("--active --udp", "--active requires TCP; omit --udp");
    check(
        "--all --tls --ca /nowhere/ca",
        "--ca: cannot use /nowhere/ca: No such file or directory (os error 2)",
    );
}

#[test]
fn what_the_documents_do_not_have_is_refused_before_anything_is_sent() {
    let check = |line: &str, expected: Unaskable| {
        let plan = planned(&format!("--server 192.0.2.1 {line}")).expect(line);
        assert_eq!(plan.queries[0].check(plan.mode, &plan.format), Err(expected), "{line}");
    };
    check("--ip 10.0.0.1 --tcp", Unaskable::AddressInBulk);
    check("--relay-id 1 --udp", Unaskable::OverUdp);
    check("--all --dialect draft", Unaskable::EverythingInDraft);
    check("--ip 10.0.0.1 --active", Unaskable::KeyOfActive);
    check("--active --end-time 1h", Unaskable::EndOfActive);
    check("--ip 10.0.0.1 --start-time 1h", Unaskable::Qualified);
    check("--ip 10.0.0.1 --vpn all", Unaskable::AllVpnsOverUdp);
    check("--ip 10.0.0.1 --vpn red --tcp --dialect draft", Unaskable::VpnInDraft);
    check("--mac 02:00:00:00:00:07 --client-id 01", Unaskable::TwoKeys);
}

#[test]
fn secrets_come_from_files() {
    let directory = tempfile::tempdir().expect("a temporary directory");
    let file = directory.path().join("secret");
    std::fs::write(&file, "hush\n").expect("writable");
    let ask = "--server 192.0.2.1 --ip 10.0.0.1";
    let token = planned(&format!("{ask} --secret-file {}", file.display())).expect("good");
    assert!(format!("{:?}", token.udp.authenticator).contains("Token"));
    let delayed = format!("{ask} --secret-id 9 --secret-file {}", file.display());
    let delayed = planned(&delayed).expect("good");
    assert!(format!("{:?}", delayed.udp.authenticator).contains("Delayed(9)"));
    std::fs::write(&file, "\n").expect("writable");
    let empty = planned(&format!("{ask} --secret-file {}", file.display())).expect_err("empty");
    assert_eq!(empty, format!("--secret-file: {}: must not be empty", file.display()));
}

#[test]
fn moments_are_read_in_three_forms_and_written_in_one() {
    let now = UnixSeconds::from_unix(1_000_000_000);
    let check = |text: &str, expected: Option<&str>| {
        let found = time_before(text, now).ok().map(|unix_seconds| unix_seconds.to_string());
        assert_eq!(found.as_deref(), expected, "{text}");
    };
    check("1000000000", Some("2001-09-09T01:46:40Z"));
    check("2001-09-09T03:46:40+02:00", Some("2001-09-09T01:46:40Z"));
    check("1h", Some("2001-09-09T00:46:40Z"));
    check("0s", Some("2001-09-09T01:46:40Z"));
    check("yesterday", None);
    check("", None);
    check("5000000000", None);
}

fn planned6(line: &str) -> Result<server_requestor::Plan6, String> {
    let arguments = parse(&format!("--server 2001:db8::1 {line}")).expect(line);
    plan6(&arguments).map_err(|error| error.to_string())
}

#[test]
fn ipv6_servers_get_dhcpv6_queries() {
    let check = |line: &str, mode: QueryMode, key: QueryKey6, link: &str| {
        let plan = planned6(line).expect(line);
        let query = &plan.queries[0];
        assert_eq!(
            (plan.mode, &query.key, &query.link.to_string()[..]),
            (mode, &key, link),
            "{line}"
        );
        assert_eq!((plan.format.check(query, mode), plan.servers[0].port()), (Ok(()), 547));
    };
    check("--ip ::1", QueryMode::Udp, QueryKey6::Address(Ipv6Addr::LOCALHOST), "::");
    let first = QueryKey6::Address(Ipv6Addr::new(0xfd00, 0, 0, 0, 0, 0, 0, 0));
    check("--ip fd00::/56", QueryMode::Udp, first, "::");
    check("--duid 00:09:07 --link 1::", QueryMode::Udp, QueryKey6::Duid(vec![0, 9, 7]), "1::");
    let modem = QueryKey6::RemoteId { enterprise: 9, id: b"cm".to_vec() };
    check("--remote-id cm --enterprise 9", QueryMode::Bulk, modem, "::");
    check(
        "--relay-id 0x000907 --active --all",
        QueryMode::Active,
        QueryKey6::RelayId(vec![0, 9, 7]),
        "::",
    );
    check("--link 1::", QueryMode::Bulk, QueryKey6::Link, "1::");
    check("--all --request dns-servers,300", QueryMode::Bulk, QueryKey6::Link, "::");
}

#[test]
fn arguments_of_the_other_family_are_refused_by_name() {
    for (line, expected) in [
        ("--mac 02:00:00:00:00:07", "--mac requires DHCPv4"),
        ("--ip 10.0.0.1", "--ip with an IPv4 address requires"),
        ("--all --dialect draft", "--dialect draft requires"),
        ("--all --server 192.0.2.1", "--server: IPv4 and IPv6"),
        ("--all --request routers", "--request: `routers` is not a DHCPv6 option"),
        ("--all --ip ::1", "specify only one of"),
    ] {
        let error = planned6(line).expect_err(line);
        assert!(error.starts_with(expected), "{line}: {error}");
    }
    let error = planned("--server 192.0.2.1 --duid 000907").expect_err("it is for DHCPv6");
    assert_eq!(error, "--duid requires DHCPv6; use an IPv6 address in --server");
}
