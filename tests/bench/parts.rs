//! The parts that `--part` chooses: which servers each one measures, and the tables that it prints.

use std::fmt::{self, Write};

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;

use crate::case::{
    self, Case, ISC, ISC_PAIR, KEA, KEA_PAIR, KEA3, Lab, NULL_SERVER, PAIR, SINGLE, WITNESS,
};
use crate::failover::{self, Hit, Timing};
use crate::measure::{self, Measure, Sample};
use crate::overview::{self, Overview};
use crate::turns::{self, Compared};
use crate::{
    Options, attacks, baseline, bindings, chart, console, coverage, history, idle, ipv6, journal,
    kea_api, leasequery, many_subnets, new_member, overload, paced, relaying, report, restarts,
    routes, scale, slow_disk, subscribers, worst_day,
};

/// The part `growth` loads this many times `--bindings`.
const GROWTH: u32 = 5;

#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Part {
    /// DHCPv4 throughput, failover times and memory
    Overview,
    /// Rates, latency, drops and CPU time of each load, in detail
    Loads,
    /// CPU time and latency at 1,000 new clients per second
    Everyday,
    /// Rate and CPU time with 4,000 subnets, relative to one subnet
    ManySubnets,
    /// The rate relative to a server that only logs, replicates and replies
    LowerBound,
    /// CPU time and disk writes without any client
    Idle,
    /// Latency against offered load
    Latency,
    /// A million dual-stack subscribers start within a minute, and the leader is killed
    WorstDay,
    /// DHCPv6: rates beside DHCPv4 and Kea, the same by perfdhcp, and memory
    Ipv6,
    /// A server of a pair is killed, hangs or loses its link, once in each round
    Failover,
    /// Memory and start time with many leases
    Bindings,
    /// Memory, disk, start time and pauses with five times as many leases
    Growth,
    /// Leasequeries over UDP and in bulk, with many leases
    Leasequery,
    /// CPU time of each kind of message after a simulated year
    History,
    /// A server with an empty disk joins under load
    Join,
    /// Renewals while a partner returns to a server with many leases in its journal
    Journal,
    /// Every sync takes 2 ms longer
    SlowDisk,
    /// Three times as many new clients as the servers can serve
    Overload,
    /// A network.toml with thousands of subnets
    LargeConfig,
    /// The console's screens in a large site, and the CPU time of open dashboards
    Console,
    /// leasehold-relay beside ISC dhcrelay
    RelayAgents,
    /// A replaced concentrator gets the routes of 10,000 delegated prefixes back
    Routes,
    /// One subnet of thousands is changed
    SubnetChange,
    /// A dhcpd configuration with a subclass per cable modem is imported and served
    Subscribers,
    /// New and known RADIUS subscribers, beside a server without RADIUS
    Radius,
    /// The service that other clients get during an attack
    Attacks,
    /// Retransmissions during 20 rolling restarts without `drain`
    Restarts,
    /// The CPU time that relay coverage adds with 10,000 relay agents
    Coverage,
    /// Time and added memory for reading all leases through the Kea API
    KeaApi,
    /// Time and memory of `leasehold replay` for one and two million packets
    Replay,
}

impl fmt::Display for Part {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(self.to_possible_value().ok_or(fmt::Error)?.get_name())
    }
}

impl Part {
    fn default_servers(self) -> &'static [&'static str] {
        match self {
            Part::Latency => &[PAIR, KEA_PAIR, ISC_PAIR],
            Part::WorstDay => &[PAIR, WITNESS, KEA_PAIR],
            Part::Overview => &[SINGLE, PAIR, KEA, KEA_PAIR, ISC, ISC_PAIR],
            Part::Loads => &[SINGLE, PAIR, WITNESS, KEA, KEA_PAIR, ISC, ISC_PAIR, NULL_SERVER],
            Part::Everyday | Part::Ipv6 | Part::ManySubnets => &[SINGLE, PAIR, KEA, KEA_PAIR],
            Part::LowerBound => &[SINGLE, PAIR],
            Part::Failover => &[PAIR, WITNESS, KEA_PAIR, ISC_PAIR],
            Part::Bindings => &[SINGLE, PAIR, KEA],
            Part::Leasequery => &[SINGLE, NULL_SERVER, ISC],
            Part::Growth | Part::History | Part::LargeConfig | Part::Subscribers => &[SINGLE],
            Part::Console | Part::Journal => &[PAIR],
            Part::Join | Part::Idle => &[WITNESS],
            Part::SlowDisk | Part::Overload | Part::Routes | Part::Coverage => &[PAIR],
            Part::Restarts => &[PAIR, WITNESS],
            Part::RelayAgents => &[NULL_SERVER],
            Part::SubnetChange | Part::KeaApi | Part::Replay | Part::Radius => &[SINGLE],
            Part::Attacks => &[SINGLE, KEA, KEA_PAIR, ISC],
        }
    }
}

