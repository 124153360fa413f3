//! Options and boot fields whose value is an expression, and options that a changed parameter
//! request list forces on clients.

use super::Importer;
use super::composition::Target;
use super::expression::Moment;
use super::lexer::Token;
use super::operand::Answer;
use super::options::{DHCP, KnownOption};
use super::scope::{GLOBAL, Step, Values};
use super::statement::Statement;
use super::variables::{references, visit};
use crate::boot::{FILE, NEXT_SERVER, SERVER_NAME};
use crate::condition::{Condition, Kind};
use crate::options::Sending;
use crate::term::Term;
use ops_config::limits::CONDITIONALS_MAX;
use server_wire::{Format, OptionCode, v6};
use std::collections::BTreeSet;

pub(super) const REQUEST_LIST: u8 = 55;

/// The parameters that are boot fields, with the longest constant of each (RFC 2131 section 2).
pub(super) const BOOT_FIELDS: [(&str, &str, usize); 3] =
    [("filename", FILE, 127), ("server-name", SERVER_NAME, 63), ("next-server", NEXT_SERVER, 4)];

const UNCHECKED: &str = "This value is computed from the client's message. dhcpd sent any result, \
    but Leasehold omits one that is invalid for the option or field: text must be printable ASCII, \
    and a host or domain name must be valid in DNS. Use `hex(…)` for binary data.";
const NOT_PRINTABLE: &str = "Computed text must be printable ASCII, but this value contains other \
    characters. Remove them, and set the value with `compute`.";
const LEADING_ZERO: &str = "Because of a bug, dhcpd's `binary-to-ascii` writes a leading zero \
    before some large 32-bit numbers: in base 10, from 1,410,065,408. Leasehold does not. Remove \
    the zero from file names and constants that contain such a number.";
const LIST_REPLACED: &str = "The options in this list are now always sent. Unlike dhcpd, Leasehold \
    also sends the other options that a client requests. To withhold one, set `send = \"never\"`.";
const LISTS_ADD_UP: &str = "dhcpd used only the last parameter request list that applied to a \
    client. If several apply, Leasehold may also send the options that the others add.";

/// True if a value can contain characters that are not printable, even if its fields are text.
fn has_binary_constant(term: &Term) -> bool {
    let is_binary = |octets: &[u8]| octets.iter().any(|octet| !(0x20..0x7f).contains(octet));
    term.verbatim().iter().any(|part| part.constant().is_some_and(is_binary))
}

/// True if octets of the message reach the result without being converted to digits.
fn has_raw_field(term: &Term) -> bool {
    let is_raw = |part: &Term| part.constant().is_none() && references(part).is_empty();
    term.verbatim().iter().any(is_raw)
}

