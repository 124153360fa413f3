use super::check::{Evidence, UnsharedPool, judge};
use super::relays::Relay;
use super::report::Abilities;
use ops_api::cluster::{Cluster, Drain, Member, MemberMode, MemberRole};
use replication_ledger::VpnNumber;
use server_rules::coverage::{ClientPath, Reach};

/// Returns the obstacles of each member, after a change to a healthy dual-stack cluster.
fn obstacles(roles: &str, change: impl FnOnce(&mut [Member], &mut Evidence)) -> Vec<String> {
    let member = |(id, role)| Member {
        id,
        name: format!("m{id}"),
        role: if role == 's' { MemberRole::Server } else { MemberRole::Witness },
        voter: true,
        contact: true,
        mode: Some(MemberMode::Quorum),
        ..Member::default()
    };
    let mut members: Vec<Member> = (1..).zip(roles.chars()).map(member).collect();
    let able = Abilities { has_ipv4: true, has_ipv6: true, tracks_paths: true, is_stopping: false };
    let servers = members.iter().map(|it| (it.id, able)).collect();
    let mut evidence = Evidence { has_ipv4: true, has_ipv6: true, servers, ..Evidence::default() };
    change(&mut members, &mut evidence);
    let result = judge(&Cluster { members, ..Cluster::default() }, &evidence);
    assert_eq!(result.redundant, result.members.iter().all(|it| it.can_stop));
    let kinds = result.members.iter().map(|it| it.obstacles.iter().map(|it| it.kind.to_string()));
    kinds.map(|kinds| Vec::from_iter(kinds).join(" ")).collect()
}

fn lose(member: &mut Member) {
    (member.contact, member.mode) = (false, None);
}

#[test]
fn a_member_can_stop_if_the_others_keep_a_server_and_a_quorum() {
    assert_eq!(obstacles("s", |_, _| ()), ["no_other_server"]);
    assert_eq!(obstacles("ss", |_, _| ()), ["", ""]);
    assert_eq!(obstacles("ssw", |_, _| ()), ["", "", ""]);
    assert_eq!(obstacles("ssw", |it, _| lose(&mut it[2])), ["quorum", "quorum", "no_report"]);
    for (id, expected) in [
        (2, ["no_other_server quorum", "no_report", "quorum"]),
        (3, ["quorum", "quorum", "no_report"]),
    ] {
        let has_just_stopped = obstacles("ssw", |_, it| it.servers.retain(|other, _| *other != id));
        assert_eq!(has_just_stopped, expected);
    }
    assert_eq!(obstacles("ssw", |it, _| it[2].unreached_from = vec![2]), ["quorum", "", ""]);
    let alone = obstacles("ss", |it, _| {
        lose(&mut it[1]);
        it[0].mode = Some(MemberMode::Isolated);
    });
    assert_eq!(alone, ["no_other_server unmerged_leases quorum", "no_report"]);
    let stopping = obstacles("sss", |_, it| it.servers.entry(3).or_default().is_stopping = true);
    assert_eq!(stopping, ["quorum", "quorum", ""]);
}

#[test]
fn a_drained_server_does_not_count() {
    let drain = Drain {
        done: true,
        leads: false,
        buckets: 0,
        owned_addresses: 0,
        moving_addresses: 0,
        unsettled_members: 0,
        vote_needed: false,
    };
    let drained = obstacles("ss", |it, _| (it[1].drain, it[1].voter) = (Some(drain), false));
    assert_eq!(drained, ["no_other_server", ""]);
}

#[test]
fn the_other_server_needs_the_family_the_relay_agents_and_free_addresses() {
    let lacking = obstacles("ss", |_, it| it.servers.entry(2).or_default().has_ipv6 = false);
    assert_eq!(lacking, ["family", ""]);
    for (free, expected) in [(1, ""), (2, "addresses")] {
        let pool = UnsharedPool { first: None, free: [(1, free), (2, 0)].into() };
        assert_eq!(obstacles("ss", |_, it| it.unshared.push(pool)), [expected, ""]);
    }
    for (second, expected) in [
        (Some(Reach::Misses), "relay"),
        (Some(Reach::RepliesLost), "relay"),
        (Some(Reach::NotHeard), "unconfirmed_relay"),
        (None, ""),
    ] {
        let address = [192, 0, 2, 1].into();
        let relay = Relay {
            subnet: crate::inventory::cidr::Cidr::parse("10.0.0.0/24").expect("a prefix"),
            last_seen: Vec::new(),
            path: ClientPath { vpn: VpnNumber::GLOBAL, address, is_direct: false },
            vpn: None,
            is_exempt: false,
            is_known: true,
            servers: [(1, Some(Reach::Receives)), (2, second)].into(),
            last_client: 0,
        };
        assert_eq!(obstacles("ss", |_, it| it.gaps.push(relay)), [expected, ""]);
    }
}
