use super::*;
use crate::network;
use proptest::prelude::*;
use serde_json::{Value, from_value, json};

const TEXT: &str = r#"# The campus.

# Lent by the library.
[[subnet]]
prefix = '10.1.0.0/24'   # until May
labels = ["north"]
pools = [
  "10.1.0.10-10.1.0.19", # staff
  # guests
  "10.1.0.20-10.1.0.29", # for now
]
options.routers = ["10.1.0.1"]

[options]
domain-name = "example.net" # ours

[[class]]
name = "phones"

[[subnet]]
prefix = "10.2.0.0/24"
name = "Lab"
[[subnet.pool]]
range = "10.2.0.10-10.2.0.19"
[subnet.options]
routers = ["10.2.0.1"]
[[subnet.pool]] # of phones
range = "10.2.0.20-10.2.0.29"
classes = ["phones"]
"#;

fn name(text: &str) -> SubnetName {
    SubnetName::new(text, None)
}

fn entry<T: serde::de::DeserializeOwned>(json: Value) -> T {
    from_value(json).expect("it is an entry")
}

fn objects(text: &str) -> NetworkObjects {
    NetworkObjects::read(text, Family::Ipv4).expect("it is valid")
}

fn changed(text: &str, subnet: &str, change: impl FnOnce(&mut SubnetEntry)) -> Edit {
    let objects = objects(text);
    let position = objects.find_subnet(&name(subnet)).expect("it is there");
    let mut entry = objects.subnets[position].clone();
    change(&mut entry);
    Edit::PutSubnet(name(subnet), entry)
}

/// Returns the new text, which must be valid.
fn apply(text: &str, edit: &Edit) -> String {
    let text = edit.apply(text, Family::Ipv4, None).expect("it fits").text;
    network("network.toml", &text).unwrap_or_else(|error| panic!("{error}\n{text}"));
    text
}

fn refusal(text: &str, edit: &Edit, label: Option<&str>) -> String {
    edit.apply(text, Family::Ipv4, label).expect_err("it is refused").to_string()
}

