use crate::fixture::{NOW, Texts, check_pieces, shown};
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
    check("name,mac\na,b", "f1:1: this file is neither XML nor a CSV export");
}

proptest! {
    #[test]
    fn a_damaged_export_stops_nothing(position in 0..OFFICE.len(), octet in any::<u8>()) {
        let mut octets = OFFICE.as_bytes().to_vec();
        octets[position] = octet;
        let _ = import(&[&octets]);
    }
}
