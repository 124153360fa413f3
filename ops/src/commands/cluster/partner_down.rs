//! `leasehold cluster partner-down`: continues with this member alone, because the others are lost.

use crate::client::{AdminClient, AdminTarget};
use crate::terminal::confirmation::confirm;
use anyhow::Result;
use clap::Args;
use ops_api::cluster::{CLUSTER_PATH, Cluster, MemberMode};
use ops_api::partner_down::{PARTNER_DOWN_PATH, PartnerDown, PartnerDownCase};
use ops_config::value::display_duration;

#[derive(Debug, Args)]
pub(crate) struct PartnerDownArguments {
    /// Only show the consequences
    #[arg(long)]
    check: bool,
    /// Renew known leases although this member was cut off for longer than `cluster.mclt`. Only
    /// safe if the others gave no address to another client since
    #[arg(long)]
    renew_known_leases: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &PartnerDownArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    if cluster.mode == MemberMode::Sole {
        println!("member {} is already the only one: nothing to do", cluster.member);
        return Ok(());
    }
    let case: PartnerDownCase = api.get(PARTNER_DOWN_PATH)?;
    let renew_known_leases = arguments.renew_known_leases;
    let consequences = consequences(cluster.member, &case, renew_known_leases);
    if arguments.check {
        println!("{consequences}");
        return Ok(());
    }
    confirm(arguments.yes, &consequences)?;
    assert(&api, &case, renew_known_leases)?;
    println!(
        "member {} starts again and begins epoch {} alone; `cluster status` shows mode sole when it \
         serves",
        cluster.member, case.epoch
    );
    Ok(())
}

/// Starts a partner-down for this case.
pub(super) fn assert(
    api: &AdminClient,
    case: &PartnerDownCase,
    renew_known_leases: bool,
) -> Result<()> {
    let PartnerDownCase { epoch, lossy, entries_behind, .. } = *case;
    let body = PartnerDown { epoch, lossy, entries_behind, renew_known_leases };
    api.post::<PartnerDownCase>(PARTNER_DOWN_PATH, &body).map(drop)
}

/// Returns the consequences of a partner-down, as a text for the operator.
pub(super) fn consequences(me: u64, case: &PartnerDownCase, renews_known: bool) -> String {
    let names = case.others.iter().map(|other| match other.heard_seconds_ago {
        Some(seconds) => format!("member {} (last message {seconds} s ago)", other.id),
        None => format!("member {} (no message since this one started)", other.id),
    });
    let names = names.collect::<Vec<_>>().join(", ");
    let mut wait = display_duration(case.wait_seconds);
    wait.extend(case.ipv6_wait_seconds.map(|it| format!(" (IPv6: {})", display_duration(it))));
    let mut text = format!(
        "You assert that {names} will not serve anybody any more: SWITCHED OFF, not only out of \
         reach. Member {me} begins\nepoch {} as the only voter and serves in full. What the others \
         owned or may have extended stays unused for {wait}.\nIf one of them still serves, two \
         clients can get one address; the conflict is shown when it comes back.\nThe others can \
         not come back as they are: each needs `cluster rejoin`.",
        case.epoch
    );
    if !case.lossy {
        text.push_str(
            "\nDo not start the lost server where it reaches clients but not this one: it would serve \
             them.",
        );
    }
    if case.lossy {
        text.push_str(&format!(
            "\nLOSSY: this was more than a pair, so the others may have promised what member {me} \
             never saw. It was last known to\nbe {} log entries behind. Until the wait is over an \
             address whose lease has ended goes to nobody, not even its last client.",
            case.entries_behind
        ));
    }
    if case.authority_over && renews_known {
        text.push_str(&format!(
            "\nThe authority of member {me} had run out, and you ask it to renew the leases that it \
             knows. If the others gave one of\nthese addresses to another client since, both will \
             have it."
        ));
    } else if case.authority_over {
        text.push_str(&format!(
            "\nThe authority of member {me} had run out: until the wait is over it renews only what \
             it promises from now on, and gives\nno new client an address. To serve all clients \
             before then, use `leasehold cluster resume`."
        ));
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use ops_api::partner_down::UnreachableMember;

    #[test]
    fn an_operator_is_told_what_the_case_is() {
        let case = PartnerDownCase {
            epoch: 3,
            others: vec![UnreachableMember { id: 2, heard_seconds_ago: Some(70) }],
            lossy: false,
            authority_over: false,
            entries_behind: 0,
            wait_seconds: 3660,
            ipv6_wait_seconds: None,
        };
        let check = |case: &PartnerDownCase, words: &[&str], absent: &[&str]| {
            let text = consequences(1, case, false);
            words.iter().for_each(|word| assert!(text.contains(word), "{word}: {text}"));
            absent.iter().for_each(|word| assert!(!text.contains(word), "{word}: {text}"));
        };
        let plain = ["member 2 (last message 70 s ago)", "epoch 3", "SWITCHED OFF"];
        check(&case, &plain, &["LOSSY", "authority"]);
        let lossy = PartnerDownCase { lossy: true, entries_behind: 17, ..case.clone() };
        check(&lossy, &["LOSSY", "17 log entries behind"], &["authority", "IPv6"]);
        let longer = PartnerDownCase { ipv6_wait_seconds: Some(7200), ..lossy.clone() };
        check(&longer, &["(IPv6: 2"], &[]);
        let over = PartnerDownCase { authority_over: true, ..lossy };
        check(&over, &["LOSSY", "authority of member 1 had run out"], &[]);
    }
}
