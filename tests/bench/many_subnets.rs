//! The part `many-subnets`: each server with 4,000 subnets, beside itself with one subnet.

use std::fs;
use std::net::Ipv4Addr;
use std::time::Duration;

use anyhow::{Context, Result};
use tests::many_subnets::{COUNT, kea_json, network_toml};

use crate::case::{Case, Lab, RunningCase};
use crate::measure::{self, Measure};
use crate::paced::{EVERYDAY, WARM_UP};
use crate::report::{ratio_row, thousands};
use crate::turns::Compared;

/// The first of the addresses that `lab.sh relays` gives to the generator.
pub(crate) const FIRST_RELAY: Ipv4Addr = Ipv4Addr::new(198, 18, 0, 1);

/// Starts a case that has many subnets.
pub(crate) fn start<'a>(lab: &'a Lab, case: &'a Case) -> Result<RunningCase<'a>> {
    let (setting, text) = match case.is_kea() {
        true => ("SUBNETS", kea_json(FIRST_RELAY)),
        false => ("NETWORK_MORE", network_toml(FIRST_RELAY)),
    };
    let path = lab.file(&format!("{}.subnets", case.name));
    fs::write(&path, text)?;
    lab.script("relays")?;
    lab.start_with(case, &[(setting, path.to_str().context("--state is not UTF-8")?)])
}

/// Returns the CPU microseconds per client of both cases at the everyday rate, for each round.
/// As in [`crate::paced`], only one case runs at a time.
pub(crate) fn everyday_costs(
    lab: &Lab,
    cases: &[Case; 2],
    duration: Duration,
    rounds: u32,
) -> Result<Vec<[f64; 2]>> {
    let round = |number: u32| {
        let mut costs = [0.0; 2];
        for index in if number.is_multiple_of(2) { [0, 1] } else { [1, 0] } {
            let case = &cases[index];
            costs[index] = everyday_cost(lab, case, duration).context(case.name)?;
        }
        Ok(costs)
    };
    (0..rounds).map(round).collect()
}

fn everyday_cost(lab: &Lab, case: &Case, duration: Duration) -> Result<f64> {
    let running = lab.start(case)?;
    let offer = |step: u32, load: String, duration| {
        let arguments = [load, format!("--first-client={}", step * 1_000_000)];
        measure::take_with(lab, case, &running, Measure::Paced, &arguments, duration)
    };
    // Otherwise most of the measured clients would be the first of their subnet.
    offer(0, format!("--count={}", 2 * COUNT), Duration::from_secs(60))?;
    let rate = format!("--rate={}", EVERYDAY[0]);
    offer(1, rate.clone(), WARM_UP)?;
    let sample = offer(2, rate, duration)?;
    eprintln!("{:24} {:.0} µs per client", case.name, sample.server_us);
    sample.check()?;
    Ok(sample.server_us)
}

/// Returns the same server with many subnets and with one.
pub(crate) fn beside_one_subnet(case: &Case) -> Result<[Case; 2]> {
    Ok([case.with_many_subnets().context("only Leasehold and Kea can run this part")?, *case])
}

/// Writes the tables. `costs` has the results of [`everyday_costs`].
pub(crate) fn table(
    out: &mut String,
    groups: &[[Case; 2]],
    compared: &Compared,
    costs: &[(Case, Vec<[f64; 2]>)],
) {
    let head = |corner: &str| {
        format!(
            "| {corner} | {} subnets | one subnet | ratio (each round) |\n|---|---:|---:|---:|\n",
            thousands(COUNT.into())
        )
    };
    *out += "### Many subnets\n\n";
    *out += &head("New clients per second, 64 in flight");
    out.extend(groups.iter().filter_map(|group| compared.ratio_row(group[1].title, group)));
    *out += "\n";
    *out += &head("CPU time per client at 1,000 per second, µs");
    for (case, rounds) in costs {
        *out += &ratio_row(case.title, rounds, |costs| *costs, thousands);
    }
    *out += "\n";
}
