//! The syntax in which dhcpd stores hosts, groups and classes that were created through OMAPI.
//!
//! They are appended to the lease file, and have settings such as
//! `supersede server.next-server = c0:00:02:45`. dhcpd.conf may use that form too.

use super::lexer::Token;
use super::statement::Statement;
use std::net::Ipv4Addr;

/// Parameters whose value is text.
const TEXTS: [&str; 5] =
    ["ddns-domainname", "ddns-hostname", "ddns-rev-domainname", "filename", "server-name"];
/// Parameters that dhcpd.conf sets with `allow` and `deny`.
const PERMITS: [&str; 6] =
    ["booting", "bootp", "client-updates", "declines", "duplicates", "leasequery"];

/// True if a declaration records the deletion of its object.
pub(super) fn is_deleted(body: &[Statement<'_>]) -> bool {
    body.iter().any(|part| part.word(0) == "deleted")
}

/// True for the statements that only record the state of an object.
pub(super) fn is_marker(statement: &Statement<'_>) -> bool {
    let markers = ["deleted", "dynamic", "static"];
    matches!(&statement.tokens[..], [only] if markers.iter().any(|word| only.is_word(word)))
}

/// Rewrites `supersede` in the usual syntax. `None` for other statements.
pub(super) fn usual_form<'t>(statement: &Statement<'t>) -> Option<Statement<'t>> {
    let (_, rest) = statement.tokens.split_first().filter(|it| it.0.is_word("supersede"))?;
    let tokens = match statement.word(1).strip_prefix("server.") {
        None => [&[word("option")], rest].concat(),
        Some(name) => {
            let octets = statement.octets(3).filter(|_| rest.get(1) == Some(&Token::Sign('=')));
            let decoded = octets.and_then(|octets| parameter(name, &octets));
            decoded.map_or_else(|| [&[word(name)], &rest[1..]].concat(), Vec::from)
        }
    };
    Some(Statement { tokens, ..statement.clone() })
}

/// Returns the statement that sets a parameter to this binary value.
pub(super) fn parameter(name: &str, octets: &[u8]) -> Option<[Token<'static>; 2]> {
    let permit = name.trim_start_matches("allow-");
    let value = match *octets {
        _ if TEXTS.contains(&name) => Token::Text(octets.to_vec().into()),
        // 2 stands for `ignore`.
        [flag] if PERMITS.contains(&permit) => {
            return Some([word(if flag == 1 { "allow" } else { "deny" }), word(permit)]);
        }
        [flag @ 0..=2] => word(flag == 1),
        [a, b, c, d] if name == "next-server" => word(Ipv4Addr::new(a, b, c, d)),
        [a, b, c, d] => word(u32::from_be_bytes([a, b, c, d])),
        _ => return None,
    };
    Some([word(name), value])
}

fn word(text: impl ToString) -> Token<'static> {
    Token::Word(text.to_string().into())
}
