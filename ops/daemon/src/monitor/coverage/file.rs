//! Stores relay coverage in the data directory.

use crate::process::{events, targets};
use crate::state_file::StateFile;
use ops_config::MemberConfig;
use server_rules::coverage::Coverage;
use storage::encoding;

const FILE: &str = "relay-coverage";

/// The file, and the DHCP addresses of this server that are stored with the coverage.
pub(super) struct CoverageFile {
    file: StateFile,
    addresses: String,
}

impl CoverageFile {
    /// Returns the file, its coverage, and whether this server had the same addresses back then.
    pub(super) fn open(config: &MemberConfig) -> (CoverageFile, Coverage, bool) {
        let (file, stored) =
            StateFile::open(&config.data_dir, FILE, |bytes| encoding::decode(bytes, FILE));
        let (stored_addresses, coverage): (String, Coverage) = stored.unwrap_or_default();
        let addresses = addresses_text(config);
        let has_same_addresses = stored_addresses == addresses;
        (CoverageFile { file, addresses }, coverage, has_same_addresses)
    }

    /// Returns the content for [`CoverageFile::write`], or `None` if there is nothing to store.
    pub(super) fn encode(&self, coverage: &Coverage) -> Option<Vec<u8>> {
        let is_needed = coverage.paths().next().is_some() || self.file.path().exists();
        is_needed.then(|| encoding::encode(&(&self.addresses, coverage)))
    }

    /// Replaces the file. A failure is only logged, because DHCP does not depend on it.
    pub(super) fn write(&mut self, bytes: &[u8]) {
        if let Err(error) = self.file.write(bytes) {
            tracing::warn!(target: targets::SERVE, event = events::COVERAGE_NOT_STORED, %error);
        }
    }
}

/// Describes where this server listens. The text is stored and compared, so its format is fixed.
fn addresses_text(config: &MemberConfig) -> String {
    let ipv4 = config.dhcp.as_ref().map(|dhcp| {
        let sockets = sockets_text(&dhcp.listen, &dhcp.interfaces, dhcp.vrf.as_deref());
        format!("({sockets}, {})", dhcp.server_id)
    });
    let ipv6 = config.dhcp6.as_ref().map(|dhcp6| {
        format!("({})", sockets_text(&dhcp6.listen, &dhcp6.interfaces, dhcp6.vrf.as_deref()))
    });
    format!("{} {}", optional(ipv4), optional(ipv6))
}

fn sockets_text(listen: &[impl ToString], interfaces: &[String], vrf: Option<&str>) -> String {
    let listen: Vec<String> = listen.iter().map(ToString::to_string).collect();
    let interfaces: Vec<String> = interfaces.iter().map(|name| quoted(name)).collect();
    format!("[{}], [{}], {}", listen.join(", "), interfaces.join(", "), optional(vrf.map(quoted)))
}

fn quoted(name: &str) -> String {
    format!("\"{}\"", name.replace('\\', "\\\\").replace('"', "\\\""))
}

fn optional(text: Option<String>) -> String {
    text.map_or_else(|| "None".to_owned(), |text| format!("Some({text})"))
}
