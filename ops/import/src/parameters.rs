//! The settings that every level of a configuration can have: lease times, boot fields, options,
//! rules for clients.

pub(crate) use crate::boot::Boot;
use crate::condition::Condition;
use crate::options::{Definitions, Options};
use crate::report::{FileLine, ImportReport};
use ops_config::limits::CLASSES_MAX;
use ops_config::value::display_lease_time;
use ops_config_file::value::display_duration;
use serde_json::{Map, Value, json};

/// The longest lease time in network.toml, in seconds: 7101 weeks.
const SECONDS_MAX: u32 = 7101 * 7 * 86_400;
/// The lease time if the configuration has none, in seconds.
const DEFAULT_SECONDS: u32 = 12 * 3600;

/// The advice for a T1 or T2 that applies to only some clients of a subnet.
pub(crate) const TIMERS_PER_SUBNET: &str = "T1 and T2 cannot vary between clients in a subnet. \
    Set `renew` and `rebind` in the subnet's `lease` section.";

/// T1 or T2.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum LeasePart {
    Seconds(u32),
    /// A part of the lease time.
    Fraction(f64),
}

/// Lease times in seconds.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct LeaseTimes {
    pub(crate) default: Option<u32>,
    pub(crate) min: Option<u32>,
    pub(crate) max: Option<u32>,
    pub(crate) renew: Option<LeasePart>,
    pub(crate) rebind: Option<LeasePart>,
    pub(crate) quarantine: Option<u32>,
    /// The default is moved between the limits of each client.
    pub(crate) fits_default: bool,
}

/// The settings of one level.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Parameters {
    pub(crate) lease: LeaseTimes,
    pub(crate) boot: Boot,
    pub(crate) options: Options,
    /// The keys of `[clients]`, and those of `[clients.dns]` in the table `dns`.
    pub(crate) clients: Map<String, Value>,
    /// Settings for some clients. They count before the others, the first one most.
    pub(crate) when: Vec<When>,
}

/// Settings for the clients that fulfil a condition.
#[derive(Clone, Debug)]
pub(crate) struct When {
    pub(crate) place: FileLine,
    pub(crate) condition: Condition,
    /// Options, boot fields and lease times.
    pub(crate) parameters: Parameters,
}

impl When {
    /// Names the settings and their clients for the review.
    pub(crate) fn shown(&self) -> String {
        let Parameters { lease, boot, options, .. } = &self.parameters;
        let mut parts = Vec::from_iter(options.keys().map(|code| format!("option {code}")));
        parts.extend((*boot != Boot::default()).then(|| "boot fields".to_owned()));
        parts.extend((*lease != LeaseTimes::default()).then(|| "lease time".to_owned()));
        show_conditional(&parts, &self.condition)
    }
}

/// Names conditional settings of either family. A condition without a translation is left out.
pub(crate) fn show_conditional(parts: &[String], condition: &Condition) -> String {
    let clients = condition.text().map(|text| format!(" for {text}"));
    format!("conditional settings ({}){}", parts.join(", "), clients.unwrap_or_default())
}

/// The place makes no difference to a client.
impl PartialEq for When {
    fn eq(&self, other: &When) -> bool {
        (&self.condition, &self.parameters) == (&other.condition, &other.parameters)
    }
}

impl LeaseTimes {
    /// Returns these times. Missing ones come from `outer`.
    pub(crate) fn within(&self, outer: &LeaseTimes) -> LeaseTimes {
        LeaseTimes {
            default: self.default.or(outer.default),
            min: self.min.or(outer.min),
            max: self.max.or(outer.max),
            renew: self.renew.or(outer.renew),
            rebind: self.rebind.or(outer.rebind),
            quarantine: self.quarantine.or(outer.quarantine),
            fits_default: self.fits_default || outer.fits_default,
        }
    }

    /// Removes contradictions like the old servers: the longest lease counts before the default
    /// one, and the shortest before both.
    pub(crate) fn settle(&mut self, outer: &LeaseTimes) {
        for time in [&mut self.default, &mut self.min, &mut self.max].into_iter().flatten() {
            *time = if *time > SECONDS_MAX { u32::MAX } else { (*time).max(1) };
        }
        let all = self.within(outer);
        let (least, most) = (all.min.unwrap_or(1), all.max.unwrap_or(u32::MAX));
        let default = all.default.unwrap_or(DEFAULT_SECONDS);
        let fitting = default.min(most).max(least);
        if least > most && !all.fits_default {
            self.max = Some(least);
        }
        if fitting != default && !all.fits_default {
            self.default = Some(fitting);
        }
        match (all.renew, all.rebind) {
            (Some(LeasePart::Seconds(renew)), Some(LeasePart::Seconds(rebind)))
                if renew >= rebind =>
            {
                self.renew = Some(LeasePart::Seconds(rebind / 2));
            }
            (None | Some(LeasePart::Fraction(_)), Some(LeasePart::Seconds(rebind))) => {
                self.renew = Some(LeasePart::Seconds((fitting / 2).min(rebind / 2)));
            }
            _ => {}
        }
    }

