//! The objects of one revision of network.toml, and how callers name them.

use super::changes::EditError;
use super::entries::{ClassEntry, Keys, SubnetEntry, version_of};
use super::text::NetworkText;
use super::{Family, PrefixPoolEntry};
use crate::value;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt;

/// The objects in the order of the text, with the subnets and global options of one family.
#[derive(Debug, Default)]
pub struct NetworkObjects {
    /// The subnets.
    pub subnets: Vec<SubnetEntry>,
    /// The subnets of the other family.
    pub(super) other_subnets: Vec<SubnetEntry>,
    /// The prefix pools.
    pub prefix_pools: Vec<PrefixPoolEntry>,
    /// The classes.
    pub classes: Vec<ClassEntry>,
    /// The options of `[options]` or `[options6]`.
    pub options: Keys,
    /// The VPNs of those `[[network]]` that have one.
    network_vpns: BTreeMap<String, String>,
}

/// A subnet as a caller names it.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SubnetName {
    /// Its prefix, its first address or its name.
    pub text: String,
    /// Its VPN. Without it, a prefix or an address is in the global one.
    pub vpn: Option<String>,
}

impl SubnetName {
    /// Returns the one spelling that a prefix in a VPN has.
    pub fn new(text: &str, vpn: Option<&str>) -> SubnetName {
        let text = value::prefix(text)
            .map(|it| it.to_string())
            .or_else(|_| value::prefix6(text).map(|it| it.to_string()))
            .or_else(|_| value::address6(text).map(|it| it.to_string()))
            .unwrap_or_else(|_| text.to_owned());
        let vpn = vpn.filter(|vpn| !vpn.is_empty()).map(|vpn| match vpn.starts_with("0x") {
            true => vpn.to_ascii_lowercase().replace(':', ""),
            false => vpn.to_owned(),
        });
        SubnetName { text, vpn }
    }
}

impl fmt::Display for SubnetName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.vpn {
            Some(vpn) => write!(f, "{} in VPN {vpn}", self.text),
            None => f.write_str(&self.text),
        }
    }
}

impl NetworkObjects {
    /// Reads a valid network.toml. The entries have their versions.
    ///
    /// # Errors
    /// It is not valid.
    pub fn read(text: &str, family: Family) -> Result<NetworkObjects, EditError> {
        let mut objects =
            NetworkObjects::of(&NetworkText::parse(text).map_err(unreadable)?, family)?;
        objects.subnets.iter_mut().for_each(|entry| entry.version = Some(version_of(entry)));
        objects.classes.iter_mut().for_each(|entry| entry.version = Some(version_of(entry)));
        objects.prefix_pools.iter_mut().for_each(|entry| entry.version = Some(version_of(entry)));
        Ok(objects)
    }

    pub(super) fn of(text: &NetworkText<'_>, family: Family) -> Result<NetworkObjects, EditError> {
        let network_vpns = text.list("network").into_iter().filter_map(|network| {
            Some((network["name"].as_str()?.to_owned(), network["vpn"].as_str()?.to_owned()))
        });
        Ok(NetworkObjects {
            subnets: entries(text, family.subnets_key())?,
            other_subnets: entries(text, family.other().subnets_key())?,
            prefix_pools: entries(text, "prefix_pool")?,
            classes: entries(text, "class")?,
            options: text.table(family.options_key()),
            network_vpns: network_vpns.collect(),
        })
    }

    /// Returns the subnets of both families.
    pub(super) fn all_subnets(&self) -> impl Iterator<Item = &SubnetEntry> + Clone {
        self.subnets.iter().chain(&self.other_subnets)
    }

    /// Returns the prefix and the VPN of a subnet, which no other has.
    pub fn key(&self, entry: &SubnetEntry) -> SubnetName {
        let of_network = || self.network_vpns.get(entry.network.as_ref()?);
        SubnetName::new(&entry.prefix, entry.vpn.as_ref().or_else(of_network).map(String::as_str))
    }

    /// True if this name means this subnet.
    pub(super) fn is_named(&self, entry: &SubnetEntry, name: &SubnetName) -> bool {
        let key = self.key(entry);
        let is_prefix = key.text == name.text || key.text.split('/').next() == Some(&name.text);
        // A name that looks like an address must not stand in for another subnet.
        let is_name = entry.name.as_ref() == Some(&name.text)
            && value::prefix(&name.text).is_err()
            && value::address(&name.text).is_err()
            && value::range6(&name.text).is_err();
        is_prefix && key.vpn == name.vpn || is_name && (name.vpn.is_none() || key.vpn == name.vpn)
    }

    /// Returns the position of a subnet.
    ///
    /// # Errors
    /// No subnet has this name, or several.
    pub fn find_subnet(&self, name: &SubnetName) -> Result<usize, EditError> {
        let mut found =
            (0..self.subnets.len()).filter(|at| self.is_named(&self.subnets[*at], name));
        match (found.next(), found.next()) {
            (Some(position), None) => Ok(position),
            (None, _) => Err(EditError::NotFound(format!("subnet {name}"))),
            (Some(one), Some(other)) => Err(EditError::Wrong(format!(
                "both {} and {} are named {}; specify the prefix instead",
                self.key(&self.subnets[one]),
                self.key(&self.subnets[other]),
                name.text
            ))),
        }
    }

    /// Returns the position of a class.
    ///
    /// # Errors
    /// There is none with this name.
    pub fn find_class(&self, name: &str) -> Result<usize, EditError> {
        let position = self.classes.iter().position(|class| class.name == name);
        position.ok_or_else(|| EditError::NotFound(format!("class {name}")))
    }
}

fn entries<T: DeserializeOwned>(text: &NetworkText<'_>, key: &str) -> Result<Vec<T>, EditError> {
    text.list(key).into_iter().map(|it| serde_json::from_value(it).map_err(unreadable)).collect()
}

/// The cause is left out, because it may quote a secret.
pub(super) fn unreadable(_: impl std::error::Error) -> EditError {
    EditError::Wrong("the stored configuration is corrupt; apply network.toml again".to_owned())
}
