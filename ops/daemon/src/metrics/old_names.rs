//! Metrics of 9961a72 that today's code does not record. They are added to the text of `/metrics`,
//! so nothing is counted twice. docs/reference/format-5.md lists them.

use nix::time::ClockId;
use std::sync::LazyLock;
use std::time::Duration;

/// Old names, each with today's.
const RENAMED: [(&str, &str); 8] = [
    ("leasehold_authority_seconds", "leasehold_isolated_service_remaining_seconds"),
    ("leasehold_commit_batch_size", "leasehold_log_entry_commands"),
    ("leasehold_dhcp_promises_in_flight", "leasehold_dhcp_acks_pending"),
    ("leasehold_dns_waiting", "leasehold_dns_pending_addresses"),
    ("leasehold_drained", "leasehold_member_drained"),
    ("leasehold_journal_entries", "leasehold_journal_unmerged_records"),
    ("leasehold_merge_conflicts_total", "leasehold_lease_conflicts_total"),
    ("leasehold_merge_total", "leasehold_journal_merged_records_total"),
];
const CLOCK_STEPPED: &str = "leasehold_clock_stepped_seconds";

static BOOT_TIME_AT_START: LazyLock<f64> = LazyLock::new(boot_time);

/// Reads the clocks, so that later steps are measured from now.
pub(super) fn start() {
    LazyLock::force(&BOOT_TIME_AT_START);
}

/// Returns the text of `/metrics` with the old metrics at its end.
pub(crate) fn add_to(mut text: String) -> String {
    let copies: String = text.lines().filter_map(with_old_name).collect();
    text += &copies;
    // The clocks are not read at the same instant. Adding zero turns a rounded -0.0 into 0.0.
    let stepped = ((boot_time() - *BOOT_TIME_AT_START) * 1e3).round() / 1e3 + 0.0;
    text + &format!(
        "# HELP {CLOCK_STEPPED} Seconds by which the system clock has been stepped since \
         startup\n# TYPE {CLOCK_STEPPED} gauge\n{CLOCK_STEPPED} {stepped}\n"
    )
}

/// Returns the copy of a line, if its metric had another name.
fn with_old_name(line: &str) -> Option<String> {
    let comment = ["# HELP ", "# TYPE "].into_iter().find(|comment| line.starts_with(comment));
    let (comment, named) = line.split_at(comment.map_or(0, str::len));
    RENAMED.iter().find_map(|(old, today)| {
        let rest = named.strip_prefix(today)?;
        let suffix = rest.split([' ', '{']).next()?;
        let is_same_metric = ["", "_bucket", "_sum", "_count"].contains(&suffix);
        is_same_metric.then(|| format!("{comment}{old}{rest}\n"))
    })
}

/// Returns when the machine booted by the wall clock, in seconds since 1970. Only a step changes
/// it, because a time service slews both clocks alike.
fn boot_time() -> f64 {
    let read = |clock: ClockId| clock.now().map_or(0.0, |now| Duration::from(now).as_secs_f64());
    read(ClockId::CLOCK_REALTIME) - read(ClockId::CLOCK_BOOTTIME)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_lines_of_a_renamed_metric_are_copied() {
        let check = |line: &str, expected: Option<&str>| {
            assert_eq!(with_old_name(line).as_deref(), expected, "{line}");
        };
        check("# TYPE leasehold_member_drained gauge", Some("# TYPE leasehold_drained gauge\n"));
        check("leasehold_log_entry_commands_sum 7", Some("leasehold_commit_batch_size_sum 7\n"));
        check("leasehold_member_drained_seconds 7", None);
        check("leasehold_member_info{name=\"leasehold_member_drained\"} 1", None);
    }
}
