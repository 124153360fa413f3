//! The options and header fields in an expression.

use super::{Answer, ExpressionReader};
use crate::condition::{Field, Kind};
use crate::names::{option_code, relay_code, relay_field};
use crate::term::Term;
use crate::v6::options as options6;
use crate::v6::vendor::ENTERPRISE_LEN;
use server_wire::v6::OptionCode;

/// An option or a sub-option in an expression.
pub(super) struct OptionField {
    pub(super) field: Field,
    /// True if `.text` returns its value.
    is_string: bool,
}

/// Fields of the header, each with the number of zeros by which Kea widens it to four octets. The
/// interface and the addresses of the datagram have no names here.
const HEADER: [(&str, &str, Kind, usize); 7] = [
    ("pkt4.mac", "chaddr", Kind::Octets, 0),
    ("pkt4.ciaddr", "ciaddr", Kind::Address, 0),
    ("pkt4.giaddr", "giaddr", Kind::Address, 0),
    ("pkt4.transid", "xid", Kind::Number, 0),
    ("pkt4.hlen", "hlen", Kind::Number, 3),
    ("pkt4.htype", "htype", Kind::Number, 3),
    ("pkt4.msgtype", "message-type", Kind::Number, 3),
];

const NOT_A_STRING: &str = "Kea has not decoded this option as a string, so `.text` returned a \
    formatted description instead of its octets. Check whether the test ever matched, and use \
    `.hex` to compare the octets.";
const NO_SUB_OPTIONS: &str = "Kea either had not decoded the sub-options of this option when it \
    evaluated the test, or decodes them in a format that Leasehold expressions do not support. \
    Check whether the test ever matched.";

/// The option space of option 82.
const RELAY_SPACE: &str = "dhcp-agent-options-space";

