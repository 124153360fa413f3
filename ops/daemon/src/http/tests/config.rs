//! Changes of the configuration by several administrators, its history, and the effect of a change
//! on clients.

use super::*;
use ops_api::config::{Config, ConfigEffect, ConfigHistory, ConfigOutcome, PoolEffect};
use ops_api::problem::ProblemDocument;

const SECRETS: &str = "[[leasequery.secret]]\nid = 1\nprotocol = \"token\"\nsecret = \"sesame\"\n";

impl Called {
    fn config(&self, query: &str) -> Config {
        let (status, body) = self.get(&format!("/v1/config{query}"));
        assert_eq!(status, 200, "{query}: {body}");
        serde_json::from_str(&body).expect("a configuration")
    }

    fn rollback(&self, query: &str, body: &str) -> ConfigOutcome {
        let tag = self.config("").tag;
        let path = format!("{}/v1/config/rollback{query}", self.base);
        let request = ureq::post(path)
            .header("content-type", "application/json")
            .header("authorization", format!("Bearer {}", self.secret))
            .header("if-match", format!("\"{tag}\""));
        let mut response = request.send(body).expect("it is done");
        response.body_mut().read_json().expect("an outcome")
    }
}

#[test]
fn the_second_of_two_administrators_is_told_of_the_first() {
    let called = Called::new();
    let (one, two, three) = (NETWORK, format!("# two\n{NETWORK}"), format!("# three\n{NETWORK}"));
    let check = |if_match: Option<&str>, network: &str, status: u16, words: &[&str]| {
        let (found, body) = called.put_config("?message=more%20pools", if_match, network);
        assert_eq!(found, status, "{body}");
        words.iter().for_each(|word| assert!(body.contains(word), "{word}: {body}"));
    };
    check(None, one, 200, &["\"revision\":1"]);
    let first = called.config("").tag;
    check(None, &two, 428, &["no-base", &first, "by local at 127.0.0.1", ": more pools"]);
    check(Some(&format!("\"{first}\"")), &two, 200, &["\"revision\":2"]);
    check(Some(&format!("\"{first}\"")), &three, 412, &["changed-meanwhile", "revision is 2-"]);
    // A caller that repeats a request after a timeout gets the same answer.
    check(Some(&format!("\"{first}\"")), &two, 200, &["\"revision\":2"]);
    check(Some("\"2-00000000\""), &three, 412, &["another administrator has changed"]);
    check(Some("\"0\", *"), &three, 200, &["\"revision\":3"]);
    let (status, body) = called.put_config("?message=a%0Ab", Some("*"), one);
    assert_eq!((status, body.contains("a single line")), (400, true), "{body}");
    assert_eq!(called.config("").source, three);
}