    /// Returns the time for a client that requests none, if these are the times of its class.
    pub(crate) fn granted(&self, outer: &LeaseTimes) -> u32 {
        let mut own = self.clone();
        own.settle(&LeaseTimes { fits_default: outer.fits_default, ..LeaseTimes::default() });
        let all = LeaseTimes { default: self.default.and(own.default), ..own }.within(outer);
        let default = all.default.unwrap_or(DEFAULT_SECONDS);
        match self.default.is_some() && !outer.fits_default {
            true => default,
            false => default.max(all.min.unwrap_or(1)).min(all.max.unwrap_or(u32::MAX)),
        }
    }

    pub(crate) fn table(&self) -> Map<String, Value> {
        let mut table = Map::new();
        let mut time = |key: &str, seconds: Option<u32>| {
            if let Some(seconds) = seconds {
                table.insert(key.to_owned(), json!(display_lease_time(seconds)));
            }
        };
        time("default", self.default);
        time("min", self.min);
        time("max", self.max);
        time("quarantine", self.quarantine.map(|seconds| seconds.min(SECONDS_MAX)));
        if self.fits_default {
            table.insert("fit_default".to_owned(), json!(true));
        }
        let part = |part| match part {
            LeasePart::Seconds(seconds) => json!(display_duration(u64::from(seconds))),
            LeasePart::Fraction(fraction) => json!(fraction),
        };
        let parts = [("renew", self.renew), ("rebind", self.rebind)];
        table.extend(
            parts
                .into_iter()
                .filter_map(|(key, value)| value.map(|value| (key.to_owned(), part(value)))),
        );
        table
    }
}

impl Parameters {
    /// Returns the settings of one level from its steps, of which the last one counts most.
    pub(crate) fn of_steps(steps: impl DoubleEndedIterator<Item = When>) -> Parameters {
        let (mut level, mut cases) = (Parameters::default(), Vec::<When>::new());
        for step in steps.rev().filter(|step| step.condition != Condition::NEVER) {
            if step.condition == Condition::ALWAYS {
                level = level.within(&step.parameters);
                continue;
            }
            let parameters = step.parameters.beside(&level);
            if parameters == Parameters::default() {
                continue;
            }
            // It joins a case with its condition, unless one in between sets the same.
            let is_apart = |case: &When| parameters.beside(&case.parameters) == parameters;
            // No level can keep more cases than this, even as classes.
            let mut later = cases.iter_mut().rev().take(CLASSES_MAX);
            let stop = later.find(|case| case.condition == step.condition || !is_apart(case));
            match stop.filter(|case| case.condition == step.condition) {
                Some(case) => case.parameters = case.parameters.within(&parameters),
                None => cases.push(When { parameters, ..step }),
            }
        }
        Parameters { when: cases, ..level }
    }

    /// Removes and reports T1 and T2, which a pool or a host cannot have.
    pub(crate) fn leave_out_timers(&mut self, place: &FileLine, report: &mut ImportReport) {
        if self.lease.renew.take().or(self.lease.rebind.take()).is_some() {
            report.missing(place, "T1 and T2", TIMERS_PER_SUBNET);
        }
    }

    /// Joins the conditional settings that have the same condition.
    pub(crate) fn join_cases(&mut self) {
        self.when = Parameters::of_steps(std::mem::take(&mut self.when).into_iter().rev()).when;
    }

    /// Returns the options, boot fields and lease times that `other` does not set for all clients.
    pub(crate) fn beside(&self, other: &Parameters) -> Parameters {
        fn unless<T: Clone>(own: &Option<T>, other: &Option<T>) -> Option<T> {
            own.clone().filter(|_| other.is_none())
        }
        let lease = LeaseTimes {
            default: unless(&self.lease.default, &other.lease.default),
            min: unless(&self.lease.min, &other.lease.min),
            max: unless(&self.lease.max, &other.lease.max),
            ..LeaseTimes::default()
        };
        let boot = self.boot.beside(&other.boot);
        let mut options = self.options.clone();
        options.retain(|code, _| !other.options.contains_key(code));
        Parameters { lease, boot, options, ..Parameters::default() }
    }

