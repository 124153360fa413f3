use crate::Weight::{Changed, Missing};
use crate::fixture::{NOW, Texts, check_pieces, shown, weight_at};
use crate::{Import, ImportError};
use jiff::tz::TimeZone;
use ops_tables::Times;
use proptest::prelude::*;

const OFFICE: &str = include_str!("../../samples/windows/office.xml");

fn import(files: &[&[u8]]) -> Result<Import, ImportError> {
    let names: Vec<String> = (1..=files.len()).map(|number| format!("f{number}")).collect();
    let mut texts = names.iter().zip(files).fold(Texts::new([]), |all, it| all.with(it.0, it.1));
    crate::windows(&names, &[], &mut texts, NOW, &Times::new(TimeZone::UTC))
}

fn check(files: &[&str], pieces: &[&str]) {
    let import = import(&files.iter().map(|text| text.as_bytes()).collect::<Vec<_>>());
    let network = &import.as_ref().expect("the files are valid").network;
    ops_config::network("network.toml", network).unwrap_or_else(|it| panic!("{it}\n{network}"));
    check_pieces(import, pieces);
}

#[test]
fn an_office_moves_in() {
    check(
        &[OFFICE],
        &[
            ": Büro\n[[subnet]]\nprefix = \"10.0.10.0/24\"\nnetwork = \"first floor\"",
            "lease = { default = \"8d\", max = \"8d\", min = \"8d\" }",
            "domain-name-servers = [\"192.0.2.53\", \"192.0.2.54\"]",
            "classless-static-routes = [\"172.0.0.0/8 10.0.10.254\"]",
            "match = 'option.vendor-class-identifier starts-with \"Phone\" or chaddr starts-with 0x0004f2'",
            "range = \"10.0.10.50-10.0.10.199\"\nclasses = [\"not-phones\"]",
            "range = \"10.0.10.200-10.0.10.209\"\nclasses = [\"phones\"]",
            "range = \"10.0.10.211-10.0.10.219\"\nclasses = [\"phones\"]",
            "range = \"10.0.10.220-10.0.10.250\"\nclasses = [\"not-phones\"]",
            "boot = { file = \"phone.cfg\", next_server = \"192.0.2.66\" }",
            "vendor-specific-information = { 1 = \"pbx\", 2 = \"0x012c\" }",
            "match = \"chaddr = 00:16:3e:00:00:66\"",
            "match = \"chaddr starts-with 0x0020e0\"",
            "ignore = true",
            "ping_check = \"1s\"",
            r#""address":["10.0.10.20"],"options":{"routers":["10.0.10.2"]},"note":"hall"}"#,
            r#""mac":"00:16:3e:00:00:02","client_id":null,"hostname":"desk.example.com","expires":2113804800"#,
            r#"{"ip":"10.0.10.51","vpn":null,"state":"declined","mac":null"#,
            "!{\"ip\":\"10.0.10.20\"",
            "expressions do not support `fqdn`. Recreate the policy as a [[class]].\n  f1:64: policy by name",
            "scope 10.0.30.0",
            "!10.0.30.0/24",
            "!does not recognize",
            "algorithm = \"gss-tsig\"",
            "take_over = \"unowned\"",
            "manually created names",
        ],
    );
}