#[test]
fn every_revision_can_be_read_and_put_in_force_again() {
    let called = Called::new();
    called.configure(&format!("{SECRETS}{NETWORK}"), 1);
    called.configure(NETWORK, 2);
    called.configure("", 3);
    let list = |query: &str| -> (Vec<u64>, Option<String>) {
        let (_, body) = called.get(&format!("/v1/config/history{query}"));
        let page: ConfigHistory = serde_json::from_str(&body).expect("a page");
        (page.items.iter().map(|entry| entry.revision).collect(), page.next)
    };
    assert_eq!(list(""), (vec![3, 2, 1], None));
    assert_eq!(list("?limit=2"), (vec![3, 2], Some("2".to_owned())));
    assert_eq!(list("?after=2"), (vec![1], None));
    assert_eq!(called.config("?revision=2").source, NETWORK);
    assert_eq!(called.get("/v1/config?revision=9").0, 404);
    let outcome = called.rollback("?dry_run=true", r#"{"revision":1}"#);
    assert_eq!((outcome.revision, outcome.applied), (3, false));
    assert_eq!(called.rollback("", r#"{"revision":1}"#).revision, 4);
    let now = called.config("?secrets=true");
    assert_eq!(now.source, format!("{SECRETS}{NETWORK}"));
    assert_eq!((now.entry.revision, now.entry.message.as_str()), (4, "as in revision 1"));
}

#[test]
fn a_file_that_was_shown_keeps_its_secrets() {
    let called = Called::new();
    called.configure(SECRETS, 1);
    let shown = called.config("");
    assert!(!shown.source.contains("sesame"), "{}", shown.source);
    // The text is in the form of `config show`.
    let heading = format!("# leasehold revision {}, by anna\n", shown.tag);
    called.configure(&format!("{heading}{}{NETWORK}", shown.source), 2);
    assert_eq!(called.config("?secrets=true").source, format!("{SECRETS}{NETWORK}"));
    let other = shown.source.replace("id = 1", "id = 2");
    let (status, body) = called.put_config("", Some("*"), &other);
    assert_eq!(status, 422, "{body}");
    assert!(
        body.contains("network.toml:4: leasequery.secret[0].secret: this value is a placeholder"),
        "{body}"
    );
}

#[test]
fn a_preview_reports_that_vendor_sub_options_start_to_merge() {
    let called = Called::configured();
    let network = format!("{NETWORK}\n[options6]\nvendor-opts.4491.33 = 'basic.cm'\n");
    let preview = || {
        let (_, body) = called.put_config("?dry_run=true", None, &network);
        serde_json::from_str::<ConfigOutcome>(&body).expect("an outcome").effect.vendor_options
    };
    called.configure(&format!("{network}[cluster]\nvendor_sub_options = 'replace'\n"), 2);
    assert!(preview().is_some_and(|text| text.contains("enterprise 4491: sub-options 33")));
    called.configure(&network, 3);
    assert_eq!(preview(), None);
}

#[test]
fn a_change_says_which_leases_end() {
    let called = Called::configured();
    called.member.bind(5);
    let check = |network: &str| -> ConfigEffect {
        let (status, body) = called.put_config("?dry_run=true", None, network);
        assert_eq!(status, 200, "{body}");
        serde_json::from_str::<ConfigOutcome>(&body).expect("an outcome").effect
    };
    assert_eq!(check(NETWORK), ConfigEffect::default());
    // The clients of .10 to .12 lose their addresses, and .13 is reserved for another client.
    let changed = NETWORK.replace("10.0.0.10-10.0.0.99", "10.0.0.13-10.0.0.109")
        + "[[subnet.reservation]]\nmac = \"02:00:00:00:00:99\"\naddress = \"10.0.0.13\"\n\
           [[subnet.reservation]]\nmac = \"02:00:00:00:00:04\"\naddress = \"10.0.0.14\"\n";
    let pool = PoolEffect {
        vpn: None,
        subnet: "10.0.0.0/24".to_owned(),
        pool: Some("10.0.0.10-10.0.0.99".to_owned()),
        leases_ended: 3,
        leases_not_renewed: 1,
    };
    let expected = ConfigEffect {
        leases_ended: 3,
        leases_not_renewed: 1,
        addresses_freed: 10,
        pools: vec![pool],
        ..ConfigEffect::default()
    };
    assert_eq!(check(&changed), expected);
    called.configure(&changed, 2);
    // They end when their clients are told.
    assert_eq!(called.addresses("/v1/leases?state=active").0.len(), 5);
}

#[test]
fn a_bad_configuration_changes_nothing() {
    let called = Called::configured();
    let (status, body) = called.call("PUT", "/v1/config", "text/toml", "\nwrong = 1");
    let problem: ProblemDocument = serde_json::from_str(&body).expect("a problem");
    assert_eq!(status, 422);
    assert_eq!((problem.problems[0].line, problem.problems[0].key.as_str()), (2, "wrong"));
    let (_, body) = called.get("/v1/config");
    let config: Config = serde_json::from_str(&body).expect("a configuration");
    assert_eq!((config.entry.revision, config.source.as_str()), (1, NETWORK));
    let (status, body) = called.put_config("?dry_run=true", None, "");
    let checked: ConfigOutcome = serde_json::from_str(&body).expect("an outcome");
    assert_eq!((status, checked.revision, checked.applied), (200, 1, false));
}

#[test]
fn secrets_of_the_configuration_are_shown_on_request_to_those_who_may_set_them() {
    let called = Called::new();
    let text = "[[leasequery.secret]]\nid = 1\nprotocol = \"token\"\nsecret = \"open sesame\"\n";
    called.configure(text, 1);
    // The log and the ledger have them encrypted, and the same each time.
    let settings = || called.member.running.read(|view| view.globals().settings.clone());
    let first = settings();
    let stored = ops_config::stored_text(&first.source).expect("it is whole");
    assert!(!stored.contains("open sesame"), "{stored}");
    assert_ne!(&first.leasequery.secrets[0].secret[..], b"open sesame");
    called.configure(&format!("{text}# changed\n"), 2);
    let Settings { revision, change, source, .. } = settings();
    assert_eq!(settings(), Settings { revision, change, source, ..first });
    called.configure(text, 3);
    for role in [Permission::Admin, Permission::Operate, Permission::Read] {
        let secret = called.tokens.make(role.to_string(), role).expect("the name is new");
        let get = |uri: &str| called.call_with(&secret, "GET", uri, "text/plain", "").1;
        let shown: Config = serde_json::from_str(&get("/v1/config")).expect("a configuration");
        assert_eq!(shown.source, text.replace("open sesame", "…"), "{role}");
        let all = get("/v1/config?secrets=true");
        match role {
            Permission::Admin => assert!(all.contains("open sesame"), "{all}"),
            _ => assert!(all.contains("this call requires admin"), "{all}"),
        }
    }
}

/// Sends a request with `If-Match`, and returns the status code.
fn status_if_match(
    called: &Called,
    request: ureq::RequestBuilder<ureq::typestate::WithBody>,
    tag: &str,
    body: &str,
) -> u16 {
    let request = request
        .header("content-type", "application/json")
        .header("authorization", format!("Bearer {}", called.secret))
        .header("if-match", tag);
    let request = request.config().http_status_as_error(false).build();
    request.send(body).expect("a response").status().as_u16()
}

#[test]
fn a_global_option_is_not_set_from_an_outdated_revision() {
    let called = Called::configured();
    let (url, tag) = (format!("{}/v1/options/domain-name", called.base), called.config("").tag);
    for (body, status) in [(r#"{"value": "a.org"}"#, 200), (r#"{"value": "b.org"}"#, 412)] {
        assert_eq!(status_if_match(&called, ureq::put(&url), &tag, body), status);
    }
}

#[test]
fn a_rollback_respects_the_limit_on_ended_leases() {
    let called = Called::new();
    called.configure(&NETWORK.replace("10.0.0.10-", "10.0.0.13-"), 1);
    assert_eq!(called.put_config("", Some("*"), NETWORK).0, 200);
    called.member.bind(5);
    for (limit, status) in [(2, 409), (3, 200)] {
        let url = format!("{}/v1/config/rollback?max_leases_ended={limit}", called.base);
        assert_eq!(status_if_match(&called, ureq::post(url), "*", r#"{"revision": 1}"#), status);
    }
}
