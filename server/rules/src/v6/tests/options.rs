//! Lifetimes and options.

use super::*;

fn option(code: u16, data: &[u8]) -> OptionValue6 {
    OptionValue6::new(code, data)
}

// proves [V-23] [V-39]
#[test]
fn all_ias_have_the_timers_of_the_shortest_lifetime() {
    let mut fixture =
        Fixture6::with(|it| it.ipv6.prefix_pools[0].rules.lifetimes.valid_seconds = Some(1000));
    let reply = fixture.reply(&Ask::solicit(1).then(Type::REQUEST, &[]));
    let lifetimes: Vec<_> =
        reply.lease_options().map(|it| (it.preferred_seconds, it.valid_seconds)).collect();
    assert_eq!(lifetimes, [(43_200, 86_400), (1000, 1000)]);
    let timers: Vec<_> = reply.packet().message.ias().map(|ia| (ia.t1, ia.t2)).collect();
    assert!(
        matches!(timers[..], [one @ (485..=515, 776..=824), other] if one == other),
        "{timers:?}"
    );
}

// proves [V-42] [V-43] [V-45]
#[test]
fn the_nearest_level_decides_about_each_option() {
    let mut fixture = Fixture6::with(|settings| {
        let mut class = class_with(Field::Option6(15), b"gold");
        class.ipv6.options = vec![
            option(17, b"\0\0\0\x01near"),
            OptionValue6 { sending: Sending::Never, ..option(23, b"") },
            option(64, b"class"),
        ];
        settings.classes = vec![class];
        settings.ipv6.prefix_pools[0].rules.options = vec![option(64, b"pool")];
        settings.ipv6.subnets[0].options = vec![
            option(17, b"\0\0\0\x01far"),
            option(17, b"\0\0\0\x02other"),
            option(64, b"subnet"),
            OptionValue6 { sending: Sending::Always, ..option(82, &[0, 0, 0, 60]) },
        ];
    });
    let unasked = fixture.reply(&router(1));
    assert_eq!((unasked.option(23), unasked.option(82)), (None, Some(&[0, 0, 0, 60][..])));
    let mut values = |ask: &Ask, code: u8| -> Vec<Vec<u8>> {
        let reply = fixture.reply(&ask.clone().with(6, &[0, code, 0, code]));
        reply.packet().message.options.all(OptionCode(code.into())).map(Vec::from).collect()
    };
    let gold = router(1).with(15, b"gold");
    assert_eq!(values(&information_request(), 64), [b"subnet"]);
    assert_eq!(values(&router(1), 64), [b"pool"]);
    assert_eq!(values(&gold, 64), [b"class"]);
    assert_eq!((values(&router(1), 23).len(), values(&gold, 23).len()), (1, 0));
    assert_eq!(values(&gold, 17), [&b"\0\0\0\x01near"[..], b"\0\0\0\x02other"]);
}

// proves [V-31] [V-44]
#[test]
fn only_a_stateless_client_gets_a_refresh_time() {
    let (mut fixture, anonymous) =
        (Fixture6::new(), information_request().without(1).with(6, &[0, 32]));
    let reply = fixture.reply(&anonymous);
    assert_eq!((reply.option(1), reply.option(32)), (None, Some(&86_400u32.to_be_bytes()[..])));
    fixture.configure(|it| it.ipv6.options.push(option(32, &[0, 0, 3, 0])));
    assert_eq!(fixture.reply(&anonymous).option(32), Some(&[0, 0, 3, 0][..]));
    assert_eq!(fixture.reply(&router(1).with(6, &[0, 32])).option(32), None);
}

// proves
#[test]
fn architecture_types_are_among_those_of_the_client() {
    let mut fixture = Fixture6::with(|it| it.ipv6.options.push(option(61, &[0, 16, 0, 9, 0, 7])));
    let firmware = information_request().with(6, &[0, 61]);
    assert_eq!(fixture.reply(&firmware).option(61), None);
    assert_eq!(
        fixture.reply(&firmware.with(61, &[0, 7, 0, 16])).option(61),
        Some(&[0, 16, 0, 7][..])
    );
}

