//! The problems of DNS updates that are signed with Kerberos (GSS-TSIG).

use super::problem;
use crate::evidence::Evidence;
use ops_api::verdict::Severity::Warning;
use ops_api::verdict::{ProblemKind, ServiceProblem};
use replication_ledger::{Globals, KerberosCause, KerberosFault};

/// Returns the faults that the leader has reported, each with its principal.
pub(crate) fn faults(globals: &Globals) -> Vec<(String, KerberosFault)> {
    let all = globals.settings.kerberos_keys().flat_map(|key| {
        let faults = globals.faults_of(key).iter();
        faults.filter_map(|fault| Some((key.account.as_ref()?.principal.clone(), fault.clone())))
    });
    all.collect()
}

pub(super) fn problems(evidence: &Evidence) -> Vec<ServiceProblem> {
    let lacking = evidence.reports.findings().filter_map(|(id, findings)| {
        let error = findings.kerberos_library_error.as_ref()?;
        let detail = format!(
            "DNS updates wait while this server is the leader. DHCP is not affected. Error: {error}"
        );
        let subject = format!("on {}", evidence.name_of(id));
        let found = explained(KerberosCause::MissingLibrary, &subject, detail);
        Some(ServiceProblem { member: Some(id), ..found })
    });
    let mut problems = Vec::from_iter(lacking);
    let names_library = !problems.is_empty();
    for (principal, KerberosFault { cause, host, detail, .. }) in &evidence.ledger.kerberos {
        if names_library && *cause == KerberosCause::MissingLibrary {
            continue;
        }
        let (subject, impact) = match host {
            Some(host) => (format!("for DNS/{host}"), "use the zone's other servers, or wait"),
            None => (format!("for {principal}"), "wait once the current tickets have expired"),
        };
        let detail = format!("DNS updates {impact}. DHCP is not affected. Error: {detail}");
        problems.push(explained(*cause, &subject, detail));
    }
    problems
}

fn explained(cause: KerberosCause, subject: &str, detail: String) -> ServiceProblem {
    let (summary, advice) = match cause {
        KerberosCause::MissingLibrary => (
            "missing library",
            "Install libgssapi-krb5-2 (Debian, Ubuntu) or krb5-libs (Enterprise Linux) on every \
             server. No restart is needed.",
        ),
        KerberosCause::WrongPassword => (
            "wrong password",
            "Correct `password` in `[[dns.key]]`, and apply the configuration. If you reset the \
             password in the directory instead, run `leasehold dns sync`. To avoid an account \
             lockout, a rejected password is otherwise retried only after more than an hour.",
        ),
        KerberosCause::UnusableAccount => (
            "account unknown, disabled, locked or expired",
            "Check `principal` in `[[dns.key]]`, and the account's state in the directory.",
        ),
        KerberosCause::ClockSkew => (
            "clock skew",
            "Synchronize the clocks of the Leasehold servers, the KDC and the DNS servers with NTP.",
        ),
        KerberosCause::KdcUnreachable => (
            "KDC unreachable",
            "Check that every server can reach the KDC, by default on TCP port 88 of the zone's \
             DNS servers. If it runs elsewhere, set `kdcs` in `[[dns.key]]`.",
        ),
        KerberosCause::UnknownService => (
            "unknown service principal",
            "In the zone's `servers`, set `host` to the DNS server's own fully qualified name, \
             not to an alias.",
        ),
        KerberosCause::ServerUnreachable => (
            "DNS server unreachable",
            "Check that the DNS server is running, and that every server can reach it over TCP.",
        ),
        KerberosCause::TicketRejected => (
            "the DNS server rejects the ticket",
            "Check that `host` and `address` refer to the same server, that it has GSS-TSIG \
             enabled and a current keytab, and that its clock is correct.",
        ),
        KerberosCause::Other => {
            ("unexpected error", "See the error above, and check the KDC's log.")
        }
    };
    let title = format!("Kerberos authentication fails {subject}: {summary}");
    problem(ProblemKind::Kerberos, Warning, title, detail, advice)
}