impl ExpressionReader<'_> {
    /// Parses the value of an option or a header field, if one follows.
    pub(super) fn field_value(&mut self) -> Answer<Option<Term>> {
        let Some(OptionField { field, is_string }) = self.field()? else {
            if self.is_ipv6 {
                return Ok(self.part6());
            }
            let header = HEADER.into_iter().find(|(old, ..)| self.takes_word(old));
            return Ok(header.map(|(_, name, kind, zeros)| {
                Term::concat([vec![0; zeros].into(), Term::field(name, kind)])
            }));
        };
        let is_first_text = self.is_ipv6 && (self.takes(".data[0]") || self.takes(".data"));
        if is_first_text && self.takes("[") {
            return Err(
                "Expressions can access only the first data item (index 0) of a vendor class \
                     option."
                    .to_owned(),
            );
        }
        if self.rest.starts_with(".text") && !is_string {
            return Err(NOT_A_STRING.to_owned());
        }
        if is_first_text || self.takes(".hex") || self.takes(".text") {
            return Ok(Some(Term::Field(field)));
        }
        Err("Only the `.hex` or `.text` value of an option can be imported.".to_owned())
    }

    /// Parses `option[60]`, `option[43].option[1]`, `relay4[1]`, `vendor[4491]` or
    /// `vendor[4491].option[1]`.
    pub(super) fn field(&mut self) -> Answer<Option<OptionField>> {
        if self.is_ipv6 {
            return self.field6();
        }
        let dictionary = self.dictionary;
        let is_string = |space: &str, code: u8| dictionary.is_string(space, code.into());
        let found = |name: String, is_string| {
            Ok(Some(OptionField { field: Field::new(name, Kind::Any), is_string }))
        };
        if self.takes("relay4[") {
            let code = relay_code(self.index()?)
                .ok_or("The expression refers to an unknown sub-option.")?;
            return found(relay_field(code), is_string(RELAY_SPACE, code));
        }
        if self.takes("vendor[") {
            let enterprise: u32 =
                self.index()?.parse().map_err(|_| "Expected an enterprise number.")?;
            // In Kea, the enterprise number 0 stands for any.
            return match (enterprise, self.inner_option()?) {
                (0, None) => found("option.125".to_owned(), false),
                (0, Some(_)) => Err("A vendor sub-option needs an enterprise number.".to_owned()),
                (_, None) => found(format!("option.125.{enterprise}"), false),
                (_, Some(code)) => found(
                    format!("option.125.{enterprise}.{code}"),
                    is_string(&format!("vendor-{enterprise}"), code),
                ),
            };
        }
        if !self.takes("option[") {
            return Ok(None);
        }
        let name = self.index()?;
        let code: u8 = name
            .parse()
            .ok()
            .or_else(|| option_code(name))
            .ok_or("The expression refers to an unknown option.")?;
        // Kea defers decoding these options, because a class can redefine them.
        let is_decoded = !(self.is_early && matches!(code, 43 | 224..=254));
        match self.inner_option()? {
            Some(inner) if code == 82 => found(relay_field(inner), is_string(RELAY_SPACE, inner)),
            Some(inner) => match dictionary.sub_option_space(code) {
                Some(space) if is_decoded && !matches!(code, 124 | 125) => {
                    found(format!("option.{code}.{inner}"), is_string(&space, inner))
                }
                _ => Err(NO_SUB_OPTIONS.to_owned()),
            },
            None => found(
                format!("option.{}", self.definitions.name(code)),
                is_decoded && is_string("dhcp4", code),
            ),
        }
    }

    /// Parses a link-address or an enterprise number.
    fn part6(&mut self) -> Option<Term> {
        if self.takes("relay6[-1].linkaddr") || self.takes("relay6[0].linkaddr") {
            return Some(Term::field("link-address", Kind::Address6));
        }
        let numbers = [
            ("vendor.enterprise", OptionCode::VENDOR_OPTS),
            ("vendor-class.enterprise", OptionCode::VENDOR_CLASS),
        ];
        let (_, code) = numbers.into_iter().find(|(old, _)| self.takes(old))?;
        Some(options6::field("option6", code.0).whole().slice(0, Some(ENTERPRISE_LEN)).into())
    }

    /// Parses `option[15]`, `relay6[0].option[37]`, or a field for [`crate::v6::vendor`]. The
    /// importer reports that our `relay6` is the relay agent nearest to the client.
    fn field6(&mut self) -> Answer<Option<OptionField>> {
        let vendors = [("vendor-class[", "option.124"), ("vendor[", "option.125")];
        if let Some((_, option)) = vendors.into_iter().find(|(old, _)| self.takes(old)) {
            let enterprise = self.index()?.replace('*', "0");
            let mut name = format!("{option}.{enterprise}");
            let mut is_string = false;
            if self.takes(".option[") {
                let code = self.index()?;
                let space = format!("vendor-{enterprise}");
                is_string = code.parse().is_ok_and(|code| self.dictionary.is_string(&space, code));
                name = format!("{name}.{code}");
            }
            return Ok(Some(OptionField { field: Field::new(name, Kind::Any), is_string }));
        }
        let layers = [
            ("option[", "option6"),
            ("relay6[-1].option[", "relay6"),
            ("relay6[0].option[", "relay6"),
        ];
        let Some((_, layer)) = layers.into_iter().find(|(old, _)| self.takes(old)) else {
            return Ok(None);
        };
        let name = self.index()?;
        let code = name.parse().ok().or_else(|| options6::option_code(name));
        let code = code.ok_or("The expression refers to an unknown option.")?;
        let is_string = self.dictionary.is_string("dhcp6", code);
        Ok(Some(OptionField { field: options6::field(layer, code), is_string }))
    }

    fn inner_option(&mut self) -> Answer<Option<u8>> {
        match self.takes(".option[") {
            true => self.index()?.parse().map(Some).map_err(|_| {
                "Sub-options in an expression must \
                    be specified by numeric code."
                    .into()
            }),
            false => Ok(None),
        }
    }
}
