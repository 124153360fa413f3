use super::*;
use server_requestor::{QueryKey6, StatusReport};
use std::net::{Ipv4Addr, SocketAddr};

fn report(outcome: Option<QueryOutcome>) -> ServerReport {
    let server = SocketAddr::from((Ipv4Addr::LOCALHOST, 67));
    let error = outcome
        .is_none()
        .then_some(server_requestor::RequestorError::Silent { server, seconds: 60 });
    ServerReport { server, mode: QueryMode::Udp, outcomes: vec![outcome], ignored_count: 0, error }
}

#[test]
fn an_answer_without_records_is_explained() {
    let explained = |key: QueryKey, outcome| explain::<QueryFormat>(&Query::from(key), &outcome);
    let address = || QueryKey::Address([10, 0, 0, 9].into());
    let unknown = explained(address(), QueryOutcome::Unknown).expect("an explanation");
    assert_eq!(
        unknown,
        "has no data about 10.0.0.9; the address may be outside the subnets and pools that the \
         server manages"
    );
    assert_eq!(explained(address(), QueryOutcome::Complete), None);
    let unknown = explained(QueryKey::RemoteId(b"modem".to_vec()), QueryOutcome::Unknown);
    assert_eq!(unknown.as_deref(), Some("has no lease that matches this query"));
    let shortened = explained(QueryKey::RemoteId(b"modem".to_vec()), QueryOutcome::Shortened);
    assert!(shortened.expect("an explanation").contains("over TCP"));
}

#[test]
fn nobody_knows_is_said_only_if_everybody_has_answered() {
    let check = |outcomes: Vec<Option<QueryOutcome>>, known_len: usize, expected: u8| {
        let shown = format!("{outcomes:?} {known_len}");
        let reports: Vec<_> = outcomes.into_iter().map(report).collect();
        let queries = [Query::from(QueryKey::Everything)];
        assert_eq!(
            verdict::<QueryFormat>(&queries, &reports, known_len),
            ExitCode::from(expected),
            "{shown}"
        );
    };
    let complete = || Some(QueryOutcome::Complete);
    let unknown = || Some(QueryOutcome::Unknown);
    check(vec![complete()], 1, 0);
    check(vec![complete()], 0, 3);
    check(vec![unknown(), unknown()], 0, 3);
    check(vec![complete(), unknown()], 1, 0);
    check(vec![Some(QueryOutcome::NothingLeased)], 0, 0);
    check(vec![None, complete()], 1, 0);
    check(vec![None, unknown()], 0, 1);
    check(vec![None], 0, 1);
    check(vec![Some(QueryOutcome::Shortened)], 5, 1);
    // The records of an incomplete answer are shown, but it is a failure.
    check(vec![None], 5, 1);
}

#[test]
fn a_server_that_may_lack_leases_denies_nothing() {
    let status = StatusReport { status: QueryStatus::UnspecFail, text: "".into() };
    let inconclusive = QueryOutcome::Refused(status);
    let query = Query6::from(QueryKey6::Link);
    let explained = explain::<QueryFormat6>(&query, &inconclusive);
    assert_eq!(explained.as_deref(), Some("cannot tell whether there is a lease: UnspecFail"));
    let server = SocketAddr::from((Ipv4Addr::LOCALHOST, 547));
    let reports = [
        report(Some(QueryOutcome::Unknown)),
        ServerReport { server, ..report(Some(inconclusive)) },
    ];
    assert_eq!(verdict::<QueryFormat6>(&[query], &reports, 0), ExitCode::FAILURE);
    let warning = incomplete_warning(&reports).expect("a warning");
    assert!(warning.starts_with("127.0.0.1:547 did not answer completely"), "{warning}");
    assert_eq!(incomplete_warning(&reports[..1]), None);
}

#[test]
fn changes_are_written_when_they_happen() {
    use std::io::Write;
    let mut out = Prompt(io::BufWriter::with_capacity(1000, Vec::new()));
    out.write_all(b"half a line").expect("memory takes it");
    assert_eq!(out.0.get_ref(), b"half a line");
}
