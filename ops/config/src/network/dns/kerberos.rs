//! The settings of a `[[dns.key]]` for GSS-TSIG.

use super::socket_address;
use crate::secrets::refuse_hidden;
use crate::value;
use ops_config_file::Section;
use replication_ledger::{DnsKey, KerberosAccount, Octets};
use std::net::IpAddr;

const TICKET_SECONDS: u32 = 3600;

/// Reads the password and the account. `known` are the preceding keys.
pub(super) fn read(
    section: &mut Section<'_>,
    known: &[DnsKey],
) -> Option<(Octets, KerberosAccount)> {
    let name = section.need("principal", "specify the account, such as \"dhcp@AD.EXAMPLE.NET\"");
    let name = name.and_then(|item| item.parse(|text| principal(text, known)));
    let secret = section.need("password", "specify the account's password");
    let secret = secret.and_then(|item| item.parse(password));
    let kdc = |text: &str| socket_address(text, KerberosAccount::KDC_PORT);
    let kdcs = section.take("kdcs").map(|item| item.parse_each(kdc)).unwrap_or_default();
    let lifetime = section.take("ticket_lifetime").and_then(|item| item.parse(ticket_lifetime));
    let ticket_seconds = lifetime.unwrap_or(TICKET_SECONDS);
    Some((secret?, KerberosAccount { principal: name?, kdcs, ticket_seconds }))
}

fn principal(text: &str, known: &[DnsKey]) -> Result<String, String> {
    let is_name =
        |name: &str| !name.is_empty() && !name.contains(|it: char| it == '\\' || it.is_control());
    let parts = text.split_once('@').filter(|(name, realm)| is_name(name) && is_domain(realm));
    let Some((name, realm)) = parts else {
        return Err(format!(
            "`{text}` is not a Kerberos principal; use a value such as \"dhcp@AD.EXAMPLE.NET\""
        ));
    };
    let upper = realm.to_ascii_uppercase();
    if upper != realm {
        return Err(format!("the realm must be in upper case; use \"{name}@{upper}\""));
    }
    let mut accounts = known.iter().filter_map(|key| key.account.as_ref());
    if accounts.any(|account| account.principal.eq_ignore_ascii_case(text)) {
        return Err("another key has the same principal; use one key for all of its zones, so \
                    that a wrong password cannot lock the account"
            .to_owned());
    }
    Ok(text.to_owned())
}

fn password(text: &str) -> Result<Octets, String> {
    refuse_hidden(text)?;
    match text.is_empty() || text.contains('\0') {
        true => Err("must not be empty or contain a NUL character".to_owned()),
        false => Ok(text.as_bytes().into()),
    }
}

fn ticket_lifetime(text: &str) -> Result<u32, String> {
    match value::duration(text)? {
        seconds @ 10..=86_400 => Ok(seconds),
        _ => Err("must be between 10 seconds and 24 hours".to_owned()),
    }
}

/// Parses the host name in a DNS server's principal.
pub(super) fn host(text: &str) -> Result<String, String> {
    let name = text.strip_suffix('.').unwrap_or(text);
    match is_domain(name) && name.parse::<IpAddr>().is_err() {
        true => Ok(name.to_ascii_lowercase()),
        false => {
            Err(format!("`{text}` is not a host name; use a name such as \"dc1.example.net\""))
        }
    }
}

fn is_domain(text: &str) -> bool {
    let is_valid = |octet: u8| octet.is_ascii_alphanumeric() || b"-_".contains(&octet);
    text.len() <= 253 && text.split('.').all(|it| !it.is_empty() && it.bytes().all(is_valid))
}

#[cfg(test)]
mod tests {
    use crate::{network, restore_hidden, without_secrets};
    use replication_ledger::NameOwnership;

    const KEY: &str = "[[dns.key]]\nname = 'ad'\nalgorithm = 'gss-tsig'\n\
        principal = 'dhcp@AD.TEST'\npassword = 'hunter2'\nkdcs = ['::1']\n";
    const SERVER: &str = "{ address = '192.0.2.1', host = 'DC.ad.test.' }";

    fn file() -> String {
        format!(
            "{KEY}[[dns.zone]]\nname = 'z'\nservers = [{SERVER}]\nkey = 'ad'\nownership = 'txt'"
        )
    }

    #[test]
    fn an_account_and_its_servers_are_read() {
        let dns = network("n.toml", &file()).unwrap().dns.unwrap();
        let (key, zone) = (&dns.keys[0], &dns.forward[0]);
        assert_eq!(&key.secret[..], b"hunter2");
        assert_eq!(key.account.as_ref().unwrap().kdcs[0].to_string(), "[::1]:88");
        assert_eq!(zone.server_hosts[&zone.servers[0]], "dc.ad.test");
        assert_eq!(zone.ownership, NameOwnership::Txt);
    }

    #[test]
    fn zones_with_kerberos_are_refreshed_daily_by_default() {
        let interval = |text: &str| {
            let dns = network("n.toml", text).ok()?.dns?;
            Some(dns.forward[0].refresh_interval_seconds())
        };
        let unsigned = "[[dns.zone]]\nname = 'z'\nservers = ['::1']";
        assert_eq!(interval(&file()), Some(Some(86_400)));
        assert_eq!(interval(&(file() + "\nrefresh = 'off'")), Some(None));
        assert_eq!(interval(&(file() + "\nrefresh = '0s'")), None);
        assert_eq!(interval(unsigned), Some(None));
        assert_eq!(interval(&format!("{unsigned}\nrefresh = '1h'")), Some(Some(3600)));
    }

    #[test]
    fn the_password_is_masked_and_restored_only_as_a_password() {
        let shown = without_secrets(&file());
        assert!(!shown.contains("hunter2"));
        assert_eq!(restore_hidden(&shown, &file()), file());
        assert!(!restore_hidden(&shown.replace("password", "secret"), &file()).contains("hunter2"));
    }

    #[test]
    fn mistakes_are_explained() {
        for (right, wrong, expected) in [
            ("dhcp@AD.TEST", "AD\\dhcp", "not a Kerberos principal"),
            ("AD.TEST", "ad.test", "use \"dhcp@AD.TEST\""),
            ("hunter2", "", "must not be empty"),
            ("hunter2", "…", "placeholder"),
            ("password", "secret", "password: missing"),
            ("algorithm = 'gss-tsig'", "", "requires algorithm = \"gss-tsig\""),
            ("kdcs = ['::1']", "ticket_lifetime = '1s'", "between 10 seconds"),
            (SERVER, "'192.0.2.1'", "requires the server's host name"),
            ("DC.ad.test.", "192.0.2.1", "not a host name"),
            ("key = 'ad'", "", "only with a GSS-TSIG key"),
            ("'txt'", "'text'", "\"dhcid\" or \"txt\""),
            (KEY, &(KEY.to_owned() + &KEY.replace("'ad'", "'b'")), "same principal"),
        ] {
            let error = network("n.toml", &file().replace(right, wrong)).unwrap_err().to_string();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
        }
    }
}
