//! Changes every key and value of the samples, and demands that the import shows it.

use super::{CABLE, OFFICE, check, import, is_listed, texts};
use crate::Import;
use crate::fixture::shown;
use crate::kea::json::{Json, Node, read};
use serde_json::{Value, json};

const CAMPUS: &str = include_str!("../../../samples/kea/campus.json");
const HOMES: &str = include_str!("../../../samples/kea6/kea-dhcp6.conf");

/// Converts a value, and collects the JSON pointers to it and to everything in it.
fn plain(node: &Node, path: &str, paths: &mut Vec<String>) -> Value {
    paths.push(path.to_owned());
    let mut inner = |key: &str, node| plain(node, &format!("{path}/{key}"), paths);
    match &node.value {
        Json::Word(word) => serde_json::from_str(word).expect("a JSON literal"),
        Json::Text(text) => json!(text),
        Json::List(list) => {
            list.iter().enumerate().map(|(at, it)| inner(&at.to_string(), it)).collect()
        }
        Json::Object(entries) => entries.iter().map(|(key, it)| (key, inner(key, it))).collect(),
    }
}

/// Returns the paths at which a mutation is not noticed. `is_noticed` gets the import, the text of
/// the original import, and the keys of the path in quotes.
fn unnoticed(
    mutate: fn(&Value) -> Option<Value>,
    is_noticed: fn(&Import, &str, &[String]) -> bool,
) -> Vec<String> {
    let import = |root: &Value| import(&root.to_string()).expect("it is valid JSON");
    let (mut count, mut silent) = (0, Vec::new());
    for sample in [CABLE, OFFICE, HOMES, CAMPUS] {
        let mut paths = Vec::new();
        let root = plain(&read("kea.conf", &mut texts(sample)).expect("valid"), "", &mut paths);
        let before = shown(&import(&root));
        for path in paths {
            let mut changed = root.clone();
            let value = changed.pointer_mut(&path).expect("the path exists");
            let Some(new) = mutate(value) else { continue };
            *value = new;
            count += 1;
            let keys: Vec<_> = path.split('/').map(|key| format!("{key:?}:")).collect();
            silent.extend((!is_noticed(&import(&changed), &before, &keys)).then_some(path));
        }
    }
    assert!(count > 100, "only {count} mutations");
    silent
}

fn differs_or_is_covered(import: &Import, before: &str, keys: &[String]) -> bool {
    let mut findings = import.report.findings().iter();
    shown(import) != before
        || findings.any(|it| keys.iter().any(|key| it.statement.starts_with(key)))
}

#[test]
fn an_unknown_key_is_listed_in_every_object() {
    let add = |value: &Value| {
        let mut object = value.as_object()?.clone();
        object.insert("novel".to_owned(), json!(1));
        Some(object.into())
    };
    let silent = unnoticed(add, |import, _, _| is_listed(import, "\"novel\": 1"));
    assert_eq!(silent, [""; 0]);
}

#[test]
fn a_value_of_the_wrong_type_is_noticed_everywhere() {
    assert_eq!(unnoticed(|_| Some(json!([[null]])), differs_or_is_covered), [""; 0]);
}

#[test]
fn a_different_value_is_noticed_everywhere() {
    let alter = |value: &Value| match value {
        Value::Bool(flag) => Some(json!(!flag)),
        Value::Number(number) => Some(number.as_u64().map_or(json!(0.45), |it| json!(it + 1))),
        Value::String(text) => Some(json!(format!("1{text}1"))),
        _ => None,
    };
    // Routes may be hexadecimal in either format, and neither directory has a DUID file.
    let harmless = ["/Dhcp4/option-data/1/csv-format", "/Dhcp6/data-directory"];
    assert_eq!(unnoticed(alter, differs_or_is_covered), harmless);
}

#[test]
fn the_syntax_of_kea_3_is_translated() {
    check(
        CAMPUS,
        &[
            "ping_check = \"250ms\"",
            "allocation = \"random\"",
            "ttl_max = \"2h\"",
            "id = 40",
            "id = 60",
            "address_registration = true",
            r#"permitted = ["2001:db8:ff::/64"]"#,
            r#"when = [{ match = 'member "lab-ipv6"', options = { dns-servers"#,
            r#""prefix":["2001:db8:70::/56","2001:db8:71::/56"]"#,
            "secret = \"c2VjcmV0\"",
            "key = \"campus\"",
            "--exec PROGRAM --style kea --cursor FILE",
            "[admin.kea]",
            "`version = \"3.2\"`",
            "!hooks-libraries",
            "!no equivalent",
            "!is invalid",
        ],
    );
}
