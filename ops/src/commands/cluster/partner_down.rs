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
    /// Show what the command would do, without changing anything
    #[arg(long)]
    check: bool,
    /// Renew the leases in this member's database even if the member has been isolated for longer
    /// than the maximum client lead time (`cluster.mclt`). This is safe only if the other members
    /// have not reassigned any addresses in the meantime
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
        "member {} is restarting as the only member of the cluster; once it is serving clients, \
         `cluster status` will show its mode as `sole`",
        cluster.member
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
            format!("\n  {}, last heard from {seconds} s ago", label_in(cluster, other.id))
        }
        None => {
            format!("\n  {}, not heard from since this member started", label_in(cluster, other.id))
        }
    });
    let names = String::from_iter(names);
    let mut wait = display_duration(case.wait_seconds);
    wait.extend(case.ipv6_wait_seconds.map(|it| format!(" (IPv6: {})", display_duration(it))));
    let mut text = format!(
        "By continuing, you confirm that these members are POWERED OFF, not just \
         unreachable:{names}\n\
         {me} will continue as the only voter and will grant leases with the full configured \
         lease time.\n\
         The cluster's recovery counter, which increases with every restore or partner-down \
         declaration, will be set to {}.\n\
         The other members' free addresses, and addresses whose leases they may have renewed, \
         will not be reassigned for {wait}.\n\
         If another member is still serving, two clients can get the same address; the conflict \
         will be reported when that member reconnects.\n\
         To bring another member back, you must run `cluster rejoin` on it; restarting it is not \
         enough.",
        case.epoch
    );
    if !case.lossy {
        text.push_str(
            "\nDo not start the failed server on a network where it can reach clients but cannot \
             reach this server: both servers would assign addresses independently.",
        );
    }
    if case.lossy {
        text.push_str(&format!(
            "\nPOSSIBLE DATA LOSS: the cluster had more than two members, so the other members \
             may have granted leases that {me} never saw.\n\
             At last contact, this member was {} log entries behind. During the waiting period \
             shown above, addresses with expired leases will not be assigned, even to their \
             previous clients.",
            case.entries_behind
        ));
    }
    if case.authority_over && renews_known {
        text.push_str(&format!(
            "\n{me} has exceeded the time limit for serving without a quorum, so its lease \
             database may be out of date.\n\
             Because you specified --renew-known-leases, it will renew the leases in that \
             database anyway. If the other members\n\
             have reassigned any of the leased addresses, two clients will have the same address."
        ));
    } else if case.authority_over {
        text.push_str(&format!(
            "\n{me} has exceeded the time limit for serving without a quorum. During the waiting \
             period shown above,\n\
             existing leases will not be renewed, and new clients will not be served. To serve \
             all clients sooner, run `leasehold cluster resume`."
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
        let plain = ["member 2, last heard from 70 s ago", "will be set to 3", "POWERED OFF"];
        check(&case, &plain, &["DATA LOSS", "time limit"]);
        let lossy = PartnerDownCase { lossy: true, entries_behind: 17, ..case.clone() };
        check(&lossy, &["DATA LOSS", "17 log entries behind"], &["time limit", "IPv6"]);
        let longer = PartnerDownCase { ipv6_wait_seconds: Some(7200), ..lossy.clone() };
        check(&longer, &["(IPv6: 2"], &[]);
        let over = PartnerDownCase { authority_over: true, ..lossy };
        check(&over, &["DATA LOSS", "member 1 has exceeded the time limit"], &[]);
    }
}
