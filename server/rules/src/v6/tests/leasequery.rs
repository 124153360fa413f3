//! Leasequeries report what the clients were told.

use super::*;
use crate::leasequery::v6::answer_datagram;
use replication_member::Knowledge;
use server_wire::v6::{IaLease, Options, Packet};

impl Fixture6 {
    /// Queries by address. Returns the client's leases in order, each with whether it is preferred.
    pub(super) fn query(&mut self, lease: Prefix6) -> Vec<(Prefix6, bool)> {
        self.configure(|it| it.leasequery.permitted6 = vec![Prefix6::single(FROM_RELAY.source)]);
        let address = written(|to| to.lease(&IaLease::address(lease.address)));
        let ask =
            Ask { message_type: Type::LEASEQUERY, relays: Vec::new(), ..information_request() };
        let query = ask.with(44, &[&[1][..], &[0; 16], &address].concat()).encode();
        let (query, mut answer) = (Packet::decode(&query).expect("a query"), Vec::new());
        let (table, now) = (&self.cluster.table, self.cluster.now);
        answer_datagram(&query, FROM_RELAY.source, table, Knowledge::complete(now), &mut answer)
            .expect("an answer");
        let options = Packet::decode(&answer).expect("a reply").message.options;
        let data = Options::decode(options.get(OptionCode::CLIENT_DATA).unwrap_or_default());
        let leases = data.expect("client data").leases();
        let mut leases = Vec::from_iter(
            leases.map(|it| (Prefix6::new(it.address, it.length), it.preferred_seconds > 0)),
        );
        leases.sort();
        leases
    }
}

// proves [Y-06]
#[test]
fn leases_through_redundant_relay_agents_belong_to_one_client() {
    for (identify_by, port, expected) in [
        (IdentifyBy::Duid, b"a", 2),
        (IdentifyBy::Duid, b"b", 1),
        (IdentifyBy::InterfaceId, b"a", 1),
    ] {
        let mut fixture = with_rules(|it| it.identify_by = identify_by);
        fixture.obtain(&Ask::solicit(1).only(NA).relayed_with(18, b"a").relayed_with(53, b"one"));
        let second = router(1).on("2001:db8:1::2").relayed_with(18, port).relayed_with(53, b"two");
        let prefix = fixture.obtain(&second)[0];
        assert_eq!(fixture.query(prefix).len(), expected);
    }
}

#[test]
fn a_renumbered_prefix_is_preferred_until_its_router_is_told() {
    let mut fixture = Fixture6::new().upgraded();
    let old = fixture.obtain(&router(1))[0];
    fixture.configure(|settings| settings.ipv6.subnets[0].prefix_pools = vec![1]);
    assert_eq!(fixture.query(old), [(old, true)]);
    fixture.cluster.pass(100);
    let new = fixture.reply(&router(1).then(Type::RENEW, &[old])).leases()[0];
    assert_eq!(fixture.query(old), [(old, false), (new, true)]);
}
