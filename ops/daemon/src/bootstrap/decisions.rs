//! Decides what an empty member does, and whom a member with a cluster admits.

use super::protocol::Answer;
use ops_api::cluster::{Cluster, MemberMode};
use ops_config::{BootstrapConfig, ListedMember};
use ops_status::WAS_REMOVED;

/// The next step of an empty member.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Step<'c> {
    Create,
    Join(&'c ListedMember, String),
    /// It waits, for this reason.
    Wait(String),
}

/// Returns the list in a form that members compare.
pub(super) fn list_of(config: &BootstrapConfig) -> String {
    let line = |it: &ListedMember| format!("{:?} {} {}\n", it.name, it.address, it.role.as_str());
    config.members.iter().map(line).collect()
}

/// Decides by the answers of the other members, or the reasons why there are none.
///
/// Only the first server creates a cluster, and only if every other member proves that it is empty.
/// A member that does not answer may have the cluster, so no timeout changes that.
pub(super) fn next_step<'c>(
    config: &BootstrapConfig,
    me: &str,
    answers: &[(&'c ListedMember, Result<Answer, String>)],
) -> Step<'c> {
    let (own_list, mut reasons) = (list_of(config), Vec::new());
    for (member, answer) in answers {
        let ListedMember { name, address, .. } = member;
        reasons.extend(match answer {
            Ok(Answer::Admitted(token)) => return Step::Join(member, token.clone()),
            Ok(Answer::Empty(list)) if *list == own_list => None,
            Ok(Answer::Empty(_)) => {
                Some(format!("{name} has a different `bootstrap.members` list"))
            }
            Ok(Answer::Refused(reason)) => Some(format!("{name} reports: {reason}")),
            Ok(Answer::Witness) => Some(format!(
                "{name} belongs to a cluster, but it is a witness, and only a server can admit \
                 members"
            )),
            Err(reason) => Some(format!("{name} at {address} {reason}")),
        });
    }
    let founder = config.founder().map_or("", |founder| &founder.name);
    match reasons.is_empty() {
        false => Step::Wait(reasons.join("; ")),
        true if founder != me => Step::Wait(format!("{founder} has not created the cluster yet")),
        true if !config.create => Step::Wait(
            "no member belongs to a cluster yet, and `bootstrap.create` is false".to_owned(),
        ),
        true => Step::Create,
    }
}

/// Decides whether a listed member may join. Returns true if it replaces one of its name.
///
/// # Errors
/// The reason, as a text for the operator.
pub(super) fn admits(
    caller: &ListedMember,
    cluster: &Cluster,
    is_barred: bool,
) -> Result<bool, String> {
    let name = &caller.name;
    let has_quorum = matches!(cluster.mode, MemberMode::Quorum | MemberMode::Sole);
    let replace = |obstacle| {
        format!(
            "{obstacle}. If the previous member named {name} is permanently lost, run `leasehold \
             cluster replace {name}` on a server"
        )
    };
    match cluster.members.iter().find(|member| member.name == *name) {
        Some(known) if known.contact => Err(format!("a member named {name} is already running")),
        Some(_) if !has_quorum => Err(replace("there is no quorum")),
        Some(known) if known.address != caller.address.to_string() => {
            Err(replace("the cluster has a different address on record for this member"))
        }
        Some(_) => Ok(true),
        None if is_barred => Err(format!(
            "{name} {WAS_REMOVED}. To add it again, use `leasehold cluster token` and \
             `cluster join`"
        )),
        None if !has_quorum => Err("there is no quorum".to_owned()),
        None => Ok(false),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ops_api::cluster::Member;
    use ops_config::PeerAddress;
    use replication_ledger::Role;

    fn config() -> BootstrapConfig {
        let listed = |name: &str, role| {
            let address = PeerAddress::Name(name.to_owned(), 1);
            ListedMember { name: name.to_owned(), address, role }
        };
        let members =
            vec![listed("w", Role::Witness), listed("a", Role::Server), listed("b", Role::Server)];
        BootstrapConfig { members, secret_file: "s".into(), network: None, create: true }
    }

    #[test]
    fn only_the_first_server_creates_and_only_if_all_others_are_empty() {
        let config = config();
        let empty = Ok(Answer::Empty(list_of(&config)));
        let all = [
            empty.clone(),
            Ok(Answer::Empty("another list".into())),
            Ok(Answer::Refused(String::new())),
            Ok(Answer::Witness),
            Ok(Answer::Admitted("token".into())),
            Err(String::new()),
        ];
        for (first, second) in all.iter().flat_map(|it| all.iter().map(move |other| (it, other))) {
            let answers =
                [(&config.members[0], first.clone()), (&config.members[2], second.clone())];
            for (me, create) in [("a", true), ("a", false), ("b", true)] {
                let step = next_step(&BootstrapConfig { create, ..config.clone() }, me, &answers);
                let may_create = me == "a" && create && [first, second] == [&empty, &empty];
                assert_eq!(step == Step::Create, may_create, "{me}: {answers:?}");
                assert_eq!(matches!(step, Step::Join(..)), [first, second].contains(&&all[4]));
            }
        }
    }

    #[test]
    fn a_name_is_replaced_only_at_its_address_and_with_a_quorum() {
        let decide = |mode, known: Option<(&str, bool)>, is_barred| {
            let member = |(address, contact): (&str, bool)| Member {
                name: "b".into(),
                address: address.into(),
                contact,
                ..Member::default()
            };
            let members = known.map(member).into_iter().collect();
            admits(
                &config().members[2],
                &Cluster { mode, members, ..Cluster::default() },
                is_barred,
            )
            .ok()
        };
        assert_eq!(decide(MemberMode::Quorum, None, false), Some(false));
        assert_eq!(decide(MemberMode::Quorum, None, true), None);
        assert_eq!(decide(MemberMode::Quorum, Some(("b:1", false)), true), Some(true));
        assert_eq!(decide(MemberMode::Quorum, Some(("b:1", true)), false), None);
        assert_eq!(decide(MemberMode::Quorum, Some(("b:2", false)), false), None);
        assert_eq!(decide(MemberMode::Isolated, Some(("b:1", false)), false), None);
    }
}
