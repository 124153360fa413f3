//! Cases that `tests/differential/lease_scripts.py` cannot compare with the original servers.

use super::*;
use ops_api::events::PreviousHostnames;
use ops_config::value::client_text;
use serde_json::json;

fn event(name: &[u8], reason: Option<&str>) -> EventEntry {
    let event = json!({
        "id": "1-2-3", "reason": reason,
        "lease": {
            "ip": "10.0.0.9", "vpn": "red", "begin": 100, "mac": "32/", "member": 1,
            "hostname": client_text(name),
        },
        "details": {"lease_seconds": u32::MAX, "relay_agent_information": "0102000a"},
    });
    serde_json::from_value(event).unwrap()
}

fn renamed(from: &[u8], to: &[u8]) -> EventEntry {
    let previous = PreviousHostnames { hostname: client_text(from), assigned_hostname: None };
    EventEntry { previous: Some(previous), ..event(to, None) }
}

#[test]
fn a_change_that_a_script_cannot_see_causes_no_call() {
    let mut recorded = renamed(b"a", b"b");
    recorded.assigned_hostname = Some("printer".to_owned());
    recorded.previous.as_mut().unwrap().assigned_hostname = Some("printer".to_owned());
    let mut looked_up = renamed(b"a", b"b");
    looked_up.details.as_mut().unwrap().reserved_hostname = Some("printer".to_owned());
    for event in [recorded, looked_up, renamed(b"pc\0", b"pc")] {
        for style in [Style::Dnsmasq, Style::Kea] {
            assert!(style.calls(&event, 100).unwrap().is_empty(), "{style:?}: {event:?}");
        }
    }
}

#[test]
fn no_octet_of_a_name_reaches_the_program_unchecked() {
    for name in (0..=u8::MAX).flat_map(|octet| [[octet, b'a'], [b'a', octet]]) {
        for style in [Style::Dnsmasq, Style::Kea] {
            let events = [event(&name, None), renamed(&name, b"other")];
            let calls =
                Vec::from_iter(events.iter().flat_map(|event| style.calls(event, 100).unwrap()));
            for value in
                calls.iter().flat_map(|call| call.arguments.iter().chain(call.variables.values()))
            {
                let is_plain =
                    value.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
                assert!(is_plain && !value.starts_with(['-', '.']), "{style:?}: {value:?}");
            }
        }
    }
}

#[test]
fn dnsmasq_style_describes_an_infinite_infiniband_lease_in_a_vpn() {
    let call = Style::Dnsmasq.calls(&event(b"", None), 100).unwrap().remove(0);
    assert_eq!(call.arguments, ["add", "20-", "10.0.0.9"]);
    let expected = json!({
        "DNSMASQ_CIRCUIT_ID": "0x000a", "DNSMASQ_LEASE_EXPIRES": "0",
        "LEASE_EVENT_ID": "1-2-3", "LEASE_VPN": "red",
    });
    assert_eq!(json!(call.variables), expected);
}

#[test]
fn every_end_of_a_lease_has_a_kea_hook_point() {
    let hook_points = |reason| {
        let calls = Style::Kea.calls(&event(b"", Some(reason)), 100).unwrap();
        Vec::from_iter(calls.into_iter().flat_map(|call| call.arguments))
    };
    assert_eq!(hook_points("expired"), ["lease4_expire"]);
    assert_eq!(hook_points("declined"), ["lease4_decline"]);
    for reason in ["released", "reset", "moved"] {
        assert_eq!(hook_points(reason), ["lease4_release", "leases4_committed"]);
    }
}
