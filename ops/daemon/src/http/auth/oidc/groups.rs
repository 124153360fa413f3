//! Chooses the role of a person who is in several groups.

use ops_api::tokens::Permission;
use ops_config::OidcGroup;

/// Returns the person's group with the highest role. Among equals, the first in member.toml wins.
pub(super) fn strongest<'g>(known: &'g [OidcGroup], own: &[String]) -> Option<&'g OidcGroup> {
    let own = known.iter().rev().filter(|group| own.contains(&group.name));
    own.max_by_key(|group| Permission::from(group.role))
}
