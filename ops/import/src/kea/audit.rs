//! Reports every value that the importer has not read.
//!
//! A value is listed as not carried over unless [`advice`] has a rule for its key and its value.

use super::advice::{self, Rule};
use super::json::{Json, State};
use super::object::{KeaObject, Setting};
use crate::report::ImportReport;
use crate::report::Weight::{Missing, Unneeded};

const INVALID: &str = "This value is invalid or unsupported, and was ignored. Correct it and \
    import again, or configure the equivalent in network.toml.";
const UNKNOWN: &str = "network.toml has no equivalent for this key in this position. See \
    docs/reference/configuration.md for the supported keys.";
const OVERRIDDEN: &str = "This key is overridden by a later occurrence of the same key.";

/// Audits a value and everything in it. `parent` is the key of the enclosing object.
pub(super) fn audit(parent: &str, setting: Setting<'_>, report: &mut ImportReport) {
    match (setting.node.state.get(), &setting.node.value) {
        (State::Reported, _) | (State::Read | State::Noted, Json::Word(_) | Json::Text(_)) => {}
        (State::Rejected, _) => setting.report(report, Missing, INVALID),
        (State::Read | State::Noted, Json::List(_)) => {
            setting.items().for_each(|it| audit(parent, it, report))
        }
        (State::Read | State::Noted, Json::Object(_)) => {
            setting.object().into_iter().for_each(|object| audit_object(object, report));
        }
        // Each key of a user context has its own verdict.
        (State::Unread, Json::Object(_)) if setting.key == "user-context" => {
            setting.object().into_iter().for_each(|object| audit_object(object, report));
        }
        (State::Unread, _) => match advice::key(parent, setting) {
            Some(_) if is_empty(&setting.node.value) => {}
            Some(rule) => apply(rule, setting, report),
            None => setting.report(report, Missing, UNKNOWN),
        },
    }
}

fn audit_object(object: KeaObject<'_>, report: &mut ImportReport) {
    let mut settings = object.settings().peekable();
    while let Some(setting) = settings.next() {
        match settings.peek().is_some_and(|next| next.key == setting.key) {
            true => setting.report(report, Unneeded, OVERRIDDEN),
            false => audit(object.setting.key, setting, report),
        }
    }
}

fn is_empty(value: &Json) -> bool {
    match value {
        Json::List(items) => items.is_empty(),
        Json::Object(entries) => entries.is_empty(),
        Json::Word(_) | Json::Text(_) => false,
    }
}

/// Reports a value with the advice of a rule, and audits the nested keys that it does not cover.
pub(super) fn apply(rule: &Rule, setting: Setting<'_>, report: &mut ImportReport) {
    setting.report(report, rule.weight, rule.advice);
    audit_uncovered(rule, setting, report);
}

fn audit_uncovered(rule: &Rule, outer: Setting<'_>, report: &mut ImportReport) {
    for inner in outer.items().filter_map(Setting::object).flat_map(KeaObject::settings) {
        match rule.covers(inner.key) {
            true => audit_uncovered(rule, inner, report),
            false => audit(outer.key, inner, report),
        }
    }
}
