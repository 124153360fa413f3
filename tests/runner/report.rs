//! Reads the results of tests from their output, and sums them up.
//!
//! Besides the output of libtest, it understands the lines that scripts print: `ok    NAME`,
//! `FAIL  NAME` and `SKIPPED NAME: REASON`.

use std::collections::BTreeMap;
use std::fmt;

use crate::parts;

/// The skips that do not fail CI, because a supported machine may lack what they need.
const EXPECTED_SKIPS: [&str; 2] = [
    // Debian 12 has no package of it.
    "Kea 3 is not installed",
    // The part `packages` of `make test-long` tests VRFs on Debian's kernel.
    "this kernel has no VRFs",
];

/// The results of one or more jobs.
#[derive(Default)]
pub(crate) struct Report {
    passed: usize,
    failed: Vec<String>,
    skipped: Vec<String>,
    /// The number of tests that belong to another part, by the reason for ignoring them.
    elsewhere: BTreeMap<String, usize>,
}

/// Returns the name and the reason from libtest's line about an ignored test.
pub(crate) fn ignored_test(line: &str) -> Option<(&str, &str)> {
    let (name, reason) = line.strip_prefix("test ")?.split_once(" ... ignored")?;
    Some((name, reason.strip_prefix(", ").unwrap_or("ignored without a reason")))
}

/// Returns the text before the colon in the reason of an ignored test.
pub(crate) fn label_of(reason: &str) -> &str {
    reason.split_once(':').map_or("", |(label, _)| label)
}

fn passed_in(line: &str) -> Option<usize> {
    let (before, _) = line.strip_prefix("test result: ")?.split_once(" passed;")?;
    before.rsplit(' ').next()?.parse().ok()
}

fn failure_in(line: &str) -> Option<&str> {
    line.strip_prefix("FAIL  ").or_else(|| line.strip_prefix("test ")?.strip_suffix(" ... FAILED"))
}

/// Returns the first line of the error or panic message that libtest captured for a failed test.
fn failure_message<'a>(log: &'a str, test: &str) -> Option<&'a str> {
    let (_, output) = log.split_once(&format!("---- {test} stdout ----\n"))?;
    let mut lines = output.lines().take_while(|line| !line.ends_with(" stdout ----"));
    let first = lines.find(|line| line.starts_with("Error: ") || line.contains(" panicked at "))?;
    first.strip_prefix("Error: ").or_else(|| lines.next())
}

fn is_expected(skip: &str) -> bool {
    EXPECTED_SKIPS.iter().any(|reason| skip.contains(reason))
}

impl Report {
    pub(crate) fn skip(reason: String) -> Self {
        Report { skipped: vec![reason], ..Report::default() }
    }

    /// Reads the output of a job. `error` is its exit status, if that is a failure.
    pub(crate) fn read(job: &str, log: &str, error: Option<String>, must_count: bool) -> Self {
        let mut report = Report::default();
        for line in log.lines() {
            report.passed += passed_in(line).unwrap_or(usize::from(line.starts_with("ok    ")));
            report.failed.extend(failure_in(line).map(|name| match failure_message(log, name) {
                Some(message) => format!("{job}: {name}: {message:.300}"),
                None => format!("{job}: {name}"),
            }));
            report.skipped.extend(line.strip_prefix("SKIPPED").map(|rest| format!("{job}:{rest}")));
            match ignored_test(line) {
                Some((_, reason)) if parts::is_label(label_of(reason)) => {
                    *report.elsewhere.entry(reason.to_owned()).or_default() += 1;
                }
                Some((name, reason)) => report.skipped.push(format!("{job}: {name}: {reason}")),
                None => {}
            }
        }
        if !report.has_failures() {
            let counts_nothing = report.passed == 0 && report.skipped.is_empty();
            match error {
                Some(error) => {
                    // CI may show only the summary.
                    let last = log.lines().rfind(|line| !line.trim().is_empty());
                    let last = last.map(|line| format!(", after: {line}")).unwrap_or_default();
                    report.failed.push(format!("{job}: {error}{last}"));
                }
                None if counts_nothing && must_count => {
                    report.failed.push(format!("{job}: ran no test"))
                }
                None => report.passed += usize::from(counts_nothing),
            }
        }
        report
    }

