//! The DHCPv6 settings that every level of a configuration can have.

use super::options::Options6;
use crate::condition::Condition;
use crate::parameters::{LeaseTimes, Parameters, show_conditional};
use crate::report::FileLine;
use ops_config_file::value::display_duration;
use serde_json::{Map, Value, json};

/// The lifetime that stands for longer and infinite ones, in seconds.
pub(crate) const SECONDS_MAX: u32 = ops_config::limits::LIFETIME_DAYS_MAX * 86_400;

/// The settings of one level.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Parameters6 {
    /// What both families write alike: rules for clients, T1, T2, the quarantine, and the valid
    /// lifetime as the default lease time.
    pub(crate) common: Parameters,
    /// The preferred lifetime, in seconds.
    pub(crate) preferred: Option<u32>,
    pub(crate) options: Options6,
    /// Settings for some clients. They take precedence over the others, the first one most.
    pub(crate) when: Vec<When6>,
}

/// Options and lifetimes for the clients that match a condition.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct When6 {
    pub(crate) place: FileLine,
    pub(crate) condition: Condition,
    pub(crate) parameters: Parameters6,
}

impl When6 {
    /// Names the settings and their clients for the review.
    pub(super) fn shown(&self) -> String {
        let Parameters6 { common, preferred, options, .. } = &self.parameters;
        let mut parts = options.names();
        let has_lease_time = preferred.is_some() || common.lease != LeaseTimes::default();
        parts.extend(has_lease_time.then(|| "lease time".to_owned()));
        show_conditional(&parts, &self.condition)
    }

    pub(super) fn keys(&self) -> Vec<(&'static str, Value)> {
        let [lease, _, options] = self.parameters.tables();
        super::given([("match", json!(self.condition.text().unwrap_or_default())), lease, options])
    }
}

impl From<Options6> for Parameters6 {
    fn from(options: Options6) -> Parameters6 {
        Parameters6 { options, ..Parameters6::default() }
    }
}

impl Parameters6 {
    /// Returns these parameters. Missing ones come from `outer`.
    pub(crate) fn within(&self, outer: &Parameters6) -> Parameters6 {
        let mut all = self.clone();
        all.inherit(outer);
        all
    }

    /// Adds the settings of `outer` that this level does not override.
    pub(crate) fn inherit(&mut self, outer: &Parameters6) {
        outer.when.iter().for_each(|when| self.inherit_case(when.clone()));
        self.common = self.common.within(&outer.common);
        self.preferred = self.preferred.or(outer.preferred);
        self.options = self.options.within(&outer.options);
    }

    /// Adds conditional settings with the lowest precedence.
    pub(crate) fn inherit_case(&mut self, mut when: When6) {
        let left = &mut when.parameters;
        left.options.extract(|key, _| self.options.contains(key));
        left.preferred.take_if(|_| self.preferred.is_some());
        left.common = left.common.beside(&self.common);
        if *left != Parameters6::default() {
            self.when.push(when);
        }
    }

    /// Returns the key `when` of a subnet or a pool.
    pub(super) fn cases(&self) -> (&'static str, Value) {
        ("when", self.when.iter().map(|when| Value::from_iter(when.keys())).collect())
    }

    /// Returns the tables `lease`, `clients` and `options` of a section.
    pub(crate) fn tables(&self) -> [(&'static str, Value); 3] {
        let times = &self.common.lease;
        let mut lease: Map<_, _> = LeaseTimes { default: None, ..times.clone() }.table();
        for (key, seconds) in [("preferred", self.preferred), ("valid", times.default)] {
            lease.extend(seconds.map(|it| (key.to_owned(), json!(display_duration(it.into())))));
        }
        [
            ("lease", lease.into()),
            ("clients", self.common.clients.clone().into()),
            ("options", self.options.table()),
        ]
    }
}