/// The results of a part, as Markdown.
pub(crate) struct Tables {
    pub(crate) own: String,
    /// Further tables and the comparison with the baseline, which go into no page.
    pub(crate) details: String,
    /// An SVG image.
    pub(crate) chart: Option<String>,
    /// Failures of the baseline do not count.
    pub(crate) has_failed: bool,
}

/// A run of the bench. A measurement that fails is recorded, and the others go on.
pub(crate) struct Bench<'a> {
    lab: &'a Lab,
    options: &'a Options,
    failures: Vec<Failure>,
}

struct Failure {
    of_baseline: bool,
    text: String,
}

impl<'a> Bench<'a> {
    pub(crate) fn new(lab: &'a Lab, options: &'a Options) -> Self {
        Bench { lab, options, failures: Vec::new() }
    }

    pub(crate) fn run(&mut self, part: Part) -> Result<Tables> {
        let (lab, earlier_failures) = (self.lab, self.failures.len());
        let Options { rounds, duration, bindings, subnets, subscribers, .. } = *self.options;
        let cases = self.cases(part);
        let (mut own, mut details, mut chart) = (String::new(), String::new(), None);
        let out = &mut own;
        match part {
            Part::Overview => {
                let compared = self.compare(&cases, &overview::MEASURES, &mut details)?;
                self.overview(&cases, compared).table(out, self.options);
            }
            Part::Loads => {
                let compared = self.compare(&cases, &measure::ALL, &mut details)?;
                report::loads(out, &cases, &measure::ALL, &compared);
            }
            Part::Everyday => {
                let both = self.with_baselines(&cases).concat();
                let sweeps = self.sweeps(&mut details, &both, &paced::EVERYDAY);
                paced::everyday_ratios(&mut details, &both, &sweeps);
                paced::everyday_table(out, &cases, &sweeps);
            }
            Part::ManySubnets => self.many_subnets(out, &mut details, &cases)?,
            Part::LowerBound => self.lower_bound(out, &mut details, &cases)?,
            Part::Idle => {
                let rows = self.with_baselines(&cases).into_iter().filter_map(|group| {
                    self.record(&group[0], idle::measure(lab, &group, duration, rounds))
                });
                idle::tables(out, &mut details, &rows.collect::<Vec<_>>());
            }
            Part::Latency => chart = Some(self.latency(out, &mut details, &cases)),
            Part::WorstDay => worst_day::table(out, &mut details, &self.worst_days(&cases)),
            Part::Ipv6 => self.ipv6(out, &mut details, &cases)?,
            Part::Failover => {
                let timing = Timing::until_all_are_served(self.options.after_fault);
                failover::table(out, &self.failovers(&cases, &failover::HITS, timing, rounds));
            }
            Part::Bindings => {
                let both = self.with_baselines(&cases).concat();
                let loaded = self.each(&both, |case| bindings::load(lab, case, bindings, rounds));
                bindings::table(out, &loaded);
            }
            Part::Growth => {
                let more = bindings.saturating_mul(GROWTH);
                let loaded =
                    [(bindings, false), (more, false), (more, true)].map(|(count, one_mac)| {
                        self.each(&cases, |case| bindings::load_more(lab, case, count, one_mac))
                    });
                bindings::growth_table(out, loaded.iter().flatten());
            }
            Part::Leasequery => {
                let query = |case: &Case| leasequery::query(lab, case, bindings, duration, rounds);
                leasequery::table(out, &self.each(&cases, query));
            }
            Part::History => {
                self.each(&cases, |case| {
                    let costs = history::measure(lab, case, bindings, duration, rounds)?;
                    history::table(out, case, &costs);
                    Ok(())
                });
            }
            Part::Join => {
                let join = |case: &Case| new_member::measure(lab, case, bindings, duration, rounds);
                for joined in self.each(&cases, join) {
                    new_member::table(out, bindings, &joined);
                }
            }
            Part::Journal => {
                let rounds = (0..rounds).flat_map(|_| &cases);
                let rows = self.each(rounds, |case| journal::measure(lab, case, bindings));
                out.extend([journal::HEAD, &rows.concat(), "\n"]);
            }
            Part::SlowDisk => {
                let delay = |case: &Case| slow_disk::measure(lab, case, duration, rounds);
                slow_disk::table(out, &self.each(&cases, delay));
            }
            Part::SubnetChange => {
                out.extend(self.each(&cases, |_| crate::subnet_change::measure(subnets)));
            }
            Part::Subscribers => {
                let serve = |case: &Case| subscribers::measure(lab, case, subscribers, rounds);
                out.extend(self.each(&cases, serve));
            }
            Part::Radius => {
                let serve = |case: &Case| crate::radius::measure(lab, case, subscribers, rounds);
                out.extend(self.each(&cases, serve));
            }
            Part::Overload => {
                let offer = |case: &Case| overload::measure(lab, case, duration, rounds);
                overload::table(out, &self.each(&cases, offer));
                if lab.has_baseline() {
                    let baselines: Vec<Case> = cases.iter().filter_map(Case::baseline).collect();
                    overload::table(&mut details, &self.each(&baselines, offer));
                }
            }
            Part::LargeConfig => {
                let apply = |case: &Case| scale::measure(lab, case, subnets, duration, rounds);
                for scaled in self.each(&cases, apply) {
                    scale::table(out, &scaled);
                }
            }
            Part::Console => {
                let load = |_: &Case| console::measure(subnets, bindings, rounds);
                out.extend(self.each(&cases, load));
            }
            Part::RelayAgents => {
                let state = &self.options.state;
                let relay = |case: &Case| {
                    relaying::measure(lab, case, state, duration, rounds, subscribers)
                };
                for relayed in self.each(&cases, relay) {
                    relaying::table(out, &relayed);
                }
            }
            Part::Routes => {
                let state = &self.options.state;
                let rows = self.each(&cases, |case| routes::measure(lab, case, state, rounds));
                out.extend([routes::HEAD, &rows.concat(), "\n"]);
            }
            Part::Restarts => {
                out.extend([restarts::HEAD, &self.each(&cases, restarts::measure).concat(), "\n"]);
            }
            Part::Coverage => out.extend(self.each(&cases, |_| coverage::measure())),
            Part::KeaApi => out.extend(self.each(&cases, |_| kea_api::measure(subnets, bindings))),
            Part::Replay => {
                let state = &self.options.state;
                out.extend(self.each(&cases, |_| crate::replay::measure(state)));
            }
            Part::Attacks => attacks::table(out, &self.attacks(&cases)),
        }
        let failures = &self.failures[earlier_failures..];
        for failure in failures {
            let out = if failure.of_baseline { &mut details } else { &mut own };
            // Writing to a String does not fail.
            let _ = writeln!(out, "**Failed:** {}\n", failure.text);
        }
        let has_failed = failures.iter().any(|failure| !failure.of_baseline);
        Ok(Tables { own, details, chart, has_failed })
    }

