//! `leasehold cluster replace`: removes a lost member, and prints how a new one joins.

use super::named_member::{NamedMember, label, label_in};
use super::{consequences_of_removing, next_member, partner_down};
use crate::client::{AdminClient, AdminTarget, escape};
use crate::terminal::confirmation::confirm;
use crate::terminal::plural::counted;
use anyhow::{Context, Result, bail};
use clap::Args;
use ops_api::cluster::{
    CLUSTER_PATH, Cluster, JOIN_TOKEN_PATH, JoinToken, Member, MemberMode, REMOVE_PATH,
    TargetMember,
};
use ops_api::partner_down::{PARTNER_DOWN_PATH, PartnerDownCase};
use std::time::{Duration, Instant};

/// The time that a member has to start again as the only one.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const LOOK_EVERY: Duration = Duration::from_millis(250);

#[derive(Debug, Args)]
pub(crate) struct ReplaceArguments {
    /// The name or ID of the member to replace
    #[arg(value_name = "MEMBER")]
    member: NamedMember,
    /// Show what the command would do, without changing anything
    #[arg(long)]
    check: bool,
    /// Do not ask for confirmation
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &ReplaceArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let id = arguments.member.id_in(&cluster)?;
    let lost = lost_member(&cluster, id)?;
    let has_quorum = matches!(cluster.mode, MemberMode::Quorum | MemberMode::Sole);
    let case = match has_quorum {
        true => None,
        false => Some(api.get::<PartnerDownCase>(PARTNER_DOWN_PATH)?),
    };
    let text = match &case {
        None => consequences_of_removing(&cluster, id),
        Some(case) => format!(
            "There is no quorum without {}, so {} must continue as the only member of the \
             cluster.\n\
             {}\n\
             {}",
            label(lost),
            label_in(&cluster, cluster.member),
            locked(lost, case.wait_seconds),
            partner_down::consequences(&cluster, case, false)
        ),
    };
    if arguments.check {
        println!("{text}");
        return Ok(());
    }
    if arguments.yes {
        println!("{text}");
    }
    confirm(arguments.yes, &text)?;
    match &case {
        None => {
            let body = TargetMember { member: Some(id) };
            let _: Cluster = api.post(REMOVE_PATH, &body)?;
        }
        Some(case) => {
            partner_down::assert(&api, case, false)?;
            wait_until_sole(&arguments.target)?;
        }
    }
    println!("{} was removed", label(lost));
    // The member may have started again with another address.
    let api = AdminClient::new(&arguments.target)?;
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let path = format!("{JOIN_TOKEN_PATH}?invite={}", escape(&lost.name));
    let token: JoinToken = api.post(&path, &serde_json::json!({}))?;
    println!("{}\n\n{}", next_member(&cluster, Some(&lost.role)), token.token);
    Ok(())
}

/// Returns the member, if it may be removed as lost.
fn lost_member(cluster: &Cluster, id: u64) -> Result<&Member> {
    let member = cluster.members.iter().find(|member| member.id == id);
    let member = member.with_context(|| {
        format!("there is no member {id}; `leasehold cluster status` lists the members")
    })?;
    if member.contact || id == cluster.member {
        bail!(
            "{} is still reachable. To replace it anyway, add the new member to the cluster \
             first, then run `leasehold cluster drain {id}` and `leasehold cluster remove {id}`",
            label(member)
        );
    }
    Ok(member)
}

/// Returns the text about the addresses that stay unused for a while.
pub(super) fn locked(member: &Member, wait_seconds: u64) -> String {
    let until = jiff::Timestamp::now().as_second().saturating_add_unsigned(wait_seconds);
    let until = jiff::Timestamp::from_second(until).unwrap_or(jiff::Timestamp::MAX);
    let until = until.to_zoned_datetime(jiff::tz::TimeZone::system()).strftime("%H:%M %Z on %F");
    match member.free_addresses {
        0 => format!("{} has no free addresses.", label(member)),
        free => {
            format!(
                "{} allocated to {} cannot be assigned to clients until {until}.",
                counted(free, "free address"),
                label(member)
            )
        }
    }
}

fn wait_until_sole(target: &AdminTarget) -> Result<()> {
    let until = Instant::now() + START_TIMEOUT;
    loop {
        let cluster: Result<Cluster> =
            AdminClient::new(target).and_then(|api| api.get(CLUSTER_PATH));
        match cluster {
            Ok(cluster) if cluster.mode == MemberMode::Sole => return Ok(()),
            Ok(_) if Instant::now() >= until => {
                bail!("the member is not serving clients yet; `leasehold cluster status` shows why")
            }
            Err(error) if Instant::now() >= until => return Err(error),
            _ => std::thread::sleep(LOOK_EVERY),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_member_without_contact_is_lost() {
        let member = |id, contact| Member { id, contact, ..Member::default() };
        let members = vec![member(1, true), member(2, false), member(3, true)];
        let cluster = Cluster { member: 1, members, ..Cluster::default() };
        let check = |id, expected: Result<(), &str>| match (lost_member(&cluster, id), expected) {
            (Ok(found), Ok(())) => assert_eq!(found.id, id),
            (Err(error), Err(words)) => assert!(error.to_string().contains(words), "{error}"),
            (found, _) => panic!("{id}: {found:?}"),
        };
        check(2, Ok(()));
        check(1, Err("is still reachable"));
        check(3, Err("is still reachable"));
        check(4, Err("no member 4"));
    }

    #[test]
    fn locked_addresses_are_counted_with_their_end() {
        let member = Member { id: 2, name: "b".into(), free_addresses: 7, ..Member::default() };
        let text = locked(&member, 3600);
        assert!(
            text.starts_with(
                "7 free addresses allocated to b (member 2) cannot be assigned to clients until "
            ),
            "{text}"
        );
        let none = Member { free_addresses: 0, ..member };
        assert_eq!(locked(&none, 3600), "b (member 2) has no free addresses.");
    }
}
