//! UEFI HTTP boot. The firmware ignores a boot file URL unless the reply also has the vendor class
//! `HTTPClient`.

use replication_ledger::OptionValue6;
use server_wire::v6::{Message, OptionCode};
use std::sync::LazyLock;

const HTTP_CLIENT: &[u8] = b"HTTPClient";
/// The enterprise number that UEFI uses (343), and the length of [`HTTP_CLIENT`].
const HEADER: [u8; 6] = [0, 0, 0x01, 0x57, 0, HTTP_CLIENT.len() as u8];

static VENDOR_CLASS: LazyLock<OptionValue6> = LazyLock::new(|| {
    OptionValue6::new(OptionCode::VENDOR_CLASS.0, [&HEADER, HTTP_CLIENT].concat())
});

/// Returns the vendor class that this client needs in addition to its configured options.
pub(super) fn missing_vendor_class<'o>(
    message: &Message<'_>,
    configured: impl Iterator<Item = &'o OptionValue6> + Clone,
) -> Option<&'static OptionValue6> {
    let find = |code: OptionCode| configured.clone().find(|option| option.code == code.0);
    let is_missing = is_http(&find(OptionCode::BOOTFILE_URL)?.data)
        && find(OptionCode::VENDOR_CLASS).is_none()
        && message.options.all(OptionCode::VENDOR_CLASS).any(is_http_client);
    is_missing.then(|| &*VENDOR_CLASS)
}

fn is_http(url: &[u8]) -> bool {
    let scheme = url.split(|octet| *octet == b':').next().unwrap_or_default();
    scheme.eq_ignore_ascii_case(b"http") || scheme.eq_ignore_ascii_case(b"https")
}

fn is_http_client(vendor_class: &[u8]) -> bool {
    vendor_class.get(HEADER.len()..).is_some_and(|text| text.starts_with(HTTP_CLIENT))
}