    /// Returns an error if any measurement has failed.
    pub(crate) fn finish(self) -> Result<()> {
        let count = self.failures.len();
        ensure!(count == 0, "failed measurements: {count}; their reasons are below the tables");
        Ok(())
    }

    /// Returns the servers of a part that are installed.
    fn cases(&mut self, part: Part) -> Vec<Case> {
        let (lab, chosen) = (self.lab, &self.options.servers);
        let is_wanted = |case: &Case| match chosen.is_empty() {
            // Debian has no Kea 3 yet, so it is optional.
            true if case.name == KEA3 => part == Part::Leasequery && case.check(lab).is_ok(),
            true => part.default_servers().contains(&case.name),
            false => chosen.iter().any(|name| name == case.name),
        };
        let wanted: Vec<Case> = case::ALL.into_iter().filter(is_wanted).collect();
        self.each(&wanted, |case| case.check(lab).map(|()| *case))
    }

    /// Takes one measurement of each case, and returns the results of those that succeed.
    fn each<'c, T>(
        &mut self,
        cases: impl IntoIterator<Item = &'c Case>,
        mut measure: impl FnMut(&Case) -> Result<T>,
    ) -> Vec<T> {
        let measured = |case: &Case| self.record(case, measure(case));
        cases.into_iter().filter_map(measured).collect()
    }

    fn record<T>(&mut self, case: &Case, result: Result<T>) -> Option<T> {
        result.map_err(|error| self.fail(case, &error)).ok()
    }

    fn fail(&mut self, case: &Case, error: &anyhow::Error) {
        let text = format!("{}: {error:#}", case.name).trim_end().to_owned();
        eprintln!("leasehold-bench: {text}");
        self.failures.push(Failure { of_baseline: case.is_baseline(), text });
    }

    /// Returns each case together with its baseline, if there is one.
    fn with_baselines(&self, cases: &[Case]) -> Vec<Vec<Case>> {
        let with_baseline = |case: &Case| {
            let baseline = case.baseline().filter(|_| self.lab.has_baseline());
            [*case].into_iter().chain(baseline).collect()
        };
        cases.iter().map(with_baseline).collect()
    }

    /// Gives the loads to these cases and to their baselines, and writes the table of the latter.
    fn compare(
        &mut self,
        cases: &[Case],
        measures: &[Measure],
        ratios: &mut String,
    ) -> Result<Compared> {
        let groups = self.with_baselines(cases);
        let compared = turns::compare(self.lab, &groups, measures, self.options.schedule())?;
        compared.failures.iter().for_each(|(case, error)| self.fail(case, error));
        baseline::table(ratios, cases, &compared);
        Ok(compared)
    }

    /// Measures the rates of each group's two cases in adjacent turns, with 64 in flight.
    fn compare_rates(&mut self, groups: &[[Case; 2]], details: &mut String) -> Result<Compared> {
        let (lists, measures) = (Vec::from_iter(groups.iter().map(Vec::from)), [Measure::Dora64]);
        let compared = turns::compare(self.lab, &lists, &measures, self.options.schedule())?;
        compared.failures.iter().for_each(|(case, error)| self.fail(case, error));
        // The lower bound has no pool, and reuses addresses.
        self.each(groups.as_flattened().iter().filter(|case| case.is_real()), |case| {
            compared.of(case.name, Measure::Dora64).try_for_each(Sample::check)
        });
        report::loads(details, groups.as_flattened(), &measures, &compared);
        Ok(compared)
    }

    fn many_subnets(
        &mut self,
        out: &mut String,
        details: &mut String,
        cases: &[Case],
    ) -> Result<()> {
        let (lab, &Options { rounds, duration, .. }) = (self.lab, self.options);
        let groups = self.each(cases, many_subnets::beside_one_subnet);
        let compared = self.compare_rates(&groups, details)?;
        let costs = groups.iter().filter_map(|group @ [_, case]| {
            let costs = many_subnets::everyday_costs(lab, group, duration, rounds);
            Some((*case, self.record(case, costs)?))
        });
        many_subnets::table(out, &groups, &compared, &costs.collect::<Vec<_>>());
        Ok(())
    }

    fn lower_bound(
        &mut self,
        out: &mut String,
        details: &mut String,
        cases: &[Case],
    ) -> Result<()> {
        let groups = self.each(cases, |case| {
            Ok([*case, case.lower_bound().context("this server has no lower bound")?])
        });
        let compared = self.compare_rates(&groups, details)?;
        *out += "### The lower bound\n\n\
                 | New clients per second, 64 in flight | server | lower bound | ratio (each round) |\n\
                 |---|---:|---:|---:|\n";
        out.extend(groups.iter().filter_map(|group| compared.ratio_row(group[0].title, group)));
        *out += "\n";
        Ok(())
    }

    fn overview<'c>(&mut self, cases: &'c [Case], compared: Compared) -> Overview<'c> {
        let (lab, Options { rounds, bindings, after_fault, .. }) = (self.lab, self.options);
        let pairs: Vec<Case> = cases.iter().copied().filter(Case::is_group).collect();
        let failovers = self.failovers(&pairs, &overview::HITS, Timing::short(*after_fault), 1);
        // The other servers would take minutes to load.
        let single = cases.iter().filter(|case| case.name == SINGLE);
        let loaded = self.each(single, |case| bindings::load(lab, case, *bindings, *rounds));
        Overview { cases, compared, failovers, loaded }
    }

    /// Offers the rates to each case, in reverse order in every other round, and writes the table.
    fn sweeps(&mut self, out: &mut String, cases: &[Case], rates: &[u32]) -> Vec<paced::Sweep> {
        let (lab, duration) = (self.lab, self.options.duration);
        let (mut order, mut sweeps) = (cases.to_vec(), Vec::new());
        for round in 0..self.options.rounds {
            sweeps
                .extend(self.each(&order, |case| paced::sweep(lab, case, rates, duration, round)));
            order.reverse();
        }
        paced::table(out, cases, rates, &sweeps);
        sweeps
    }

    /// Returns the chart.
    fn latency(&mut self, out: &mut String, details: &mut String, cases: &[Case]) -> String {
        let sweeps = self.sweeps(details, cases, &paced::RISING);
        paced::latency_table(out, cases, &sweeps);
        chart::svg(&cases.iter().map(|case| paced::curve(case, &sweeps)).collect::<Vec<_>>())
    }

    fn ipv6(&mut self, out: &mut String, details: &mut String, cases: &[Case]) -> Result<()> {
        let (lab, &Options { rounds, duration, bindings, .. }) = (self.lab, self.options);
        let mut cases = ipv6::cases(cases);
        let compared = self.compare(&cases, &ipv6::MEASURES, details)?;
        report::loads(details, &cases, &ipv6::MEASURES, &compared);
        ipv6::ratios(details, &compared);
        cases.retain(|case| case.ias.is_some());
        let offer = |case: &Case| Ok((case.name, ipv6::perfdhcp(lab, case, &compared, duration)?));
        let by_perfdhcp = self.each(&cases, offer);
        let single = cases.iter().filter(|case| case.name == ipv6::SINGLE6);
        let loaded = self.each(single, |case| bindings::load(lab, case, bindings, rounds));
        bindings::table(details, &loaded);
        let overview = Overview { cases: &cases, compared, failovers: Vec::new(), loaded };
        ipv6::table(out, &overview, &by_perfdhcp, bindings);
        Ok(())
    }

    /// A run that fails its check keeps its column in the table.
    fn worst_days(&mut self, cases: &[Case]) -> Vec<worst_day::Day> {
        let (lab, settings, mut days) = (self.lab, &self.options.worst_day, Vec::new());
        for case in cases {
            for region in settings.regions(case) {
                if let Some(day) =
                    self.record(case, worst_day::measure(lab, case, region, settings))
                {
                    self.record(case, day.check());
                    days.push(day);
                }
            }
        }
        days
    }

    fn failovers(
        &mut self,
        cases: &[Case],
        hits: &[Hit],
        timing: Timing,
        times: u32,
    ) -> Vec<failover::Outcome> {
        let (lab, mut outcomes) = (self.lab, Vec::new());
        for case in cases {
            for hit in hits {
                for _ in 0..times {
                    let outcome = failover::strike(lab, case, *hit, timing);
                    outcomes.extend(self.record(case, outcome.context(hit.name())));
                }
            }
        }
        outcomes
    }

    fn attacks(&mut self, cases: &[Case]) -> Vec<attacks::Outcome> {
        let (lab, wanted, mut outcomes) = (self.lab, &self.options.attack, Vec::new());
        for attack in &attacks::ATTACKS {
            if wanted.is_empty() || wanted.iter().any(|part| attack.name.contains(part.as_str())) {
                let run = |case: &Case| attacks::attack(lab, case, attack).context(attack.name);
                outcomes.extend(self.each(cases, run).into_iter().flatten());
            }
        }
        outcomes
    }
}
