//! The description of the API is complete, and `docs/reference/openapi.json` is the same.

use super::*;
use crate::http::openapi;
use crate::http::router::routes;
use serde_json::Value;
use std::collections::BTreeSet;
use std::path::Path;

fn document() -> Value {
    serde_json::to_value(openapi::document(routes())).expect("it is JSON")
}

#[test]
fn each_route_has_a_name_of_its_own() {
    let document = document();
    let paths = document["paths"].as_object().expect("paths").values();
    let operations = paths.flat_map(|path| path.as_object().expect("methods").values());
    let ids: BTreeSet<_> = operations.map(|o| o["operationId"].as_str()).collect();
    assert_eq!(ids.len(), routes().len(), "two operations have the same name: {ids:?}");
}

#[test]
fn docs_have_the_description() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/openapi.json");
    let text = openapi::text(routes());
    if std::env::var_os("UPDATE_DOCS").is_some() {
        std::fs::write(&path, &text).expect("docs can be written");
    }
    let kept = std::fs::read_to_string(&path).unwrap_or_default();
    assert!(kept == text, "{} is out of date; run this test with UPDATE_DOCS=1", path.display());
    let called = Called::new();
    assert_eq!(called.call_with("", "GET", "/openapi.json", "text/plain", ""), (200, text));
}

#[test]
fn all_lists_have_one_shape() {
    let document = document();
    let schemas = document["components"]["schemas"].as_object().expect("schemas");
    for (path, methods) in document["paths"].as_object().expect("paths") {
        let content = &methods["get"]["responses"]["200"]["content"]["application/json"];
        let Some(name) = content["schema"]["$ref"].as_str() else { continue };
        let name = name.rsplit('/').next().expect("a name");
        let properties = &schemas[name]["properties"];
        let is_list = |key: &str| properties[key]["type"] == "array";
        let is_page = is_list("items") && properties.get("next").is_some();
        let lists = properties.as_object().into_iter().flatten().filter(|(key, _)| is_list(key));
        // A document about a single item may have lists, too.
        let is_thing = [
            "cluster",
            "ip",
            "name",
            "epoch",
            "source",
            "tag",
            "range",
            "leases6",
            "lacking",
            "redundant",
            "points",
            "month",
        ];
        let is_thing = is_thing.iter().any(|key| properties.get(key).is_some());
        assert!(is_page || is_thing || lists.count() == 0, "{path}: {properties}");
    }
}
