//! `leasehold cluster partner-down`: continues with this member alone, because the others are lost.

use super::named_member::label_in;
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
    /// Renew known leases even though this member was isolated for longer than `cluster.mclt`. Safe
    /// only if the others have not reassigned any address since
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
        println!("member {} is already the only member: nothing to do", cluster.member);
        return Ok(());
    }
    let case: PartnerDownCase = api.get(PARTNER_DOWN_PATH)?;
    let renew_known_leases = arguments.renew_known_leases;
    let consequences = consequences(&cluster, &case, renew_known_leases);
    if arguments.check {
        println!("{consequences}");
        return Ok(());
    }
    confirm(arguments.yes, &consequences)?;
    assert(&api, &case, renew_known_leases)?;
    println!(
        "member {} is restarting as the only member, in epoch {}; `cluster status` shows the mode \
         `sole` when it is serving",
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
pub(super) fn consequences(
    cluster: &Cluster,
    case: &PartnerDownCase,
    renews_known: bool,
) -> String {
    let me = label_in(cluster, cluster.member);
    let names = case.others.iter().map(|other| match other.heard_seconds_ago {
        Some(seconds) => {
            format!("\n  {}, last message {seconds} s ago", label_in(cluster, other.id))
        }
        None => {
            format!("\n  {}, no message since this member started", label_in(cluster, other.id))
        }
    });
    let names = String::from_iter(names);
    let mut wait = display_duration(case.wait_seconds);
    wait.extend(case.ipv6_wait_seconds.map(|it| format!(" (IPv6: {})", display_duration(it))));
    let mut text = format!(
        "You confirm that these members are POWERED OFF, not just unreachable:{names}\n\
         {me} continues as the only voter, in epoch {}, with normal lease times.\n\
         Addresses that the others owned or may have renewed are held for {wait}.\n\
         If another member is still serving, two clients can get the same address; the conflict is \
         reported when it returns.\n\
         The other members cannot simply restart: each needs `cluster rejoin`.",
        case.epoch
    );
    if !case.lossy {
        text.push_str(
            "\nDo not start the lost server where it can reach clients but not this server: it \
             would serve them.",
        );
    }
    if case.lossy {
        text.push_str(&format!(
            "\nLOSSY: the cluster had more than two members, so the others may have granted \
             leases that {me} never saw. It was last known to\nbe {} log entries behind. \
             Until the hold-down ends, an address whose lease has expired is not assigned, even \
             to its last client.",
            case.entries_behind
        ));
    }
    if case.authority_over && renews_known {
        text.push_str(&format!(
            "\n{me} had exceeded its time limit without a quorum, and you are asking it to \
             renew the leases in its database. If the others\nhave reassigned one of these \
             addresses, two clients will have the same address."
        ));
    } else if case.authority_over {
        text.push_str(&format!(
            "\n{me} had exceeded its time limit without a quorum. Until the hold-down \
             ends, existing leases are not renewed, and\nnew clients are not served. To serve all \
             clients sooner, use `leasehold cluster resume`."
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
            let text = consequences(&Cluster { member: 1, ..Cluster::default() }, case, false);
            words.iter().for_each(|word| assert!(text.contains(word), "{word}: {text}"));
            absent.iter().for_each(|word| assert!(!text.contains(word), "{word}: {text}"));
        };
        let plain = ["member 2, last message 70 s ago", "epoch 3", "POWERED OFF"];
        check(&case, &plain, &["LOSSY", "time limit"]);
        let lossy = PartnerDownCase { lossy: true, entries_behind: 17, ..case.clone() };
        check(&lossy, &["LOSSY", "17 log entries behind"], &["time limit", "IPv6"]);
        let longer = PartnerDownCase { ipv6_wait_seconds: Some(7200), ..lossy.clone() };
        check(&longer, &["(IPv6: 2"], &[]);
        let over = PartnerDownCase { authority_over: true, ..lossy };
        check(&over, &["LOSSY", "member 1 had exceeded its time limit"], &[]);
    }
}
