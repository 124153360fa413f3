//! A member as an operator names it in a command: by its id or by its name.

use anyhow::{Result, bail};
use ops_api::cluster::{Cluster, Member};
use std::convert::Infallible;
use std::str::FromStr;

/// The id or the name of a member. A number is always an id.
#[derive(Clone, Debug)]
pub(crate) struct NamedMember(String);

impl FromStr for NamedMember {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<NamedMember, Infallible> {
        Ok(NamedMember(text.to_owned()))
    }
}

impl NamedMember {
    /// Returns the id. An unknown id is left to the API, which also knows removed members.
    pub(crate) fn id_in(&self, cluster: &Cluster) -> Result<u64> {
        let NamedMember(name) = self;
        if let Ok(id) = name.parse() {
            return Ok(id);
        }
        let found: Vec<_> = cluster.members.iter().filter(|member| member.name == *name).collect();
        match found[..] {
            [member] => Ok(member.id),
            [] if cluster.members.is_empty() => {
                bail!(
                    "there is no member `{name}`, because the member that you are connected to \
                     does not belong to a cluster"
                )
            }
            [] => {
                let all = cluster.members.iter().map(|it| format!("{} ({})", it.name, it.id));
                let all = all.collect::<Vec<_>>().join(", ");
                bail!("there is no member `{name}`; the members are {all}")
            }
            _ => {
                let ids: Vec<String> = found.iter().map(|member| member.id.to_string()).collect();
                bail!("members {} are all named `{name}`; specify one by its ID", ids.join(" and "))
            }
        }
    }
}

/// Identifies a member in a message. Names need not be unique, so the id is included.
pub(super) fn label(member: &Member) -> String {
    format!("{} (member {})", member.name, member.id)
}

/// Returns the [`label`] of a member, or only its id if the cluster does not list it.
pub(super) fn label_in(cluster: &Cluster, id: u64) -> String {
    let member = cluster.members.iter().find(|member| member.id == id);
    member.map_or_else(|| format!("member {id}"), label)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_must_be_that_of_one_member_and_a_number_is_an_id() {
        let member =
            |(id, name): (u64, &str)| Member { id, name: name.into(), ..Member::default() };
        let members = [(1, "a"), (2, "1"), (3, "b"), (4, "b")].map(member).into();
        let cluster = Cluster { members, ..Cluster::default() };
        let check = |text: &str, expected: Result<u64, &str>| {
            let found = NamedMember(text.into()).id_in(&cluster).map_err(|it| it.to_string());
            assert_eq!(found, expected.map_err(str::to_owned));
        };
        assert_eq!([4, 9].map(|id| label_in(&cluster, id)), ["b (member 4)", "member 9"]);
        check("a", Ok(1));
        check("1", Ok(1));
        check("9", Ok(9));
        check("b", Err("members 3 and 4 are all named `b`; specify one by its ID"));
        check("c", Err("there is no member `c`; the members are a (1), 1 (2), b (3), b (4)"));
    }
}
