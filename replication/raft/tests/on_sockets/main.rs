//! Members over real sockets and real disks, in one process.

mod drain;
mod hostile_peer;
mod late_driver;
mod restore;
#[path = "../support/mod.rs"]
mod support;
mod tcp_cluster;

use replication_ledger::{LeaseKey, Outcome, Refusal, Role};
use replication_raft::{ProductionMember, ProposeError};
use std::time::Instant;
use support::{TIMEOUT, bind, configure, in_quorum, join, start_on_disk};
use tempfile::TempDir;

const LOOPBACK: &str = "127.0.0.1:0";

/// Tests run one at a time. On a busy machine, members would lose contact with each other.
static ONE_AT_A_TIME: tokio::sync::Mutex<()> = tokio::sync::Mutex::const_new(());

/// Starts members with the ids 1, 2, … as one cluster, and configures it.
async fn cluster(roles: &[Role]) -> (Vec<ProductionMember>, Vec<TempDir>) {
    let directories: Vec<TempDir> =
        roles.iter().map(|_| tempfile::tempdir().expect("a temporary directory")).collect();
    let mut members: Vec<ProductionMember> = Vec::new();
    for ((id, role), directory) in (1..).zip(roles).zip(&directories) {
        let member = start_on_disk(id, *role, LOOPBACK, directory.path()).await;
        match members.first() {
            None => {
                member.init().await.expect("founds a cluster");
                in_quorum(&member).await;
            }
            Some(first) => join(first, &member).await,
        }
        members.push(member);
    }
    configure(&members[0]).await;
    (members, directories)
}

/// Binds an address once the member has a quorum. Like a client, it asks again if the quorum lapses,
/// which any election can cause.
async fn bind_with_quorum(member: &ProductionMember, client: u32, address: LeaseKey) {
    let start = Instant::now();
    loop {
        in_quorum(member).await;
        match member.propose(bind(client, address)).await {
            Ok(Outcome::Bound { .. }) => return,
            // [AV-I4] A lease of an hour outlasts the authority of a server that can be outvoted.
            Ok(Outcome::Refused(Refusal::NotWhileIsolated)) | Err(ProposeError::NoQuorum)
                if start.elapsed() < TIMEOUT => {}
            outcome => panic!("{outcome:?}"),
        }
    }
}