    /// Returns a value for each option, boot field and lease time that some client gets.
    pub(crate) fn flattened(&self) -> Parameters {
        let own = self.beside(&Parameters::default());
        self.when.iter().fold(own, |all, when| all.within(&when.parameters.flattened()))
    }

    /// Returns the values for all clients: those that no condition changes, and the others.
    pub(crate) fn split(&self) -> (Parameters, Parameters) {
        let own = self.beside(&Parameters::default());
        let fixed = self.when.iter().fold(own.clone(), |left, when| left.beside(&when.parameters));
        let others = own.beside(&fixed);
        (fixed, others)
    }

    /// Returns these parameters. Missing ones come from `outer`, except its conditional ones.
    pub(crate) fn within(&self, outer: &Parameters) -> Parameters {
        let mut all = self.clone();
        all.lease = self.lease.within(&outer.lease);
        all.boot = self.boot.within(&outer.boot);
        for (code, option) in &outer.options {
            all.options.entry(*code).or_insert_with(|| option.clone());
        }
        for (key, value) in &outer.clients {
            match (all.clients.get_mut(key), value) {
                (Some(Value::Object(own)), Value::Object(outer)) => {
                    for (key, value) in outer {
                        own.entry(key).or_insert_with(|| value.clone());
                    }
                }
                (Some(_), _) => {}
                (None, value) => {
                    all.clients.insert(key.clone(), value.clone());
                }
            }
        }
        all
    }

    /// Sets a key of `[clients]`.
    pub(crate) fn set_client(&mut self, key: &str, value: impl Into<Value>) {
        self.clients.insert(key.to_owned(), value.into());
    }

    /// Sets a key of `[clients.dns]`.
    pub(crate) fn set_dns(&mut self, key: &str, value: impl Into<Value>) {
        let dns = self.clients.entry("dns").or_insert_with(|| Value::Object(Map::new()));
        if let Value::Object(table) = dns {
            table.insert(key.to_owned(), value.into());
        }
    }

    /// Returns the tables `lease`, `clients`, `boot` and `options` of a section.
    pub(crate) fn tables(&self, definitions: &Definitions) -> [(&'static str, Value); 4] {
        [
            ("lease", Value::Object(self.lease.table())),
            ("clients", Value::Object(self.clients.clone())),
            ("boot", Value::Object(self.boot.table())),
            ("options", Value::Object(definitions.table(&self.options))),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_for_a_case_to_join_is_bounded() {
        let step = |class: usize, min, max| {
            let lease = LeaseTimes { min, max, ..LeaseTimes::default() };
            When {
                place: FileLine { file: "dhcpd.conf".into(), line: 1 },
                condition: Condition::Member(class.to_string()),
                parameters: Parameters { lease, ..Parameters::default() },
            }
        };
        for (len, expected) in [(CLASSES_MAX, CLASSES_MAX), (CLASSES_MAX + 1, CLASSES_MAX + 2)] {
            let steps = (0..len).map(|it| step(it, Some(1), None)).chain([step(0, None, Some(9))]);
            assert_eq!(Parameters::of_steps(steps.rev()).when.len(), expected);
        }
    }

    #[test]
    fn lease_times_are_made_to_fit() {
        let times = |default, min, max| LeaseTimes { default, min, max, ..LeaseTimes::default() };
        let check = |mut own: LeaseTimes, outer: LeaseTimes, expected: LeaseTimes| {
            own.settle(&outer);
            assert_eq!(own, expected);
        };
        let none = LeaseTimes::default;
        check(none(), none(), none());
        check(times(Some(600), None, None), none(), times(Some(600), None, None));
        check(times(None, None, Some(600)), none(), times(Some(600), None, Some(600)));
        let outer = times(Some(7200), Some(300), Some(7200));
        check(times(None, None, Some(60)), outer.clone(), times(Some(300), None, Some(300)));
        check(times(None, Some(9000), None), outer, times(Some(9000), Some(9000), Some(9000)));
        check(times(Some(u32::MAX), None, None), none(), times(Some(u32::MAX), None, None));
    }

    #[test]
    fn t1_is_below_t2_and_written_alike() {
        let seconds = |seconds| Some(LeasePart::Seconds(seconds));
        let check = |renew, rebind, expected| {
            let mut own = LeaseTimes { renew, rebind, ..LeaseTimes::default() };
            own.settle(&LeaseTimes::default());
            assert_eq!((own.renew, own.rebind), (expected, rebind));
        };
        check(seconds(900), seconds(1800), seconds(900));
        check(seconds(1800), seconds(900), seconds(450));
        check(None, seconds(900), seconds(450));
        check(None, None, None);
    }
}