#[test]
fn the_encoding_makes_no_difference() {
    let clean = shown(&import(&[OFFICE.as_bytes()]).expect("it is valid"));
    let windows = OFFICE.replace('\n', "\r\n");
    let wide: Vec<u8> =
        format!("\u{feff}{windows}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    let narrow: Vec<u8> = windows.chars().map(|c| c as u8).collect();
    for file in [wide, narrow, format!("\u{feff}{windows}").into_bytes()] {
        assert_eq!(shown(&import(&[&file]).expect("it is valid")), clean);
    }
}

#[test]
fn only_listed_clients_are_served_if_that_list_is_on() {
    check(
        &[&OFFICE.replace("<Allow>false", "<Allow>true")],
        &[
            "match = \"chaddr = 00:16:3e:00:00:67\"",
            "match = 'not member \"allow\"'\nignore = true",
        ],
    );
}

#[test]
fn tables_of_powershell_make_the_same() {
    check(
        &[
            "#TYPE Microsoft.Management.Infrastructure.CimInstance\n\
             \"ScopeId\";\"SubnetMask\";\"StartRange\";\"EndRange\";\"LeaseDuration\";\"State\"\n\
             10.0.10.0;255.255.255.0;10.0.10.10;10.0.10.99;08:00:00;Active",
            "ScopeId,StartRange,EndRange\n10.0.10.0,10.0.10.10,10.0.10.49",
            "IPAddress,ScopeId,AddressState,ClientId,Name\n\
             10.0.10.20,10.0.10.0,ActiveReservation,00-16-3e-00-00-01,laser\n\
             10.0.11.20,10.0.11.0,ActiveReservation,00-16-3e-00-00-03,far",
            "ScopeId,OptionId,Type,Value\n10.0.10.0,3,IPv4Address,10.0.10.1 10.0.10.2\n\
             ,15,String,example.com\n,6,IPv4Address,System.String[]",
            "IPAddress,ScopeId,AddressState,ClientId,HostName,LeaseExpiryTime\n\
             10.0.10.50,10.0.10.0,Active,00-16-3e-00-00-02,desk,1/2/2036 8:00:00 AM\n\
             10.0.10.51,10.0.10.0,Active,00-16-3e-00-00-04,,12/25/2036 8:00:00 AM\n\
             10.0.10.52,10.0.10.0,Active,00-16-3e-00-00-05,,soon",
        ],
        &[
            "pools = [\"10.0.10.50-10.0.10.99\"]\nlease = { default = \"8h\"",
            "routers = [\"10.0.10.1\", \"10.0.10.2\"]",
            "[options]\ndomain-name = \"example.com\"",
            r#"{"name":"laser","subnet":"10.0.10.0/24","mac":["00:16:3e:00:00:01"]"#,
            r#""hostname":"desk","expires":2082873600"#,
            "f3:3: scope 10.0.11.0",
            "f4:4: option 6",
            "f5:4: 10.0.10.52",
            "!does not recognize",
        ],
    );
}

#[test]
fn what_cannot_be_read_is_said_with_its_place() {
    let check = |text: &str, expected: &str| {
        let error = import(&[text.as_bytes()]).expect_err("not valid").to_string();
        assert!(error.starts_with(expected), "{error}");
    };
    check("<DHCPServer>\n<IPv4>", "f1:2: the file ends inside the `ipv4` element");
    check("<a>\n\n</b>", "f1:3: ");
    check("<a/>", "f1:1: not an `Export-DhcpServer` file");
    check(&"<a>".repeat(100), "f1:1: elements are nested more than 64 levels deep");
    check("<!DOCTYPE a [<!ENTITY b SYSTEM 'file'>]><a>&b;</a>", "f1:1: unknown XML entity `&b;`");
    check("IPAddress,ClientId,AddressState\n10.0.0.1,0a,Active", "f1:2: this lease has no `Lease");
    check("name,mac\na,b", "f1:1: this file is neither XML nor a CSV export");
}

/// Returns an export of the scope 10.0.N.0/24. Line 2 has `server`, and line 4 has `scope`.
fn export(n: u8, server: &str, scope: &str) -> String {
    format!(
        "<DHCPServer><IPv4>\n{server}\n<Scopes><Scope><ScopeId>10.0.{n}.0</ScopeId>\
         <SubnetMask>255.255.255.0</SubnetMask><LeaseDuration>01:00:00</LeaseDuration>\
         <StartRange>10.0.{n}.10</StartRange><EndRange>10.0.{n}.19</EndRange>\n\
         {scope}\n</Scope></Scopes></IPv4></DHCPServer>"
    )
}

fn option(code: u8, value: &str) -> String {
    let parts = format!("<OptionId>{code}</OptionId><Value>{value}</Value>");
    format!("<OptionValues><OptionValue>{parts}</OptionValue></OptionValues>")
}

#[test]
fn an_unknown_element_is_reported_wherever_it_is() {
    let clean = import(&[OFFICE.as_bytes()]).expect("it is valid");
    let between = |start, end| OFFICE.find(start).expect(start)..OFFICE.find(end).expect(end);
    // These objects are reported as a whole.
    let skipped = [
        between("by name", "</Policies>"),
        between(">81<", "<OptionId>2</OptionId><Value>"),
        between("10.0.30.0", "</Scopes>"),
    ];
    for (at, _) in
        OFFICE.match_indices("</").filter(|it| !skipped.iter().any(|s| s.contains(&it.0)))
    {
        // Only objects and lists end right after another element.
        if OFFICE[..at].trim_end().ends_with('>') && !OFFICE[at..].starts_with("</LeaseExp") {
            let text = format!("{}<Novel>1</Novel>{}", &OFFICE[..at], &OFFICE[at..]);
            let report = import(&[text.as_bytes()]).expect("it is valid").report;
            assert!(report.count(Missing) > clean.report.count(Missing), "{text}");
        }
    }
}

#[test]
fn a_setting_is_silent_only_if_its_value_is_harmless() {
    for (setting, expected) in [
        ("<Delay>0</Delay><NapEnable>False</NapEnable><NapProfile/><Type>Both</Type>", None),
        ("<Type>Dhcp</Type><MaxBootpClients>5</MaxBootpClients>", None),
        ("<Type>Both</Type><MaxBootpClients>5</MaxBootpClients>", Some(Changed)),
        ("<Delay>500</Delay>", Some(Changed)),
        ("<Type>Bootp</Type>", Some(Changed)),
        ("<NapEnable>true</NapEnable>", Some(Missing)),
        ("<State>Inaktiv</State>", Some(Missing)),
        ("<Name hidden='yes'>a</Name>", Some(Missing)),
        ("<EndRange>10.0.1.99</EndRange>", Some(Missing)),
        (&option(66, "boot.example.net"), None),
        (&option(66, "nowhere.example.net"), Some(Missing)),
        (&(option(15, "a") + &option(15, "b")), Some(Missing)),
    ] {
        let import = import(&[export(1, "", setting).as_bytes()]).expect(setting);
        assert_eq!(weight_at(&import, "f1:4"), expected, "{setting}");
    }
    check(&[&export(1, "", "").replace("01:00:00", "1:00 AM")], &["f1:3: leaseduration 1:00 AM"]);
}

#[test]
fn the_settings_of_a_server_apply_to_its_own_scopes() {
    let link = "<SuperScopeName>lan</SuperScopeName>";
    let first = export(1, &option(15, "one"), link);
    let second = export(2, &(option(15, "two") + "<Filters><Allow>true</Allow></Filters>"), link);
    let pieces = [
        "![options]",
        "domain-name = \"one\" }\n\n# f2:3",
        "domain-name = \"two\"",
        "match = 'network = \"lan (f2)\"'\nignore = true",
    ];
    check(&[&first, &second], &pieces);
    let split = first.replace(".1.1", ".1.2");
    check(&[&first, &first, &split], &["10.0.1.19\", \"10.0.1.20-", "!NOT CARRIED", "!f2:3"]);
    check(&[&first, &first.replace("one", "two")], &["different settings"]);
}

#[test]
fn no_row_or_column_of_a_table_is_lost() {
    check(&["ScopeId,SubnetMask,StartRange,EndRange"], &["contain no scope"]);
    check(
        &[
            &export(1, "", ""),
            "IPAddress,ScopeId,ClientId,Name,Floor\n10.0.1.5,10.0.1.0,020000000005,Ταμείο 1,3",
            "ScopeId,ReservedIP,OptionId,Value\n10.0.1.0,10.0.1.5,15,own",
            "IPAddress,AddressState,ClientId,HostName,LeaseExpiryTime\n\
             10.0.1.5,ActiveReservation,020000000005,,\n\
             10.0.1.11,InactiveReservation,020000000011,scale,\n\
             10.0.1.12,Aktiv,020000000012,,\n\
             10.0.1.13,Active,020000000013,,50000",
        ],
        &[
            r#""name":"Ταμείο-1""#,
            r#"["10.0.1.5"],"options":{"domain-name":"own"}"#,
            r#"{"name":"scale","subnet":"10.0.1.0/24""#,
            "f2:2: floor 3",
            "!f4:2",
            "f4:3: reservation 10.0.1.11",
            "f4:4: 10.0.1.12",
            "f4:5: 10.0.1.13",
        ],
    );
}

#[test]
fn leases_and_reservations_are_told_apart() {
    let server = export(1, "", "");
    let reservation = "IPAddress,ScopeId,AddressState,ClientId,Name,Type\n\
        10.0.1.5,10.0.1.0,Active,020000000005,till,Both";
    check(&[&server, reservation], &[r#"{"name":"till""#]);
    let unclear = "IPAddress,ScopeId,ClientId,HostName\n10.0.1.5,10.0.1.0,020000000005,till";
    check(&[&server, unclear], &["became a permanent reservation"]);
    let endless = "<Leases><Lease><IPAddress>10.0.1.11</IPAddress><ClientId>020000000011</ClientId>\
        <AddressState>Active</AddressState></Lease></Leases>";
    check(&[&export(1, "", endless)], &["so it never expires"]);
}

#[test]
fn a_table_applies_to_both_servers_of_a_scope() {
    let server = export(1, "", "");
    let excluded = "ScopeId,StartRange,EndRange\n10.0.1.0,10.0.1.10,10.0.1.14";
    check(&[&server, &server, excluded], &["pools = [\"10.0.1.15-10.0.1.19\"]", "!Two servers"]);
}

proptest! {
    #[test]
    fn a_damaged_export_stops_nothing(position in 0..OFFICE.len(), octet in any::<u8>()) {
        let mut octets = OFFICE.as_bytes().to_vec();
        octets[position] = octet;
        let _ = import(&[&octets]);
    }
}
