//! `[bootstrap]` of member.toml: the members of a cluster that forms itself.

use crate::member::path;
use crate::peer_address::PeerAddress;
use ops_config_file::{ConfigValue, Section};
use replication_ledger::Role;
use std::path::{Path, PathBuf};

/// The settings with which empty members find each other.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BootstrapConfig {
    /// All members, including this one. The first server creates the cluster.
    pub members: Vec<ListedMember>,
    /// The file with the shared secret.
    pub secret_file: PathBuf,
    /// The first network.toml.
    pub network: Option<PathBuf>,
    /// False if members may only join an existing cluster.
    pub create: bool,
}

/// One entry of `bootstrap.members`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ListedMember {
    /// Its `member.name`.
    pub name: String,
    /// The address of its peer port.
    pub address: PeerAddress,
    /// Its `member.role`.
    pub role: Role,
}

impl BootstrapConfig {
    /// Returns the entry with this name.
    pub fn listed(&self, name: &str) -> Option<&ListedMember> {
        self.members.iter().find(|member| member.name == name)
    }

    /// Returns the member that creates the cluster.
    pub fn founder(&self) -> Option<&ListedMember> {
        self.members.iter().find(|member| member.role == Role::Server)
    }
}

/// Reads the section. `own` has the name and the role of this member, if they are valid.
pub(crate) fn read(
    mut section: Section<'_>,
    base: &Path,
    own: Option<(&str, Role)>,
) -> Option<BootstrapConfig> {
    let example = "list all members, for example: members = [{ name = \"dhcp-a\", address = \
        \"192.0.2.1:6747\" }, …]";
    let members = section.need("members", example).and_then(|item| read_members(&item, own));
    let secret_file = section
        .need("secret_file", "specify a file containing at least 32 random characters")
        .and_then(|item| path(&item, base));
    let network = section.take("network").and_then(|item| path(&item, base));
    let create = section.take("create").and_then(|item| item.boolean()).unwrap_or(true);
    section.finish();
    Some(BootstrapConfig { members: members?, secret_file: secret_file?, network, create })
}

fn read_members(list: &ConfigValue<'_>, own: Option<(&str, Role)>) -> Option<Vec<ListedMember>> {
    let members: Vec<Option<ListedMember>> = list.items().iter().map(read_member).collect();
    let members: Vec<ListedMember> = members.into_iter().collect::<Option<_>>()?;
    for (position, ListedMember { name, address, .. }) in members.iter().enumerate() {
        if members[..position].iter().any(|it| it.name == *name || it.address == *address) {
            list.fail(format!("the name or address of {name} is listed twice"));
        }
    }
    if members.len() < 2 || members.iter().all(|member| member.role == Role::Witness) {
        list.fail(
            "the cluster needs at least two members, including at least one server; to set up a \
             single server, run `leasehold cluster init`",
        );
    }
    let (name, role) = own?;
    match members.iter().find(|member| member.name == name) {
        None => {
            list.fail(format!("this member is not listed; add {name}, or correct `member.name`"))
        }
        Some(listed) if listed.role != role => list.fail(format!(
            "{name} is listed as a {}, but `member.role` is {}",
            listed.role.as_str(),
            role.as_str()
        )),
        Some(_) => {}
    }
    Some(members)
}

fn read_member(item: &ConfigValue<'_>) -> Option<ListedMember> {
    let mut section = item.section()?;
    let name = section
        .need("name", "specify the member's name, as set in `member.name`")
        .and_then(|item| item.text());
    let address = section
        .need("address", "add a setting such as address = \"dhcp-a.example.net:6747\"")
        .and_then(|item| item.parse(PeerAddress::parse));
    let role =
        section.take("role").map_or(Some(Role::Server), |item| item.parse(crate::member::role));
    section.finish();
    Some(ListedMember { name: name?.to_owned(), address: address?, role: role? })
}

#[cfg(test)]
mod tests {
    const FILE: &str = r#"
        member = { name = "w", role = "witness", data_dir = "d" }
        peer = { listen = "0.0.0.0:6747" }
        [bootstrap]
        secret_file = "secret"
        members = [
          { name = "w", address = "w.example.net:6747", role = "witness" },
          { name = "a", address = "192.0.2.1:6747" },
        ]"#;

    #[test]
    fn the_list_gives_a_member_its_address_and_must_agree_with_its_settings() {
        let config = crate::member("m.toml", FILE).unwrap();
        assert_eq!(config.peer.advertise.to_string(), "w.example.net:6747");
        assert_eq!(config.bootstrap.unwrap().founder().unwrap().name, "a");
        for (from, to, expected) in [
            (r#""w", role"#, r#""x", role"#, "this member is not listed; add x"),
            (r#"6747", role = "witness""#, r#"6747""#, "w is listed as a server"),
            (r#"name = "a""#, r#"name = "w""#, "listed twice"),
            (r#"{ name = "a", address = "192.0.2.1:6747" },"#, "", "at least two members"),
            (
                r#"0:6747" }"#,
                r#"0:6747", advertise = "x:1" }"#,
                "`bootstrap.members` \
                (w.example.net:6747)",
            ),
            ("192.0.2.1:6747", "192.0.2.1", "m.toml:8: "),
        ] {
            let error = crate::member("m.toml", &FILE.replace(from, to)).unwrap_err().to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}
