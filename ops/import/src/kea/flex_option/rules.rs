//! Reads the rules in the parameters of `flex_option`.

use super::{Effect, Effects};
use crate::condition::Condition;
use crate::kea::expression::member;
use crate::kea::layers::{Code, Content, Layer};
use crate::kea::object::KeaObject;
use crate::kea::options::enterprise;
use crate::kea::{Family, Importer};
use crate::network::Network;
use crate::report::Weight::Missing;
use crate::term::Term;
use crate::v6::Network6;
use ops_config::limits::CONDITIONALS_MAX;

const CHECKED: &str = "Kea sent this value as it was. Leasehold omits it if it is not valid for the \
    option: text must be printable ASCII, and a host or domain name must be a valid DNS name. Check \
    that the fields in the expression give such values.";
const SPLIT_TEXT: &str = "With `csv-format`, Kea cut this text at the first comma and removed the \
    spaces around it. Leasehold sends the whole text.";

/// The space of the sub-options of option 43.
const VENDOR_SPACE: &str = "vendor-encapsulated-options-space";

impl Importer<'_> {
    pub(in crate::kea) fn flex_option(&mut self, parameters: KeaObject<'_>) {
        for object in parameters.objects("options") {
            if let Err(reason) = self.flex_rule(object) {
                let advice = format!(
                    "{reason} Set the option in a [[when]] section, if necessary as \
                     `{{ compute = … }}` (see docs/reference/values.md)."
                );
                let name = object.text("name").or(object.text("code")).unwrap_or_default();
                object.skip(self.report, Missing, &format!("flex_option {name}"), &advice);
            }
        }
    }

    fn flex_rule(&mut self, object: KeaObject<'_>) -> Result<(), String> {
        let space = self.family.space();
        if object.text("space").is_some_and(|own| own != space) {
            return Err("This is not a top-level option.".to_owned());
        }
        let code = self.option_code(object, space)?;
        if let Some(advice) = self.family.reserved(code) {
            return Err(advice.to_owned());
        }
        let parts = object.objects("sub-options");
        if parts.is_empty() {
            let (is_fallback, new) = self.flex_effects(object, (space, code), Condition::ALWAYS)?;
            new.iter().try_for_each(|effect| self.check_value(object, code, &effect.settings))?;
            return self.flex_options.whole.entry(code).or_default().extend(is_fallback, new);
        }
        let mut read = Vec::new();
        for part in parts {
            let (space, key) = self.flex_part(part, code)?;
            // Without its container, a sub-option of an option that is not configured has no effect.
            if part.parse("container-add") == Some(false)
                || part.parse("container-remove") == Some(false)
            {
                return Err("`container-add` and `container-remove` cannot be disabled.".to_owned());
            }
            let (is_fallback, new) = self.flex_effects(part, (space, key.1), guard(object))?;
            for effect in &new {
                if let Content::Whole(term) = &effect.settings {
                    self.check_value(object, code, &Content::Parts([(key, term.clone())].into()))?;
                }
            }
            read.push((key, (is_fallback, new)));
        }
        let known = self.flex_options.parts.entry(code).or_default();
        read.into_iter().try_for_each(|(key, (is_fallback, new))| {
            known.entry(key).or_default().extend(is_fallback, new)
        })
    }

    /// Returns the space and the code of a sub-option.
    fn flex_part<'n>(&self, part: KeaObject<'n>, parent: u16) -> Result<(&'n str, Code), String> {
        let space = part.text("space").unwrap_or(VENDOR_SPACE);
        let number = enterprise(space);
        match (self.family, parent, number) {
            (Family::V4, 43, None) => {}
            (_, _, Some(_)) if parent == self.family.vendor_option() => {}
            _ => return Err("Only vendor sub-options can be computed.".to_owned()),
        }
        Ok((space, (number, self.option_code(part, space)?)))
    }

    /// Reads the action of a rule. The flag is true for `add`.
    fn flex_effects(
        &mut self,
        object: KeaObject<'_>,
        (space, code): (&str, u16),
        outer: Condition,
    ) -> Result<(bool, Vec<Effect>), String> {
        let sides = [("source", "query"), ("destination", "response")];
        if sides.into_iter().any(|(key, usual)| object.text(key).is_some_and(|side| side != usual))
        {
            return Err("A rule can only read the request and change the reply.".to_owned());
        }
        let actions = ["add", "supersede", "remove"].into_iter().filter_map(|key| object.get(key));
        let [action] = Vec::from_iter(actions)[..] else {
            return Err("Expected one of `add`, `supersede` and `remove`.".to_owned());
        };
        let (is_csv, mut outcomes) = (object.is_on("csv-format"), Vec::new());
        if action.key == "remove" {
            outcomes.push((
                self.expression(action, false, |reader| reader.condition())?,
                Content::Removed,
            ));
        } else {
            for (condition, term) in
                self.expression(action, false, |reader| reader.value())?.filled_cases()
            {
                let term =
                    if is_csv { self.csv_term(object, (space, code), term)? } else { term.clone() };
                if term.constant().is_none() && self.may_be_invalid((space, code), &term) {
                    object.note(self.report, &action.shown(), CHECKED);
                }
                outcomes.push((condition, Content::Whole(term)));
            }
        }
        let clients = outer.and(guard(object));
        let effects = outcomes.into_iter().map(|(condition, settings)| {
            let (place, condition) = (object.place.clone(), clients.clone().and(condition));
            self.class_uses.note_tested(&condition, &place);
            Effect { place, condition, settings }
        });
        Ok((action.key == "add", effects.collect()))
    }

    /// Converts text in the notation of `option-data` to the option's octets.
    fn csv_term(
        &mut self,
        object: KeaObject<'_>,
        (space, code): (&str, u16),
        term: &Term,
    ) -> Result<Term, String> {
        if let Some(text) = term.constant() {
            let octets = self.encode_csv(space, code, &String::from_utf8_lossy(text));
            return octets
                .map(Term::from)
                .map_err(|reason| format!("This value is invalid: {reason}."));
        }
        if !self.dictionary.is_string(space, code) {
            return Err("With `csv-format`, only a string option can be computed.".to_owned());
        }
        self.report.changed(object.place, "\"csv-format\": true", SPLIT_TEXT);
        Ok(term.clone())
    }

    /// Fails if `config check` would refuse this value of an option.
    fn check_value(
        &self,
        object: KeaObject<'_>,
        code: u16,
        content: &Content,
    ) -> Result<(), String> {
        let mut network =
            Network { definitions: self.out.network.definitions.clone(), ..Network::default() };
        match self.family {
            Family::V4 => network.parameters = Layer::forcing(code, content)?,
            Family::V6 => {
                network.ipv6.insert(Network6::new(object.place)).parameters =
                    Layer::forcing(code, content)?
            }
        }
        let refusal = ops_config::network("network.toml", &network.text()).err();
        match refusal.and_then(|invalid| invalid.problems.into_iter().next()) {
            Some(problem) => {
                Err(format!("`config check` would refuse this value: {}.", problem.reason))
            }
            None => Ok(()),
        }
    }

    /// True unless the server accepts everything that the term can yield.
    fn may_be_invalid(&self, (space, code): (&str, u16), term: &Term) -> bool {
        let is_name = space == "dhcp4" && matches!(code, 12 | 15);
        is_name || !self.dictionary.is_string(space, code) || !is_printable(term)
    }
}

impl Effects {
    fn extend(&mut self, is_fallback: bool, new: Vec<Effect>) -> Result<(), String> {
        for effect in new {
            if self.all().count() >= CONDITIONALS_MAX {
                return Err("This option has too many rules.".to_owned());
            }
            if is_fallback { self.add(effect) } else { self.overrides.insert(0, effect) }
        }
        Ok(())
    }
}

fn guard(object: KeaObject<'_>) -> Condition {
    object.text("client-class").map_or(Condition::ALWAYS, member)
}

fn is_printable(term: &Term) -> bool {
    let is_text = |octets: &[u8]| octets.iter().all(|octet| (b' '..=b'~').contains(octet));
    term.verbatim().iter().all(|part| part.constant().is_some_and(is_text))
}