    pub(crate) fn has_failures(&self) -> bool {
        !self.failed.is_empty()
    }

    pub(crate) fn is_success(&self, is_ci: bool) -> bool {
        !self.has_failures() && (!is_ci || self.skipped.iter().all(|skip| is_expected(skip)))
    }

    pub(crate) fn counts(&self) -> String {
        let (passed, failed, skipped) = (self.passed, self.failed.len(), self.skipped.len());
        format!("{passed} passed, {failed} failed, {skipped} skipped")
    }
}

impl std::iter::Sum for Report {
    fn sum<I: Iterator<Item = Report>>(reports: I) -> Report {
        let mut sum = Report::default();
        for report in reports {
            sum.passed += report.passed;
            sum.failed.extend(report.failed);
            sum.skipped.extend(report.skipped);
            for (reason, count) in report.elsewhere {
                *sum.elsewhere.entry(reason).or_default() += count;
            }
        }
        sum
    }
}

impl fmt::Display for Report {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (reason, count) in &self.elsewhere {
            writeln!(formatter, "left to {reason} ({count})")?;
        }
        for skip in &self.skipped {
            let note = if is_expected(skip) { "expected" } else { "UNEXPECTED, fails CI" };
            writeln!(formatter, "skipped {skip} ({note})")?;
        }
        for failure in &self.failed {
            writeln!(formatter, "FAILED  {failure}")?;
        }
        writeln!(formatter, "{}", self.counts())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn script(log: &str) -> Report {
        Report::read("job", log, None, false)
    }

    #[test]
    fn results_of_libtest_and_scripts_are_summed() {
        let rust = "test a ... ok\ntest b ... FAILED\ntest c ... ignored, test-system: needs root\n\
                    test result: FAILED. 1 passed; 1 failed; 1 ignored;";
        let rust = Report::read("rust", rust, Some("exit status: 101".into()), true);
        let sum: Report = [rust, script("ok    a\nok    b\nFAIL  c"), script("")].into_iter().sum();
        let expected = "left to test-system: needs root (1)\nFAILED  rust: b\nFAILED  job: c\n\
                        4 passed, 2 failed, 0 skipped\n";
        assert_eq!(sum.to_string(), expected);
        assert!(!sum.is_success(false));
    }

    #[test]
    fn a_failed_test_is_listed_with_its_own_message() {
        let log = "test a ... FAILED\ntest b ... FAILED\ntest c ... FAILED\n\nfailures:\n\n\
                   ---- a stdout ----\nnote: test did not panic as expected\n\
                   ---- b stdout ----\nprogress\nError: no reply\n\n\
                   ---- c stdout ----\n\nthread 'c' (7) panicked at c.rs:1:1:\nwrong address\n";
        assert_eq!(script(log).failed, ["job: a", "job: b: no reply", "job: c: wrong address"]);
    }

    #[test]
    fn an_unexpected_skip_is_not_a_pass_and_fails_ci() {
        for log in ["SKIPPED a: no podman", "test a ... ignored", "test a ... ignored, typo: root"]
        {
            let report = script(log);
            assert_eq!(report.counts(), "0 passed, 0 failed, 1 skipped");
            assert!(report.is_success(false) && !report.is_success(true), "{log}");
        }
        assert!(script("SKIPPED relay: Kea 3 is not installed").is_success(true));
    }

    #[test]
    fn a_crash_and_an_empty_selection_are_failures() {
        let crash = Report::read("job", "ok    a\nstep b\n\n", Some("signal: 9".into()), false);
        assert_eq!(crash.failed, ["job: signal: 9, after: step b"]);
        assert!(
            Report::read("job", "test result: ok. 0 passed; 0 failed;", None, true).has_failures()
        );
    }
}
