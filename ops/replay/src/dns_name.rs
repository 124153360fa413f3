//! Compares the DNS updates that two replies announce in their Client FQDN options.

use crate::cause::{Cause, Difference};
use ops_config::value::client_text;
use server_wire::{ClientFqdn, FLAG_S};

/// Returns the name for which the server updates the forward record.
fn updated_name(option: Option<ClientFqdn<'_>>) -> Option<String> {
    let labels = option.filter(|option| option.flags & FLAG_S != 0)?.labels()?;
    client_text(&labels.join(&b"."[..]).to_ascii_lowercase())
}

pub(crate) fn compare(
    old: Option<ClientFqdn<'_>>,
    new: Option<ClientFqdn<'_>>,
) -> Option<Difference> {
    let [old, new] = [old, new].map(updated_name);
    let text = |name: Option<String>| name.unwrap_or_else(|| "(no update)".to_owned());
    (old != new).then(|| Difference::new(Cause::DnsName, "", text(old), text(new)))
}
