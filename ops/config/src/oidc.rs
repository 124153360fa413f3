//! `[admin.oidc]` of member.toml: single sign-on to the console with OpenID Connect.

use crate::member::path;
use crate::value;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::TokenRole;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use ureq::http::Uri;

/// The default length of a session, and the shortest and longest one, in seconds.
const SESSION_SECONDS: u32 = 8 * 3600;
const SESSION_BOUNDS: std::ops::RangeInclusive<u32> = 1..=7 * 24 * 3600;
/// The longest name of a group in bytes. It must fit into a cookie.
const GROUP_LEN_MAX: usize = 512;

/// The provider, and the roles of its groups.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OidcConfig {
    /// The URL of the provider, exactly as it is in its ID tokens.
    pub issuer: String,
    /// The name of the console at the provider.
    pub client_id: String,
    /// The file with the client secret. `None`: a public client.
    pub client_secret_file: Option<PathBuf>,
    /// The PEM file with the provider's authority. `None`: those of the system.
    pub authority: Option<PathBuf>,
    /// The URL of the console. `None`: the address of the admin port.
    pub redirect_uri: Option<String>,
    /// The scopes beside `openid`. `None`: the usual ones that the provider has.
    pub scopes: Option<Vec<String>>,
    /// The claim with the name of a person. `None`: the user name or the e-mail address.
    pub name_claim: Option<String>,
    /// The claim with the groups of a person.
    pub groups_claim: String,
    /// The length of a session in seconds.
    pub session_seconds: u32,
    /// The groups whose people may sign in.
    pub groups: Vec<OidcGroup>,
}

/// The role of the people in one group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OidcGroup {
    /// The name at the provider.
    pub name: String,
    /// The role.
    pub role: TokenRole,
}

/// True for a URL with TLS, or one on loopback. Secrets and passwords are sent to no other.
pub fn is_protected_url(text: &str) -> bool {
    let Ok(url) = text.parse::<Uri>() else { return false };
    let is_loopback = |host: &str| {
        let address = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || address.is_ok_and(|address| address.is_loopback())
    };
    match (url.scheme_str(), url.host()) {
        (Some("https"), Some(host)) => !host.is_empty(),
        (Some("http"), Some(host)) => is_loopback(host),
        _ => false,
    }
}

pub(crate) fn read(mut section: Section<'_>, base: &Path) -> Option<OidcConfig> {
    let issuer =
        section.need("issuer", "add a setting such as issuer = \"https://id.example.net\"");
    let issuer = issuer.and_then(|item| item.parse(issuer_url));
    let client_id = section.need("client_id", "specify the client ID issued by the provider");
    let client_id = client_id.and_then(|item| item.parse(filled));
    let client_secret_file = section.take("client_secret_file").and_then(|item| path(&item, base));
    let authority = section.take("ca").and_then(|item| path(&item, base));
    let redirect_uri = section.take("redirect_uri").and_then(|item| item.parse(url));
    let scopes = section.take("scopes").map(|item| item.parse_each(filled));
    let name_claim = section.take("name_claim").and_then(|item| item.parse(filled));
    let groups_claim = section.take("groups_claim").and_then(|item| item.parse(filled));
    let session = section.take("session").and_then(|item| item.parse(session));
    let groups =
        section.need("group", "add an [[admin.oidc.group]] section with `name` and `role`");
    let groups = groups.map(|list| read_groups(&list));
    section.finish();
    Some(OidcConfig {
        issuer: issuer?,
        client_id: client_id?,
        client_secret_file,
        authority,
        redirect_uri,
        scopes,
        name_claim,
        groups_claim: groups_claim.unwrap_or_else(|| "groups".to_owned()),
        session_seconds: session.unwrap_or(SESSION_SECONDS),
        groups: groups?,
    })
}

fn read_groups(list: &ConfigValue<'_>) -> Vec<OidcGroup> {
    let mut groups: Vec<OidcGroup> = Vec::new();
    for item in list.items() {
        let Some(group) = item.section().and_then(read_group) else { continue };
        if groups.iter().any(|known| known.name == group.name) {
            item.fail(format!("group `{}` is listed twice; assign it one role", group.name));
        }
        groups.push(group);
    }
    groups
}

fn read_group(mut section: Section<'_>) -> Option<OidcGroup> {
    let name =
        section.need("name", "specify the group name exactly as the identity provider sends it");
    let name = name.and_then(|item| item.parse(filled));
    if name.as_ref().is_some_and(|name| name.len() > GROUP_LEN_MAX) {
        section.fail("name", format!("must be at most {GROUP_LEN_MAX} bytes long"));
    }
    let role = section.need("role", "add a setting such as role = \"operate\"");
    let role = role.and_then(|item| item.parse(role_of));
    section.finish();
    Some(OidcGroup { name: name?, role: role? })
}

fn role_of(text: &str) -> Result<TokenRole, String> {
    match text {
        "read" => Ok(TokenRole::Read),
        "operate" => Ok(TokenRole::Operate),
        "network" => Ok(TokenRole::Network),
        "admin" => Ok(TokenRole::Admin),
        _ => Err(format!("`{text}` is not a valid role; use read, operate, network or admin")),
    }
}

fn filled(text: &str) -> Result<String, String> {
    if text.is_empty() { Err("must not be empty".to_owned()) } else { Ok(text.to_owned()) }
}

fn url(text: &str) -> Result<String, String> {
    match is_protected_url(text) && !text.contains(['?', '#', '@']) {
        true => Ok(text.to_owned()),
        false => Err(format!(
            "`{text}` must be an https:// URL without a user name, query or fragment; http:// is \
             allowed only for loopback addresses"
        )),
    }
}

fn issuer_url(text: &str) -> Result<String, String> {
    match text.split_once("/.well-known/") {
        Some((issuer, _)) => {
            Err(format!("specify only the part of the URL before /.well-known: \"{issuer}\""))
        }
        None => url(text),
    }
}

fn session(text: &str) -> Result<u32, String> {
    let seconds = Some(value::duration(text)?).filter(|seconds| SESSION_BOUNDS.contains(seconds));
    seconds.ok_or_else(|| "must be between 1s and 7d".to_owned())
}

#[cfg(test)]
mod tests {
    const GOOD: &str = "[member]\ndata_dir = \"d\"\nrole = \"witness\"\n[peer]\n\
        listen = \"127.0.0.1:1\"\n[admin.oidc]\nissuer = \"https://id.example\"\nclient_id = \"a\"\n\
        session = \"1h\"\n[[admin.oidc.group]]\nname = \"noc\"\nrole = \"operate\"\n";

    #[test]
    fn mistakes_are_named() {
        assert!(crate::member("m.toml", GOOD).is_ok());
        let check = |from: &str, to: &str, expected: &str| {
            let error = crate::member("m.toml", &GOOD.replace(from, to)).expect_err(to).to_string();
            assert!(error.contains(expected), "{error}");
        };
        check("https://id.example", "http://id.example", "only for loopback");
        check("https://id.example", "http://localhost.example", "only for loopback");
        check("https://id.example", "id.example", "must be an https:// URL");
        check(
            "id.example",
            "id.example/.well-known/openid-configuration",
            "the part of the URL \
            before",
        );
        check("1h", "30d", "between 1s and 7d");
        check("operate", "root", "`root` is not a valid role");
        check(
            "oidc.group]]",
            "oidc.groups]]",
            "[[admin.oidc.group]] section with `name` and `role`",
        );
        let twice = "\"read\"\n[[admin.oidc.group]]\nname = \"noc\"\nrole = \"admin\"";
        check("\"operate\"", twice, "is listed twice");
    }
}
