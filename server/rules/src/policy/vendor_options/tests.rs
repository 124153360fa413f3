use crate::fixture::{Ask, hardware};
use crate::v6::fixture::{Ask as Ask6, Fixture6};
use replication_ledger::{
    Command, Host, Host6, HostChange, OptionValue, OptionValue6, ReplacedHost, ReservationKey,
    Sending,
};
use server_wire::VendorOption::{self, V4, V6};
use server_wire::v6::OptionCode;

use Value::{Never, Raw, Table};

/// Sub-options of enterprise 9. Each pair of characters is a code and a value.
#[derive(Clone, Copy)]
enum Value {
    Table(&'static str),
    Raw(&'static str),
    Never,
}

impl Value {
    fn data(self, family: VendorOption) -> Vec<u8> {
        let (Table(text) | Raw(text)) = self else { return Vec::new() };
        let pairs = text.as_bytes().chunks(2);
        let mut data = vec![0, 0, 0, 9];
        data.extend((family == V4).then_some(3 * pairs.len() as u8));
        data.extend(pairs.flat_map(|pair| match family {
            V4 => vec![pair[0], 1, pair[1]],
            V6 => vec![0, pair[0], 0, 1, pair[1]],
        }));
        data
    }

    fn options(self, may_merge: bool) -> (OptionValue, OptionValue6) {
        let merges = may_merge && matches!(self, Table(_));
        let sending = if matches!(self, Never) { Sending::Never } else { Sending::Usual };
        (
            OptionValue { merges, sending, ..OptionValue::new(125, self.data(V4)) },
            OptionValue6 { merges, sending, ..OptionValue6::new(17, self.data(V6)) },
        )
    }
}

fn add_host(fixture: &mut Fixture6, value: Value) {
    let (ipv4, ipv6) = value.options(false);
    let source = if matches!(value, Table(_)) { r#"{"v":{"9":{}}}"# } else { r#"{"v":"0x00"}"# };
    let ipv6 = Host6 { options: [ipv6].into(), options_source: source.into(), ..Host6::default() };
    let host = Host {
        options: [ipv4].into(),
        options_source: source.into(),
        ipv6: Some(ipv6.into()),
        ..Host::new("modem", [ReservationKey::Hardware(hardware(1))])
    };
    let (name, replaces) = (host.name.clone(), ReplacedHost::Any);
    let hosts = vec![HostChange { name, replaces, host: Some(host.into()) }];
    fixture.cluster.commit(1, Command::ChangeHosts { change: Box::default(), hosts });
}

/// Checks the replies of both families. The global level has the sub-options 1 to 3.
#[track_caller]
fn check(merges: bool, host: Option<Value>, subnet: &[Value], expected: Option<&'static str>) {
    let mut fixture = Fixture6::with(|it| {
        let lists = |values: &[Value]| values.iter().map(|it| it.options(merges)).unzip();
        it.merges_vendor_options = merges;
        (it.options, it.ipv6.options) = lists(&[Table("1g2g3g")]);
        (it.subnets[0].options, it.ipv6.subnets[0].options) = lists(subnet);
        it.ipv6.subnets[0].options.sort_by_key(|option| option.sending != Sending::Never);
    });
    host.into_iter().for_each(|value| add_host(&mut fixture, value));
    let expected = |family| Vec::from_iter(expected.map(|text| Table(text).data(family)));
    let offer = fixture.cluster.serve(&Ask::discover(1).with(55, &[125])).expect("an offer");
    assert_eq!(Vec::from_iter(offer.option(125)), expected(V4));
    let solicit = Ask6::solicit(1).with(6, &[0, 17]).relayed_with(79, &[0, 1, 2, 0, 0, 0, 0, 1]);
    let advertise = fixture.reply(&solicit);
    let sent = advertise.packet().message.options.all(OptionCode::VENDOR_OPTS);
    assert_eq!(Vec::from_iter(sent), expected(V6));
}

// proves [H-37] [V-43]
#[test]
fn each_sub_option_comes_from_its_most_specific_level() {
    check(true, Some(Table("3h")), &[Table("2s3s")], Some("1g2s3h"));
    check(true, None, &[Table("3s"), Table("2n3n")], Some("1g2n3s"));
    check(false, Some(Table("3h")), &[Table("2s3s")], Some("3h"));
}

#[test]
fn raw_and_suppressed_values_end_the_inheritance() {
    check(true, Some(Raw("3h")), &[], Some("3h"));
    check(true, Some(Never), &[], None);
    check(true, None, &[Raw("2s")], Some("2s"));
    for outer in [Raw("1n"), Never] {
        check(true, Some(Table("3h")), &[Table("2s"), outer], Some("2s3h"));
    }
}

/// Returns an option 125 with one sub-option of this length.
fn block(enterprise: u8, code: u8, len: u8) -> Vec<u8> {
    [vec![0, 0, 0, enterprise, len + 2, code, len], vec![7; len.into()]].concat()
}

#[test]
fn inherited_sub_options_never_crowd_out_more_specific_ones() {
    let offered = |own: &[u8], global: &[u8]| {
        let table = |data| vec![OptionValue { merges: true, ..OptionValue::new(125, data) }];
        let mut fixture = Fixture6::with(|it| {
            it.merges_vendor_options = true;
            (it.subnets[0].options, it.options) = (table(own.to_vec()), table(global.to_vec()));
        });
        fixture.cluster.serve(&Ask::discover(1)).expect("an offer").option(125).map(Vec::from)
    };
    let (own, small) = (block(9, 2, 100), block(8, 1, 1));
    assert_eq!(offered(&own, &small), Some([&own[..], &small].concat()));
    let too_long_for_the_reply = [block(7, 1, 250), block(8, 1, 250)].concat();
    for global in [block(9, 1, 200), too_long_for_the_reply] {
        assert_eq!(offered(&own, &global).as_ref(), Some(&own));
    }
}
