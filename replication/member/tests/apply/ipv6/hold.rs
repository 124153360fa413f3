//! Prefixes that are kept for their lines.

use super::*;

const HOLD_SECONDS: u32 = 86_400;

fn holding(seconds: u32) -> Settings {
    let mut settings = settings6(56);
    settings.ipv6.subnets[0].clients.hold_seconds = seconds;
    settings
}

/// The lease of `100::/56` on line 7 has expired just now.
fn held() -> Cluster {
    let mut cluster = Cluster::with_ipv6(holding(HOLD_SECONDS));
    assert!(is_bound(cluster.grant6(on_line(7, cluster.bind6(prefix("100::/56"), 1)))));
    cluster.go_on(VALID_SECONDS + 5, &[A, B]);
    cluster
}

#[test]
fn a_held_prefix_goes_only_to_its_line_and_the_history_has_the_true_end() {
    let mut cluster = held();
    let ends = cluster.table.events.iter().filter_map(|(_, event)| event.ended_holding());
    assert_eq!(ends.map(|it| it.end).collect::<Vec<_>>(), [time(cluster.now)]);
    assert!(!cluster.table.awaits_settling());
    cluster.go_on(HOLD_SECONDS - 100, &[A, B]);
    assert_eq!(cluster.lease6("100::/56", 2), refused(Refusal::NotYetFree));
    assert!(is_bound(cluster.grant6(on_line(7, cluster.bind6(prefix("100::/56"), 3)))));
}

#[test]
fn a_hold_ends_by_time_by_an_operator_and_with_its_pool() {
    let check = |lease: &str, end: fn(&mut Cluster)| {
        let mut cluster = held();
        cluster.now += 1;
        end(&mut cluster);
        cluster.go_on(1, &[A, B]);
        assert!(is_bound(cluster.lease6(lease, 2)));
    };
    check("100::/56", |cluster| cluster.now += u64::from(HOLD_SECONDS));
    check("100::/60", |cluster| cluster.change_to(settings6(60)));
    check("100::/56", |cluster| {
        let known = cluster.table.binding6(GLOBAL, prefix("100::/56")).cloned();
        let Binding { address, client, cltt, .. } = known.expect("it is held");
        cluster.done(A, Command::Vacate { address, client, cltt });
    });
}

#[test]
fn a_shorter_hold_counts_for_prefixes_that_are_held_already() {
    for (seconds, left) in [(0, 0), (500, 0), (3000, 2000), (2 * HOLD_SECONDS, HOLD_SECONDS - 1000)]
    {
        let mut cluster = held();
        cluster.go_on(1000, &[A, B]);
        cluster.change_to(holding(seconds));
        if left > 0 {
            cluster.go_on(left - 100, &[A, B]);
            assert_eq!(cluster.lease6("100::/56", 2), refused(Refusal::NotYetFree), "{seconds}");
        }
        cluster.go_on(100, &[A, B]);
        assert!(is_bound(cluster.lease6("100::/56", 2)), "{seconds}");
    }
}

#[test]
fn a_merge_does_not_turn_a_hold_into_a_lease() {
    // Entries of version 7 must replay as 0.2.0 applied them.
    for (version, is_leased) in [(7, true), (8, false)] {
        let mut cluster = Cluster::with_ipv6(holding(HOLD_SECONDS));
        cluster.done(A, Command::RaiseVersion { version: Version(version) });
        let bind = on_line(7, cluster.bind6(prefix("100::/56"), 1));
        assert!(is_bound(cluster.grant6(bind.clone())));
        let (mut gate, mut now) = isolated(&cluster, Narrowing::default());
        let renewed = gate.promise(5, &cluster.table, &promise(bind), now, PromiseLimit::Open);
        let record = renewed.ok().flatten().expect("a renewal").record;
        cluster.go_on(VALID_SECONDS + 100, &[A, B]);
        now.running = now.running.plus_millis(i64::from(VALID_SECONDS + 100) * 1000);
        for merge in replication_member::plan_merges([record], 0, now) {
            cluster.command(A, merge);
        }
        cluster.go_on(1, &[A, B]);
        let state = cluster.state6(prefix("100::/56"));
        assert_eq!(state == Some(BindingState::Active), is_leased, "version {version}");
        assert!(!is_bound(cluster.lease6("100::/56", 2)), "the line keeps its prefix");
    }
}

#[test]
fn a_line_holds_only_its_newest_prefix() {
    let mut cluster = held();
    cluster.done(A, Command::RaiseVersion { version: Version(8) });
    for lease in ["100:100::/56", "100:200::/56"] {
        cluster.now += 5;
        assert!(is_bound(cluster.grant6(on_line(7, cluster.bind6(prefix(lease), 1)))));
    }
    cluster.go_on(VALID_SECONDS + 6, &[A, B]);
    let states = ["100::/56", "100:100::/56", "100:200::/56"].map(|it| cluster.state6(prefix(it)));
    assert_eq!(states, [BindingState::Free, BindingState::Free, BindingState::Expired].map(Some));
}