impl Importer<'_> {
    /// Reports each `binary-to-ascii` for which dhcpd miscounts the digits of large numbers.
    pub(super) fn report_leading_zeros(&mut self, statements: &[Statement<'_>]) {
        let is_affected = |tokens: &[Token<'_>]| {
            tokens[0].is_word("binary-to-ascii")
                && tokens[4].is_word("32")
                && !["2", "4", "8", "16"].iter().any(|base| tokens[2].is_word(base))
        };
        visit(statements, &mut |statement| {
            if statement.tokens.windows(5).any(is_affected) && !self.variables.only_logs(statement)
            {
                let statement = super::switch::without_labels(statement);
                self.report.changed(&statement.place, &statement.shown(), LEADING_ZERO);
            }
        });
    }

    /// Reads the expression after the `=` of an option or a parameter.
    pub(super) fn computed(&self, tokens: &[Token<'_>], moment: Moment) -> Answer<Term> {
        self.reader(tokens, moment).data().map_err(|reason| {
            format!(
                "{reason} Set the value with `compute`, or add a [[class]] for each possible value."
            )
        })
    }

    /// Reports a computed value that Leasehold may omit, although dhcpd sent it.
    fn check_format(
        &mut self,
        statement: &Statement<'_>,
        value: &Term,
        is_text: bool,
    ) -> Answer<()> {
        if value.constant().is_some() || !is_text && value.fixed_len() == Some(4) {
            return Ok(());
        }
        if is_text && has_binary_constant(value) {
            return Err(NOT_PRINTABLE.to_owned());
        }
        if has_raw_field(value) && (is_text || *value != Term::Address) {
            self.report.changed(&statement.place, &statement.shown(), UNCHECKED);
        }
        Ok(())
    }

    /// Prepares an option for a value that may be computed.
    pub(super) fn check_option(
        &mut self,
        statement: &Statement<'_>,
        known: &KnownOption,
        value: &Term,
    ) -> Answer<()> {
        let code = u8::try_from(known.code).ok().filter(|_| known.space == DHCP);
        if value.constant().is_some() || *value == Term::Absent {
            return Ok(());
        }
        // The name of a standard option, and whether it is text. `None` if it can have any value.
        let (name, is_text) = match u16::try_from(known.code) {
            Ok(code) if self.names.is_ipv6 => v6::OptionCode(code).definition().map(|own| {
                let is_text = matches!(own.format, v6::Format::Text | v6::Format::Url);
                (own.name, (own.format != v6::Format::Opaque).then_some(is_text))
            }),
            _ => code.and_then(|code| OptionCode(code).definition()).map(|own| {
                (own.name, (own.format != Format::Opaque).then_some(own.format == Format::Text))
            }),
        }
        .unzip();
        if let Some(name) = name {
            value.check_setting(if self.names.is_ipv6 { "options6" } else { "options" }, name)?;
        }
        if !references(value).is_empty() {
            match code {
                Some(code) => _ = self.composition.derived.insert(Target::Option(code)),
                None => self.composition.has_derived_sub_options = true,
            }
        }
        if let Some(is_text) = is_text.flatten() {
            return self.check_format(statement, value, is_text);
        }
        let is_printable =
            !has_raw_field(value) && !has_binary_constant(value) && references(value).is_empty();
        if is_printable && known.value_type.format().1 == Format::Text {
            return Ok(());
        }
        // An option of the operator's own can be declared without a format, so any result is sent.
        self.unformatted.insert((known.space.clone(), known.code));
        code.into_iter().for_each(|code| self.network.definitions.remove_format(code));
        Ok(())
    }

    /// Sets a boot field, which `parameter` names in dhcpd.conf.
    pub(super) fn set_boot_field(
        &mut self,
        statement: &Statement<'_>,
        (parameter, key, len_max): (&str, &'static str, usize),
        scope: &mut Values,
    ) -> Answer<()> {
        let value = match &statement.tokens[1..] {
            [Token::Sign('='), value @ ..] => self.computed(value, Moment::Parameter)?,
            _ if key == NEXT_SERVER => {
                let name = statement.name(1).unwrap_or_default();
                let unknown = || format!("Cannot resolve `{name}`. Specify an IP address instead.");
                self.addresses(&name).first().ok_or_else(unknown)?.octets().to_vec().into()
            }
            [Token::Text(text)] => text.to_vec().into(),
            [Token::Word(word)] => word[..].into(),
            _ => return Err("Expected a string.".to_owned()),
        };
        // dhcpd uses the first address of a list.
        let is_text = key != NEXT_SERVER;
        let value = if is_text || value == Term::Address {
            value
        } else {
            value.slice(0, Some(4)).bounded()?
        };
        if value.constant().is_some_and(|text| text.len() > len_max || is_text && text.contains(&0))
        {
            return Err(format!("The string is longer than {len_max} bytes, or contains a NUL."));
        }
        if value.constant().is_none() {
            value.check_setting("boot", key)?;
        }
        self.check_format(statement, &value, is_text)?;
        if !references(&value).is_empty() {
            self.composition.derived.insert(Target::Boot(key));
        }
        self.remember_parameter(parameter, &value, scope);
        scope.parameters.boot.set(key, value);
        Ok(())
    }

    /// Records the value of a parameter if `config-option` reads it.
    pub(super) fn remember_parameter(&self, parameter: &str, value: &Term, scope: &mut Values) {
        let name = format!("server.{parameter}");
        if self.variables.config_options.contains(&name) {
            scope.variables.insert(format!("config-option {name}"), value.clone());
        }
    }

    /// Records the value of an option if `config-option` reads it.
    pub(super) fn remember_option(&self, option: &KnownOption, value: &Term, scope: &mut Values) {
        for name in &self.variables.config_options {
            let other = self.names.find(name);
            if other.is_some_and(|other| (&other.space, other.code) == (&option.space, option.code))
            {
                scope.variables.insert(format!("config-option {name}"), value.clone());
            }
        }
    }

    /// Reads a value of option 55: constants, and usually the client's own list.
    pub(super) fn request_list(
        &mut self,
        statement: &Statement<'_>,
        value: &Term,
        scope: &mut Values,
    ) -> Option<()> {
        let parts = match value {
            Term::Concat(parts) => &parts[..],
            other => std::slice::from_ref(other),
        };
        let requested = self.requested();
        let added = parts.iter().filter(|part| **part != requested).map(Term::constant);
        let codes = added.collect::<Option<Vec<_>>>()?.concat();
        if !parts.contains(&requested) {
            self.report.changed(&statement.place, &statement.shown(), LIST_REPLACED);
        }
        scope.forced = Some(codes.into_iter().collect());
        Some(())
    }

    fn requested(&self) -> Term {
        Term::field(format!("option.{}", self.network.definitions.name(REQUEST_LIST)), Kind::Any)
    }

    /// Decides how the options that request lists add get `send = "always"`.
    pub(super) fn finish_forced_options(&mut self) {
        // A client without a list receives all options anyway.
        let has_list = self.requested().exists();
        let is_for_all = |step: &&Step| [&Condition::ALWAYS, &has_list].contains(&&step.condition);
        let lists: Vec<&Step> =
            self.all_steps().filter(|step| step.values.forced.is_some()).collect();
        let sets = || lists.iter().flat_map(|step| &step.values.forced);
        let mut global = self.blocks.0[GLOBAL].steps.iter().filter(is_for_all);
        let always = global.find_map(|step| step.values.forced.clone()).unwrap_or_default();
        let always: BTreeSet<u8> = sets().fold(always, |common, own| &common & own);
        let sometimes = sets().flatten().copied().filter(|code| !always.contains(code)).collect();
        let hides = |(position, later): &(usize, &&Step)| {
            lists.iter().take(CONDITIONALS_MAX.min(*position)).any(|earlier| {
                let pair = earlier.values.forced.as_ref().zip(later.values.forced.as_ref());
                pair.is_some_and(|(old, new)| !old.is_subset(new))
                    && !earlier.condition.excludes(&later.condition)
            })
        };
        if let Some(place) =
            lists.iter().enumerate().find(hides).map(|(_, step)| step.place.clone())
        {
            self.report.changed(&place, "option dhcp-parameter-request-list", LISTS_ADD_UP);
        }
        self.composition.forced = sometimes;
        let keeps_lists = !self.composition.forced.is_empty();
        for step in self.all_steps_mut() {
            step.values.forced.take_if(|_| !keeps_lists);
            let options = step.values.parameters.options.iter_mut();
            for (_, option) in options.filter(|(code, _)| always.contains(code)) {
                option.sending = option.sending.max(Sending::Always);
            }
        }
        self.composition.always_forced = always;
    }
}
