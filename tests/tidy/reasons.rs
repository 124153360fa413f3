//! The page of reasons: every label for silence or a DHCPNAK has a text for operators.

use crate::pages::{Token, current, tokens_of};
use std::collections::BTreeSet;

/// The table of reasons. Its rows define the variants and labels of `DropReason`.
const TABLE: &str = "server/rules/src/why/drop_reason.rs";

/// Files and the other enums whose labels are reasons.
const ENUMS: &[(&str, &str)] = &[
    (TABLE, "SilentReason"),
    ("server/rules/src/why/unused_reservation.rs", "UnusedReservation"),
    ("server/rules/src/leasequery/udp/authentication.rs", "AuthenticationFault"),
    ("server/wire/src/error.rs", "DecodeReason"),
    ("server/wire/src/v6/error.rs", "DecodeReason"),
    ("replication/ledger/src/log/command.rs", "Refusal"),
];

/// Files and the beginning of the names of constants that are reasons.
const CONSTANTS: &[(&str, &str)] = &[
    ("server/rules/src/v4/messages/request.rs", ""),
    ("server/rules/src/v4/messages/discover.rs", "IPV6_ONLY"),
    ("server/rules/src/why/recent/client_message.rs", "RECORDED"),
];

/// Refusals of commands that no message of a client causes.
const OF_MEMBERS: &[&str] = &[
    "member_id_used",
    "no_such_member",
    "last_server",
    "revision_changed",
    "bad_buckets",
    "not_settled",
    "merge_gap",
    "epoch_changed",
    "overlaps",
    "shared_key",
    "vpn_number_taken",
    "wrong_key",
    "host_address_taken",
    "host_changed",
    "host_exists",
    "host_key_taken",
    "token_exists",
    "token_removed_since",
    "too_many_tokens",
    "server_missing",
];

/// The labels that match arms give to the variants of an enum. Longer texts have spaces.
fn labels_of(file: &str, name: &str) -> BTreeSet<String> {
    let tokens = tokens_of(file);
    let mut inside = String::new();
    let mut labels = BTreeSet::new();
    for words in tokens.windows(7) {
        if let [Token::Name(word), Token::Name(of), ..] = words
            && word == "impl"
        {
            inside = of.clone();
        }
        let [Token::Name(of), Token::Sign(':'), Token::Sign(':'), Token::Name(_), rest @ ..] =
            words
        else {
            continue;
        };
        let [Token::Sign('='), Token::Sign('>'), Token::Text(label)] = rest else { continue };
        if (of == name || (of == "Self" && inside == name)) && !label.contains(' ') {
            labels.insert(label.clone());
        }
    }
    assert!(!labels.is_empty(), "{file} has labels of {name}");
    labels
}

/// The values of constants of type `&str` whose names begin so.
fn constants_of(file: &str, beginning: &str) -> BTreeSet<String> {
    let tokens = tokens_of(file);
    let values = tokens.windows(7).filter_map(|words| match words {
        [
            Token::Name(word),
            Token::Name(name),
            _,
            _,
            Token::Name(_),
            Token::Sign('='),
            Token::Text(value),
        ] if word == "const" && name.starts_with(beginning) => Some(value.clone()),
        _ => None,
    });
    let values: BTreeSet<String> = values.collect();
    assert!(!values.is_empty(), "{file} has constants {beginning}");
    values
}

#[test]
fn every_reason_has_a_text_for_the_operator_and_the_page_is_current() {
    let of_enums = ENUMS.iter().flat_map(|(file, name)| labels_of(file, name));
    let of_constants = CONSTANTS.iter().flat_map(|(file, name)| constants_of(file, name));
    let all = of_enums.chain(of_constants);
    let mut reasons: BTreeSet<String> =
        all.filter(|label| !OF_MEMBERS.contains(&&label[..])).collect();
    let mut rows = Vec::new();
    for row in tokens_of(TABLE).windows(5) {
        let [before, Token::Text(label), Token::Sign(','), Token::Text(text), Token::Sign(';')] =
            row
        else {
            continue;
        };
        let has_variant = *before == Token::Sign('>');
        if has_variant {
            assert!(reasons.insert(label.clone()), "two reasons have the label {label}");
        }
        rows.push((label.clone(), text.clone()));
    }
    let explained: BTreeSet<String> = rows.iter().map(|(label, _)| label.clone()).collect();
    let silent: Vec<&String> = reasons.difference(&explained).collect();
    assert!(silent.is_empty(), "{TABLE} has no text for {silent:?}");
    let gone: Vec<&String> = explained.difference(&reasons).collect();
    assert!(gone.is_empty(), "there is no reason {gone:?}, which {TABLE} explains");
    assert_eq!(rows.len(), explained.len(), "each reason stands in one row");
    let mut page = String::from(
        "This page lists the reasons why a server may drop or reject a DHCP request. [`leasehold \
         why`](../operate/why.md) shows which reasons affected a given client. The metric \
         `leasehold_dhcp_drops_total` counts unanswered requests by reason.\n\n\
         | reason | meaning and suggested action |\n| --- | --- |\n",
    );
    for (label, text) in &rows {
        page += &format!("| `{label}` | {text} |\n");
    }
    current("reference/reasons", "Reasons", &page);
}
