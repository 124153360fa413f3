//! Turns encoded options into `option-data`. Values that Kea would spell differently are shown in
//! hexadecimal, which it accepts for every option.

use super::OptionData;
use crate::reply::plain_hex;
use ops_config::edit::Family;
use ops_import::kea_option_name;
use replication_ledger::{OptionValue, OptionValue6, Sending};
use server_wire::{OptionCode, v6};

/// Kea has no notation for computed options, so only constant options and sub-options are shown.
pub(crate) fn option_data4(options: &[OptionValue]) -> Vec<OptionData> {
    use server_wire::Format::*;
    let constant =
        options.iter().filter(|option| option.computed.is_empty() || !option.data.is_empty());
    let shown = constant.map(|option| {
        let format = OptionCode(option.code).definition().map(|known| known.format).filter(|it| {
            matches!(it, Boolean | U8 | U8List | U16 | U16List | U32 | I32 | Text)
                || matches!(it, Address | AddressList | AddressesOrNone | DomainName | DomainList)
        });
        let texts = format.and_then(|it| {
            checked(it.print_text(&option.data), &option.data, |texts| it.parse_text(texts).ok())
        });
        item(Family::Ipv4, option.code.into(), option.sending, &option.data, texts)
    });
    shown.collect()
}

pub(crate) fn option_data6(options: &[OptionValue6]) -> Vec<OptionData> {
    use v6::Format::*;
    let constant =
        options.iter().filter(|option| option.computed.is_empty() || !option.data.is_empty());
    let shown = constant.map(|option| {
        let format =
            v6::OptionCode(option.code).definition().map(|known| known.format).filter(|it| {
                matches!(it, U8 | U16List | RefreshTime | RetransmissionTime | Text | Url)
                    || matches!(it, AddressList | DomainName | DomainList)
            });
        let texts = format.and_then(|it| {
            checked(it.print_text(&option.data), &option.data, |texts| it.parse_text(texts).ok())
        });
        item(Family::Ipv6, option.code, option.sending, &option.data, texts)
    });
    shown.collect()
}

/// An option that was configured as raw bytes need not have its standard format.
fn checked(
    texts: Vec<String>,
    octets: &[u8],
    parse: impl Fn(&[&str]) -> Option<Vec<u8>>,
) -> Option<Vec<String>> {
    (parse(&Vec::from_iter(texts.iter().map(String::as_str)))? == octets).then_some(texts)
}

fn item(
    family: Family,
    code: u16,
    sending: Sending,
    octets: &[u8],
    texts: Option<Vec<String>>,
) -> OptionData {
    let name = kea_option_name(family, code);
    let texts =
        name.and(texts).map(|texts| Vec::from_iter(texts.iter().map(|it| it.replace(',', "\\,"))));
    OptionData {
        name: name.map(str::to_owned),
        code: Some(code),
        space: family.pick("dhcp4", "dhcp6").to_owned(),
        csv_format: texts.is_some() || octets.is_empty(),
        data: texts.map_or_else(|| plain_hex(octets), |texts| texts.join(", ")),
        always_send: sending == Sending::Always,
        never_send: sending == Sending::Never,
        ..OptionData::default()
    }
}
