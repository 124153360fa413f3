//! Each server answers from its own memory, and the member that is asked returns all answers.

use crate::support::runtime::SimRuntime;
use crate::support::simulated::{address, group};
use bytes::Bytes;
use openraft::AsyncRuntime;
use replication_ledger::{MemberId, Role};
use replication_raft::transport::memory::MemoryNetwork;
use std::sync::Arc;

#[test]
fn all_servers_answer_and_the_silent_one_is_named() {
    SimRuntime::with_seed(12).block_on(async {
        let network = Arc::new(MemoryNetwork::default());
        let machines = group(&network, &[Role::Server, Role::Server, Role::Witness]).await;
        let ask = async |at: usize| {
            let answers = machines[at].member.ask_servers(Bytes::from_static(b"who?")).await;
            let text = |answer: Result<Bytes, String>| {
                answer.map(|octets| String::from_utf8_lossy(&octets).into_owned())
            };
            answers.into_iter().map(|(id, answer)| (id.0, text(answer))).collect::<Vec<_>>()
        };
        let unset = ask(0).await;
        assert!(unset.iter().all(|(_, answer)| answer.is_err()), "{unset:?}");
        for machine in &machines {
            let id: MemberId = machine.member.member_id();
            machine.member.on_question(Arc::new(move |question| {
                Bytes::from(format!("{} {id}", String::from_utf8_lossy(&question)))
            }));
        }
        let both = vec![(1, Ok("who? 1".to_owned())), (2, Ok("who? 2".to_owned()))];
        assert_eq!(ask(0).await, both);
        assert_eq!(ask(2).await, both, "a witness serves no clients, but can be asked");
        network.cut(&address(1), &address(2));
        let cut = ask(0).await;
        assert_eq!(cut[0], both[0]);
        assert!(cut[1].0 == 2 && cut[1].1.is_err(), "{cut:?}");
        for machine in &machines {
            drop(machine.member.abandon().await);
        }
    });
}
