use super::VendorSubOptions::{Merge, Replace};
use super::*;

const LEVELS: &str = "
    [[when]]
    match = 'known'
    options.vi-vendor-specific.9.1 = 'w'
    [[when6]]
    match = 'known'
    options.vendor-opts.9.1 = 'w'
    [[network]]
    name = 'cable'
    options.vi-vendor-specific.9.2 = 'n'
    options6.vendor-opts.9.2 = 'n'
    [[subnet]]
    prefix = '10.0.0.0/24'
    network = 'cable'
    options.vi-vendor-specific.9.3 = 's'
    [[subnet6]]
    prefix = '2001:db8::/64'
    network = 'cable'
    options.vendor-opts.9.3 = 's'
";

fn read(text: &str, default: VendorSubOptions) -> Settings {
    crate::network_with_default("network.toml", text, default).expect("it is valid").0
}

/// Returns the last octet of each value, and whether it merges. Both families must agree.
fn stored(settings: &Settings) -> (String, Vec<bool>) {
    let [ipv4, ipv6] = [VendorOption::V4, VendorOption::V6].map(|family| {
        let own = values(settings).filter(|(option, ..)| *option == family);
        own.map(|(_, data, merges)| (char::from(data[data.len() - 1]), merges)).unzip()
    });
    assert_eq!(ipv4, ipv6);
    ipv4
}

#[test]
fn a_subnet_keeps_the_values_that_it_inherits_from_in_order_of_precedence() {
    let (unconditional, conditional) = ("sn", "snw");
    assert_eq!(
        stored(&read(LEVELS, Merge)),
        ([unconditional, conditional].concat(), vec![true; 5])
    );
    assert_eq!(stored(&read(LEVELS, Replace)), ("s".into(), vec![false]));
}

#[test]
fn a_raw_value_inherits_nothing() {
    let text = LEVELS
        .replace("vi-vendor-specific.9.3 = 's'", "v = { code = 125, value = '0x0000000903030173' }")
        .replace("vendor-opts.9.3 = 's'", "v = { code = 17, value = '0x000000090003000173' }");
    assert_eq!(stored(&read(&text, Merge)), ("s".into(), vec![false]));
}

#[test]
fn the_key_overrides_the_default() {
    let with = |value| format!("[cluster]\nvendor_sub_options = '{value}'{LEVELS}");
    assert_eq!(read(&with("replace"), Merge), read(LEVELS, Replace));
    assert_eq!(read(&with("merge"), Replace), read(LEVELS, Merge));
}

#[test]
fn an_edit_keeps_the_active_behavior() {
    for (version, text, active, expected) in [
        (7, "", Replace, Replace),
        (8, "", Replace, Merge),
        (8, LEVELS, Replace, Replace),
        (8, LEVELS, Merge, Merge),
    ] {
        let (version, settings) = (Version(version), read(text, active));
        let globals = Globals { version, settings, ..Globals::default() };
        assert_eq!(VendorSubOptions::for_edit(&globals), expected);
    }
}

#[test]
fn only_a_switch_of_existing_options_is_reported() {
    let (none, old, new) = (read("", Merge), read(LEVELS, Replace), read(LEVELS, Merge));
    assert_eq!(none, read("", Replace));
    for (active, next, expected) in [(&old, &new, "will be merged"), (&new, &old, "no longer")] {
        let text = vendor_options_change(active, next).expect("a change");
        assert!(text.contains(expected), "{text}");
        assert!(text.ends_with("option 125, enterprise 9: sub-options 1, 2, 3"), "{text}");
    }
    for (active, next) in [(&new, &new), (&none, &new), (&new, &none)] {
        assert_eq!(vendor_options_change(active, next), None);
    }
}

/// `server-rules` recognizes a host's table by this text.
#[test]
fn a_host_stores_its_table_as_compact_json_and_without_the_flag() {
    let entry = r#"{"name": "modem", "mac": ["02:00:00:00:00:01"],
        "options": {"vi-vendor-specific": {"9": {"1": "h"}}}}"#;
    let globals = Globals { settings: read(LEVELS, Merge), ..Globals::default() };
    let host = crate::host(&serde_json::from_str(entry).expect("JSON"), &globals).expect("a host");
    assert!(host.options_source.contains(r#""9":{"#) && !host.options[0].merges);
}

#[test]
fn a_file_with_too_many_entries_for_merging_stays_valid() {
    for subnet in ["subnet", "subnet6"] {
        let text = LEVELS.to_owned() + &format!("[[{subnet}.when]]\nmatch = 'known'\n").repeat(64);
        let (settings, warnings) = crate::network_with_warnings("", &text).expect("it is valid");
        assert!(warnings[0].reason.contains("not merged"), "{warnings:?}");
        assert_eq!(settings, read(&text, Replace));
        assert_eq!(settings, read(&text, VendorSubOptions::for_apply(Version(8))));
        assert!(crate::network_with_default("", &text, Merge).is_err(), "an edit must not switch");
        assert!(
            crate::network("", &format!("cluster.vendor_sub_options = 'merge'{text}")).is_err()
        );
    }
}
