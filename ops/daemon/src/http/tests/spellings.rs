//! Every query and body accepts snake_case and `address`, whatever spelling its description has.

use super::*;
use crate::http::openapi;
use crate::http::router::routes;
use serde_json::{Value, json};

fn common_spelling(key: &str) -> Option<String> {
    let common = if key == "ip" { "address".to_owned() } else { key.replace('-', "_") };
    (common != key).then_some(common)
}

#[test]
fn no_call_refuses_the_common_spelling_of_a_key() {
    let called = Called::configured();
    let document = serde_json::to_value(openapi::document(routes())).expect("it is JSON");
    let entries = |object: &Value| object.as_object().cloned().unwrap_or_default();
    let mut tried = 0;
    for (path, methods) in entries(&document["paths"]) {
        let path = path.replace("{ip}", "10.0.0.10").replace(['{', '}'], "");
        for (method, operation) in entries(&methods) {
            let mut check = |query: &str, body: &Value| {
                let (method, path) = (method.to_uppercase(), format!("{path}{query}"));
                let (_, text) = called.call(&method, &path, "application/json", &body.to_string());
                assert!(!text.contains("unknown field"), "{method} {path} {body}: {text}");
                tried += 1;
            };
            let parameters = operation["parameters"].as_array().into_iter().flatten();
            for parameter in parameters.filter(|parameter| parameter["in"] == "query") {
                if let Some(key) = parameter["name"].as_str().and_then(common_spelling) {
                    check(&format!("?{key}=01"), &Value::Null);
                }
            }
            let schema = &operation["requestBody"]["content"]["application/json"]["schema"];
            let item = schema.get("items");
            let Some(name) = item.unwrap_or(schema)["$ref"].as_str() else { continue };
            let described = document.pointer(&name[1..]).expect("it is described");
            for key in entries(&described["properties"]).keys().filter_map(|k| common_spelling(k)) {
                let body = json!({ key: 1 });
                check("", &if item.is_some() { json!([body]) } else { body });
            }
        }
    }
    assert!(tried >= 24, "only {tried} keys were found");
}

#[test]
fn both_spellings_mean_the_same_and_answers_keep_theirs() {
    let called = Called::configured();
    let post = |path, body: Value| {
        let (status, text) = called.call("POST", path, "application/json", &body.to_string());
        assert_eq!(status, 200, "{text}");
    };
    post(
        "/v1/hosts",
        json!([{ "name": "a", "remote_id": "x" }, { "name": "b", "remote-id": "y" }]),
    );
    for query in ["remote_id=x", "remote-id=x"] {
        let page: Value =
            serde_json::from_str(&called.get(&format!("/v1/hosts?{query}")).1).expect("a page");
        assert_eq!(
            (&page["items"][0]["remote-id"], &page["items"][1]),
            (&json!(["x"]), &json!(null))
        );
    }
    let leases = json!([
        { "address": "10.0.0.10", "client-id": "0a0b" }, { "ip": "10.0.0.11", "client_id": "0a0c" },
    ]);
    post("/v1/leases", leases);
    for query in ["address=10.0.0.10", "ip=10.0.0.10", "client-id=0a0b", "client_id=0a0b"] {
        assert_eq!(called.addresses(&format!("/v1/leases?{query}")).0, ["10.0.0.10"], "{query}");
    }
}

#[test]
fn a_configuration_may_be_sent_as_json() {
    let called = Called::new();
    let put = |body: Value| called.call("PUT", "/v1/config", "application/json", &body.to_string());
    assert_eq!(put(json!({ "source": "x = 1" })).0, 422);
    assert_eq!(put(json!({})).0, 400, "no text is not an empty text");
    assert_eq!(put(json!({ "source": NETWORK })).0, 200);
    let shown: Value = serde_json::from_str(&called.get("/v1/config").1).expect("it is JSON");
    assert_eq!(shown["source"], NETWORK);
}

#[test]
fn both_families_accept_line_selectors_with_hyphens() {
    let called = Called::configured();
    for path in ["leases", "leases6", "why", "why6"] {
        for key in ["circuit-id", "remote-id", "subscriber-id"] {
            let (_, text) = called.get(&format!("/v1/{path}?{key}=a"));
            assert!(!text.contains("unknown field"), "{path}: {text}");
        }
    }
}