#[test]
fn http_boot_firmware_gets_its_vendor_class_unless_one_is_configured() {
    let sent = |ask: &Ask, options: &[&OptionValue6]| -> Vec<Vec<u8>> {
        let mut fixture =
            Fixture6::with(|it| it.ipv6.options.extend(options.iter().copied().cloned()));
        let reply = fixture.reply(ask);
        reply.packet().message.options.all(OptionCode::VENDOR_CLASS).map(Vec::from).collect()
    };
    let firmware = |class: &[u8]| Ask::solicit(1).with(6, &[0, 59, 0, 16]).with(16, class);
    let http = firmware(b"\0\0\x01\x57\0\x15HTTPClient:Arch:00016");
    let pxe = firmware(b"\0\0\x01\x57\0\x14PXEClient:Arch:00007");
    let url = option(59, b"http://boot/a.efi");
    for url in [&url, &option(59, b"HTTPS://boot/a.efi")] {
        assert_eq!(sent(&http, &[url]), [b"\0\0\x01\x57\0\x0aHTTPClient"]);
    }
    assert_eq!(sent(&http, &[&url, &option(16, b"own")]), [b"own"]);
    let never = OptionValue6 { sending: Sending::Never, ..option(16, b"") };
    assert!(sent(&http, &[&url, &never]).is_empty());
    assert!(sent(&http, &[&option(59, b"tftp://boot/a.efi")]).is_empty());
    assert!(sent(&http, &[]).is_empty());
    assert!(sent(&pxe, &[&url]).is_empty());
}

// proves
#[test]
fn the_prefix_of_the_link_is_excluded_on_request() {
    let mut fixture = Fixture6::with(|it| it.ipv6.prefix_pools[0].link_subnet = Some(0xff));
    let (prefix, of_link) = (fixture.obtain(&router(1)), lease("2001:db8:100:ff::/64"));
    let mut excluded = |ask| fixture.reply(&ask).lease_options().find_map(|it| it.excluded());
    assert_eq!(excluded(router(1)), None);
    assert_eq!(excluded(router(1).with(6, &[0, 67])), Some((of_link.address, 64)));
    let release = |it| Ask { excluded: Some(it), ..router(1).then(Type::RELEASE, &prefix) };
    assert_eq!(
        fixture.reply(&release(lease("2001:db8:100::/64"))).statuses(),
        [StatusCode::NO_BINDING]
    );
    assert_eq!(fixture.reply(&release(of_link)).statuses(), []);
}

// proves [AV-S8]
#[test]
fn conditional_settings_count_for_their_clients_at_their_own_level() {
    let when = |octet, seconds| {
        vec![Conditional6 {
            condition: class_with(Field::Option6(1), &duid(1)).condition,
            options: vec![OptionValue6::new(23, vec![octet; 16])],
            lifetimes: LifetimeOverrides { valid_seconds: Some(seconds), preferred_seconds: None },
        }]
    };
    let mut fixture = Fixture6::with(|settings| {
        settings.ipv6.subnets[0].conditionals = when(1, 600);
        settings.ipv6.prefix_pools[0].rules.conditionals = when(2, 900_000);
    });
    for (ask, octet, seconds) in
        [(Ask::solicit(1).only(NA), 1, 600), (router(1), 2, 900_000), (router(2), 53, 86_400)]
    {
        let reply = fixture.reply(&ask.with(6, &[0, 23]));
        assert_eq!(reply.option(23), Some(&[octet; 16][..]));
        assert_eq!(reply.lease_options().next().map(|it| it.valid_seconds), Some(seconds));
    }
    assert_eq!(valid_seconds_max(fixture.cluster.table.globals()), Some(900_000));
}