#[test]
fn a_change_leaves_all_other_lines_as_they_are() {
    let check = |edit: Edit, old: &str, new: &str| {
        assert!(TEXT.contains(old), "{old}");
        assert_eq!(apply(TEXT, &edit), TEXT.replacen(old, new, 1));
        let windows = |text: &str| format!("\u{feff}{}", text.replace('\n', "\r\n"));
        assert_eq!(apply(&windows(TEXT), &edit), windows(&TEXT.replacen(old, new, 1)));
    };
    let first = |change: fn(&mut SubnetEntry)| changed(TEXT, "10.1.0.0", change);
    check(first(|it| it.pools[1] = "10.1.0.20-10.1.0.99".into()), "10.1.0.29", "10.1.0.99");
    check(first(|it| it.labels.push("b".into())), r#""north"]"#, r#""north", "b"]"#);
    check(first(|it| drop(it.pools.remove(0))), "  \"10.1.0.10-10.1.0.19\", # staff\n", "");
    check(first(|it| it.pools.push("10.1.0.40".into())), "now\n", "now\n  \"10.1.0.40\",\n");
    check(first(|it| it.prefix = "10.1.0.0/23".into()), "'10.1.0.0/24'", "\"10.1.0.0/23\"");
    check(
        first(|it| drop(it.options.insert("interface-mtu".into(), 1400.into()))),
        "[\"10.1.0.1\"]\n",
        "[\"10.1.0.1\"]\noptions.interface-mtu = 1400\n",
    );
    let wider = entry(json!({"range": "10.2.0.20-10.2.0.99", "classes": ["phones"]}));
    check(
        Edit::SetPool(name("Lab"), "10.2.0.20-10.2.0.29".into(), Some(wider)),
        "2.0.29",
        "2.0.99",
    );
    check(Edit::SetOption("domain-name".into(), Some("a.org".into())), "example.net", "a.org");
    check(
        Edit::SetOption("domain-name".into(), None),
        "domain-name = \"example.net\" # ours\n",
        "",
    );
    let own = &TEXT[TEXT.find("# Lent").unwrap_or(0)..TEXT.find("[options]").unwrap_or(0)];
    check(Edit::RemoveSubnet(name("10.1.0.0/24"), None), own, "");
}

#[test]
fn a_new_subnet_comes_after_all_parts_of_the_last_one() {
    let new = json!({"prefix": "10.3.0.0/24", "options": {"routers": ["10.3.0.1"]}, "vlan": 3,
        "pool": [{"range": "10.3.0.9", "classes": ["phones"]}]});
    let written = "[[subnet]]\nprefix = \"10.3.0.0/24\"\nvlan = 3\n\
        options = { routers = [\"10.3.0.1\"] }\n\n\
        [[subnet.pool]]\nrange = \"10.3.0.9\"\nclasses = [\"phones\"]\n";
    assert_eq!(apply(TEXT, &Edit::AddSubnet(entry(new))), format!("{TEXT}\n{written}"));
    let plain = Edit::AddSubnet(entry(json!({"prefix": "10.3.0.0/24"})));
    assert_eq!(apply("", &plain), "[[subnet]]\nprefix = \"10.3.0.0/24\"\n");
    assert_eq!(apply("# Ours\n", &plain), "# Ours\n\n[[subnet]]\nprefix = \"10.3.0.0/24\"\n");
    let inline = "subnet = [{ prefix = \"10.1.0.0/24\" }]\n";
    assert_eq!(apply(inline, &plain), inline.replace("}]", "}, { prefix = \"10.3.0.0/24\" }]"));
}

#[test]
fn each_of_several_files_keeps_its_own_objects() {
    let more = "[[subnet]]\nprefix = '10.5.0.0/24'\n[options]\ninterface-mtu = 1400\n";
    let join = |one: &str, other: &str| {
        ops_config_file::join_files([("a.toml", one), ("b.toml", other)].into_iter())
    };
    let text = join(TEXT, more);
    assert_eq!((objects(&text).subnets.len(), objects(&text).options.len()), (3, 2));
    let edit = Edit::SetOption("interface-mtu".into(), Some(1300.into()));
    assert_eq!(apply(&text, &edit), join(TEXT, &more.replace("1400", "1300")));
    let note = "a\n#=== c.toml ===\n[[hook]]\n\"\"\" \\";
    let text = apply(&text, &changed(&text, "Lab", |it| it.note = Some(note.into())));
    assert_eq!(objects(&text).subnets[1].note.as_deref(), Some(note));
    assert!(text.ends_with(&format!("#=== b.toml ===\n{more}")), "{text}");
}

#[test]
fn only_changes_of_the_same_subnet_conflict() {
    let vlan = |subnet, number| changed(TEXT, subnet, |it| it.vlan = Some(number));
    let text = apply(TEXT, &vlan("Lab", 2));
    assert!(
        vlan("Lab", 2).apply(&text, Family::Ipv4, None).expect("it is made already").is_empty()
    );
    assert_eq!(objects(&apply(&text, &vlan("10.1.0.0", 1))).subnets[1].vlan, Some(2));
    assert_eq!(
        refusal(&text, &vlan("Lab", 3), None),
        "subnet Lab has been changed or removed since it was read"
    );
    let twin = Edit::AddSubnet(entry(json!({"prefix": "10.2.0.0/24"})));
    assert!(refusal(TEXT, &twin, None).contains("10.2.0.0/24 already"));
}

#[test]
fn a_subnet_is_found_in_the_vpn_of_its_network() {
    let text = "[[network]]\nname = 'n'\nvpn = 'red'\n\
        [[subnet]]\nprefix = '10.1.0.0/24'\nnetwork = 'n'\nname = 'a'\n\
        [[subnet]]\nprefix = '10.1.0.0/24'\nname = 'a'\n\
        [[subnet]]\nprefix = '10.2.0.0/24'\nname = '10.1.0.0'\n";
    let find = |text_of_name, vpn| objects(text).find_subnet(&SubnetName::new(text_of_name, vpn));
    assert_eq!((find("10.1.0.0", None), find("10.1.0.0/24", Some("red"))), (Ok(1), Ok(0)));
    assert_eq!(find("a", Some("red")), Ok(0));
    assert!(matches!(find("a", None), Err(EditError::Wrong(_))));
}

#[test]
fn classes_keep_their_order_unless_one_is_moved() {
    let names = |text: &str| Vec::from_iter(objects(text).classes.into_iter().map(|it| it.name));
    let class = |name: &str| entry::<ClassEntry>(json!({"name": name, "lease": {"max": "2d"}}));
    let text = apply(TEXT, &Edit::AddClass(class("last"), None));
    let text = apply(&text, &Edit::AddClass(class("first"), Some("phones".into())));
    assert_eq!(names(&text), ["first", "phones", "last"]);
    let moved =
        Edit::PutClass(class("last"), Some("first".into())).apply(&text, Family::Ipv4, None);
    let moved = moved.expect("it fits");
    assert_eq!(names(&moved.text), ["last", "first", "phones"]);
    assert_eq!((moved.added.len(), moved.changed.len(), moved.removed.len()), (0, 1, 0));
}

#[test]
fn comments_move_with_their_class() {
    let first = "[[class]]\nname = 'a' # ours\n";
    let second =
        "\n# Phones\n[[class]] # since May\nname = 'b' # lent\n[class.lease]\nmax = '2d'\n";
    let edit =
        Edit::PutClass(entry(json!({"name": "b", "lease": {"max": "2d"}})), Some("a".into()));
    let moved = apply(&format!("{first}\n# The others\n{second}"), &edit);
    assert_eq!(moved, format!("{second}{first}\n# The others\n\n"));
    let join = |one: &str, other: &str| {
        ops_config_file::join_files([("a.toml", one), ("b.toml", other)].into_iter())
    };
    assert!(apply(&join(first, second), &edit).contains(&format!("{second}{first}")));
    let (a, b) =
        ("\n  { name = 'a' }, # ours", "\n  # Phones\n  { name = 'b', lease.max = '2d' }, # lent");
    assert_eq!(apply(&format!("class = [{a}{b}\n]\n"), &edit), format!("class = [{b}{a}\n]\n"));
}

#[test]
fn comments_stay_with_their_pool() {
    let wider = changed(TEXT, "10.1.0.0", |it| it.pools = vec!["10.1.0.20-10.1.0.99".into()]);
    assert!(apply(TEXT, &wider).contains("[\n  # guests\n  \"10.1.0.20-10.1.0.99\", # for now\n]"));
    let range = "10.1.0.20-10.1.0.29";
    let ruled = entry(json!({"range": range, "classes": ["phones"]}));
    let edit = Edit::SetPool(name("10.1.0.0"), range.into(), Some(ruled));
    assert!(apply(TEXT, &edit).contains("\n\n# guests\n# for now\n[[subnet.pool]]\n"));
    let alone = format!(
        "class = [{{ name = 'phones' }}]\n[[subnet]]\nprefix = '10.1.0.0/24'\n# guests\npools = ['{range}'] # for now\n"
    );
    assert!(apply(&alone, &edit).contains("'\n\n# guests\n# for now\n[[subnet.pool]]\n"));
}

#[test]
fn what_others_depend_on_is_named() {
    let twin = Edit::AddSubnet(entry(json!({"prefix": "10.3.0.0/24", "name": "Lab"})));
    assert!(refusal(TEXT, &twin, None).starts_with("subnet 10.2.0.0/24 is already named Lab"));
    let used = Edit::RemoveClass("phones".into(), None);
    assert!(
        refusal(TEXT, &used, None)
            .starts_with("a pool in subnet 10.2.0.0/24 is restricted to class")
    );
}

#[test]
fn reservations_take_the_keys_of_leases() {
    let subnet =
        |keys| entry::<SubnetEntry>(json!({"prefix": "10.3.0.0/24", "reservation": [keys]}));
    let own = json!({"remote-id": "r", "address": "10.3.0.3"});
    assert_eq!(subnet(json!({"remote_id": "r", "ip": "10.3.0.3"})), subnet(own));
}

#[test]
fn a_synchronisation_touches_only_its_label_and_can_be_repeated() {
    let sync = |prefixes: &[&str]| {
        let entries = prefixes.iter().map(|prefix| entry(json!({"prefix": prefix})));
        Edit::SyncSubnets("north".into(), entries.collect())
    };
    let edited = sync(&["10.3.0.0/24"]).apply(TEXT, Family::Ipv4, Some("north")).expect("it fits");
    assert_eq!(
        (edited.added.join(" "), edited.removed.join(" ")),
        ("10.3.0.0/24".into(), "10.1.0.0/24".into())
    );
    assert_eq!(objects(&edited.text).subnets[0], objects(TEXT).subnets[1]);
    let again = sync(&["10.3.0.0/24"]).apply(&edited.text, Family::Ipv4, None).expect("it fits");
    assert!(again.is_empty() && again.text == edited.text);
    assert!(refusal(TEXT, &sync(&["10.2.0.0/24"]), None).contains("does not have the label"));
    assert!(refusal(TEXT, &sync(&["10.3.0.0/24"; 2]), None).contains("is listed twice"));
}

#[test]
fn a_limited_caller_cannot_reach_other_subnets() {
    let text = apply(TEXT, &changed(TEXT, "Lab", |it| it.network = Some("lab".into())));
    let text = apply(&text, &changed(&text, "Lab", |it| it.labels.push("south".into())));
    let check = |edit: Edit, expected: &str| {
        let error = edit.apply(&text, Family::Ipv4, Some("north")).expect_err("it is refused");
        assert!(matches!(&error, EditError::OutsideLabel(it) if it.contains(expected)), "{error}");
    };
    let own = |change: fn(&mut SubnetEntry)| changed(&text, "10.1.0.0", change);
    own(|it| it.vlan = Some(7)).apply(&text, Family::Ipv4, Some("north")).expect("it is its own");
    check(changed(&text, "Lab", |it| it.labels.push("north".into())), "10.2.0.0/24 does not");
    check(Edit::RemoveSubnet(name("Lab"), None), "10.2.0.0/24 does not");
    check(Edit::SetPool(name("Lab"), "10.2.0.10-10.2.0.19".into(), None), "10.2.0.0/24 does not");
    check(own(|it| it.labels.clear()), "10.1.0.0/24 does not");
    check(own(|it| it.network = Some("lab".into())), "is on the same link as 10.2.0.0/24");
    check(own(|it| drop(it.clients.insert("name_suffix".into(), "a.org".into()))), "DNS");
    check(own(|it| it.reservation.push(entry(json!({"hostname": "wpad"})))), "DNS");
    check(own(|it| it.clients = entry(json!({"dns": {"client_domain": true}}))), "DNS");
    check(
        own(|it| it.labels.push("south".into())),
        "the label `south` is already used by other \
        subnets",
    );
    let namesake = json!({"prefix": "10.3.0.0/24", "name": "Lab"});
    check(
        Edit::SyncSubnets("north".into(), vec![entry(namesake)]),
        "another subnet is already named Lab",
    );
    let in_vpn = json!({"prefix": "10.2.0.0/24", "vpn": "red", "labels": ["north"]});
    check(Edit::AddSubnet(entry(in_vpn)), "VPN red does not exist");
    check(Edit::RemoveClass("phones".into(), None), "all subnets");
    check(Edit::SetOption("domain-name".into(), None), "all subnets");
}

#[test]
fn problems_name_subnets_and_not_their_positions() {
    let wide = Edit::AddSubnet(entry(json!({"prefix": "10.2.0.0/25", "pools": ["10.9.0.1"]})));
    let edited = wide.apply(TEXT, Family::Ipv4, None).expect("it fits");
    let problems = network("", &edited.text).expect_err("it overlaps").problems;
    let texts: Vec<String> = problems.iter().map(|problem| edited.explain(problem)).collect();
    assert!(texts[0].contains("overlaps 10.2.0.0/24 in subnet 10.2.0.0/24;"), "{texts:?}");
    assert!(texts[1].starts_with("subnet 10.2.0.0/25, pools[0]: "), "{texts:?}");
}

#[test]
fn entries_have_all_keys_that_the_file_has() {
    fn check<T: serde::de::DeserializeOwned + std::fmt::Debug>(tables: &str) {
        let error = network("", &format!("{tables}\nzzzzzzzz = 1")).expect_err("it is unknown");
        let of_entry = from_value::<T>(json!({"zzzzzzzz": 1})).expect_err("too").to_string();
        let reason = &error.problems[0].reason;
        let words = reason.rsplit([':', ';']).next().unwrap_or_default().split(", ").skip(1);
        let keys: Vec<&str> = words.map(|key| key.trim_matches([' ', '`'])).collect();
        assert!(keys.len() > 5, "{reason}");
        keys.iter().for_each(|key| assert!(of_entry.contains(&format!("`{key}`")), "{key}"));
    }
    check::<SubnetEntry>("[[subnet]]\nprefix = '10.0.0.0/24'");
    check::<PoolEntry>("[[subnet]]\nprefix = '10.0.0.0/24'\n[[subnet.pool]]\nrange = '10.0.0.9'");
    check::<PrefixPoolEntry>("[[prefix_pool]]\nname = 'a'\nprefix = 'fd00::/40'\nlength = 56");
    check::<ClassEntry>("[[class]]\nname = 'a'");
}

fn any_keys() -> impl Strategy<Value = Keys> {
    let key = || prop::sample::select(vec!["routers", "range", "a.b", "", "match"]);
    let object =
        move |inner| prop::collection::vec((key(), inner), 0..4).prop_map(Value::from_iter);
    let leaf = prop_oneof![
        "[a#\"'\\\\\n\r\u{7f}]{0,3}|a{60}".prop_map(Value::from),
        any::<i64>().prop_map(Value::from)
    ];
    let value = leaf.prop_recursive(3, 12, 3, move |inner| {
        prop_oneof![prop::collection::vec(inner.clone(), 0..3).prop_map(Value::from), object(inner)]
    });
    object(value.boxed()).prop_map(entry)
}

proptest! {
    #[test]
    fn the_text_has_what_was_written_and_nothing_else_changes(
        steps in prop::collection::vec(
            (0..4usize, any_keys(), prop::collection::vec(any_keys(), 0..3), 0..4usize), 1..5),
    ) {
        let mut text = TEXT.to_owned();
        for (position, options, when, pools) in steps {
            let before = objects(&text);
            let mut wanted = before.subnets.clone();
            if position >= wanted.len() {
                wanted.push(entry(json!({"prefix": format!("10.{}.0.0/24", wanted.len() + 1)})));
            }
            let position = position.min(wanted.len() - 1);
            let own = &mut wanted[position];
            own.pools.resize(pools, "10.0.0.1".into());
            own.pool.resize(pools, PoolEntry { when: when.clone(), ..PoolEntry::default() });
            (own.options, own.when) = (options, when);
            text = Edit::PutSubnet(name(&own.prefix), own.clone()).apply(&text, Family::Ipv4, None)?.text;
            let after = NetworkObjects::read(&text, Family::Ipv4);
            prop_assert!(after.is_ok(), "{}", text);
            let mut after = after?;
            after.subnets[position].version = wanted[position].version.clone();
            prop_assert_eq!((after.subnets, after.classes), (wanted, before.classes), "{}", text);
            prop_assert_eq!(after.options, before.options);
        }
    }
}
