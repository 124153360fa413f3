//! `--subnet` of a listing, which is a prefix or the name of a subnet.

use crate::client::{AdminClient, RequestRefused, fill};
use crate::commands::pages::query;
use anyhow::Result;
use ops_api::network::SUBNET_PATH;
use ops_api::subnets6::SUBNET6_PATH;
use ops_config::edit::SubnetEntry;
use std::net::IpAddr;

/// Returns the parameters for IPv4 and for IPv6. A family without this subnet gets `None`.
pub(super) fn queries(
    api: &AdminClient,
    subnet: &Option<String>,
    vpn: &Option<String>,
) -> Result<[Option<String>; 2]> {
    let given = Some(query(&[("subnet", subnet), ("vpn", vpn)]));
    let Some(name) = subnet else { return Ok([given.clone(), given]) };
    match name.split('/').next().unwrap_or_default().parse() {
        Ok(IpAddr::V4(_)) => return Ok([given, None]),
        Ok(IpAddr::V6(_)) => return Ok([None, given]),
        Err(_) => {}
    }
    let find = |path| -> Result<String> {
        let url = format!("{}?{}", fill(path, name), query(&[("vpn", vpn)]));
        let SubnetEntry { prefix, vpn, .. } = api.get(&url)?;
        Ok(query(&[("subnet", &Some(prefix)), ("vpn", &Some(vpn.unwrap_or_default()))]))
    };
    let is_missing = |error: &anyhow::Error| {
        error.downcast_ref::<RequestRefused>().is_some_and(RequestRefused::is_not_found)
    };
    match [SUBNET_PATH, SUBNET6_PATH].map(find) {
        // An ambiguous name must not silently select the other family.
        [Err(error), _] if !is_missing(&error) => Err(error),
        [_, Err(error)] if !is_missing(&error) => Err(error),
        [Err(error), Err(_)] => Err(error),
        found => Ok(found.map(Result::ok)),
    }
}
