//! Warnings about subnets that are valid, but whose clients probably cannot reach other networks.

use super::SubnetDraft;
use replication_ledger::{OptionValue, Prefix, Sending, Settings};
use server_rules::routers;
use server_wire::{ClasslessRoutes, OptionCode};
use std::collections::BTreeMap;

/// Warns about each subnet. `settings` has the global options and the classes.
pub(super) fn warn(drafts: &[SubnetDraft<'_>], settings: &Settings) {
    let mut links: BTreeMap<&str, Vec<Prefix>> = BTreeMap::new();
    for (name, draft) in drafts.iter().filter_map(|d| Some((d.network.as_deref()?, d))) {
        links.entry(name).or_default().push(draft.prefix);
    }
    let classes = settings.classes.iter().map(|class| &class.options);
    let mut of_classes = classes.chain(settings.vendor_classes.iter().map(|class| &class.options));
    let classes_have_routers = of_classes.any(|options| names_router(options));
    for draft in drafts {
        if draft.prefix.address.is_multicast() {
            draft.item.warn(format!(
                "{} includes multicast addresses; use a unicast prefix",
                draft.prefix
            ));
        }
        let outline = draft.outline();
        let link = draft.network.as_deref().and_then(|name| links.get(name));
        let in_force = |code: OptionCode| {
            draft.options.iter().chain(&settings.options).find(|option| option.code == code.0)
        };
        let own = in_force(OptionCode::ROUTERS).map_or(&[][..], std::slice::from_ref);
        let routes = in_force(OptionCode::CLASSLESS_STATIC_ROUTES);
        let routes = routes.filter(|option| option.sending != Sending::Never);
        let of_pools = draft.pools.rules.iter().map(|rules| &rules.options);
        for router in routers(own).chain(of_pools.clone().flat_map(|options| routers(options))) {
            // A classless route may put a router of another subnet on the link.
            let others = link.map_or(&[][..], Vec::as_slice);
            let is_on_link =
                draft.prefix.contains(router) || others.iter().any(|other| other.contains(router));
            if !is_on_link && routes.is_none() {
                let prefix = draft.prefix;
                draft.item.warn(format!(
                    "the router {router} is outside {prefix}, so clients in that subnet cannot \
                     reach it; correct the `routers` option"
                ));
            }
            outline.warn_if_in_pool("router", router.into());
        }
        match (routers(own).next(), routes) {
            (Some(router), Some(routes)) if !has_default_route(routes) => draft.item.warn(format!(
                "clients that receive classless-static-routes ignore the `routers` option, so \
                 clients in {} will have no default route; add \"0.0.0.0/0 {router}\" to the \
                 routes",
                draft.prefix
            )),
            (None, None) if own.is_empty() && !classes_have_routers => {
                let of_reservations = draft.reservations.iter().map(|(it, _)| &it.options);
                let of_some = draft.pools.rules.iter().flat_map(|rules| &rules.conditionals);
                let of_some = of_some.chain(&draft.conditionals).map(|when| &when.options);
                let has_one = of_pools
                    .chain(of_reservations)
                    .chain(of_some)
                    .any(|options| names_router(options));
                if !has_one && !draft.pools.ranges.is_empty() {
                    draft.item.warn(format!(
                        "clients in {} will not receive a default router; set `routers` in the \
                         subnet's options, or set routers = {{ send = \"never\" }} if the subnet \
                         has no router",
                        draft.prefix
                    ));
                }
            }
            _ => {}
        }
    }
}

fn names_router(options: &[OptionValue]) -> bool {
    let codes = [OptionCode::ROUTERS.0, OptionCode::CLASSLESS_STATIC_ROUTES.0];
    options.iter().any(|option| codes.contains(&option.code))
}

fn has_default_route(routes: &OptionValue) -> bool {
    // The results of a computed value are unknown here.
    !routes.computed.is_empty()
        || ClasslessRoutes::decode(&routes.data)
            .is_ok_and(|mut routes| routes.any(|route| route.width == 0))
}

#[cfg(test)]
mod tests {
    use crate::network_with_warnings;

    fn warnings(subnet: &str) -> Vec<String> {
        let text = format!(
            "[[subnet]]\nprefix = \"10.30.0.0/24\"\npools = [\"10.30.0.2-10.30.0.9\"]\n{subnet}"
        );
        let (_, warnings) = network_with_warnings("n.toml", &text).expect(&text);
        warnings.into_iter().map(|warning| warning.reason).collect()
    }

    #[test]
    fn each_mistake_is_named_and_its_advice_ends_the_warning() {
        let check = |mistake: &str, said: &str, mended: &str| {
            let found = warnings(mistake);
            assert!(matches!(&found[..], [only] if only.contains(said)), "{mistake}: {found:?}");
            assert_eq!(warnings(mended), [""; 0], "{mended}");
        };
        let router = |address| format!("options.routers = [\"{address}\"]\n");
        let (good, in_pool) = (router("10.30.0.1"), router("10.30.0.2"));
        let exclude = "exclude = [\"10.30.0.2\"]";
        check("", "not receive a default router", "options.routers = { send = \"never\" }");
        check(&router("10.3.0.1"), "10.3.0.1 is outside 10.30.0.0/24", &good);
        check(&in_pool, exclude, &format!("{in_pool}{exclude}"));
        let subnet = |first| format!("{good}[[subnet]]\nprefix = '{first}.0.0.0/8'");
        check(&subnet(224), "includes multicast", &subnet(223));
        let by_mac = format!(
            "{good}[[subnet6]]\nprefix = 'fd00::/64'\n\
             reservation = [{{ mac = '02:00:00:00:00:01', address = 'fd00::5' }}]\n"
        );
        check(&format!("{by_mac}clients.mac_from = []"), "matches no client", &by_mac);
        let of_modem = format!("{by_mac}clients.mac_from = ['docsis-cmts']\n");
        check(&format!("{of_modem}clients.identify_by = 'mac'"), "the same lease", &of_modem);
        let local = format!("{by_mac}network = 'a'\nclients.global_and_local = true\n");
        let both = format!("{local}[[subnet6]]\nprefix = '2001:db8::/64'\n");
        check(&both, "has no effect on fd00::/64", &format!("{both}network = 'a'"));
        let routes = |more| {
            format!("{good}options.classless-static-routes = [\"172.20.0.0/16 10.30.0.1\"{more}]")
        };
        check(&routes(""), "\"0.0.0.0/0 10.30.0.1\"", &routes(", \"0.0.0.0/0 10.30.0.1\""));
    }

    #[test]
    fn a_reserved_network_or_broadcast_address_gets_a_warning() {
        let reserve = |len: u8, host: u8| {
            warnings(&format!(
                "options.routers = ['10.30.0.1']\n[[subnet]]\nprefix = '10.1.0.0/{len}'\n\
                 reservation = [{{ remote-id = 'a', address = '10.1.0.{host}' }}]"
            ))
        };
        assert!(reserve(24, 255)[0].contains("broadcast address of 10.1.0.0/24, so it will never"));
        assert!(reserve(30, 0)[0].contains("network address"));
        for (len, host) in [(23, 255), (30, 2), (31, 0), (31, 1), (32, 0)] {
            assert_eq!(reserve(len, host), [""; 0], "/{len}");
        }
    }

    #[test]
    fn a_router_may_be_in_another_subnet_of_the_link_or_come_from_another_level() {
        let other = "[[subnet]]\nprefix = \"10.31.0.0/24\"\nnetwork = \"a\"";
        let quiet = [
            &format!("network = \"a\"\noptions.routers = [\"10.31.0.1\"]\n{other}"),
            "[options]\nrouters = [\"10.30.0.1\"]",
            "[[class]]\nname = \"a\"\nmatch = \"known\"\noptions.routers = [\"10.30.0.1\"]",
            "options.classless-static-routes = [\"0.0.0.0/0 10.30.0.1\"]",
        ];
        for text in quiet {
            assert_eq!(warnings(text), [""; 0], "{text}");
        }
    }
}
