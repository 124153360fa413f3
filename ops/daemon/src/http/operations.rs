//! The description of each route.

use super::handlers::cluster::backup::BackupQuery;
use super::handlers::config::history::{HistoryQuery as ConfigHistoryQuery, RollbackQuery};
use super::handlers::config::{PutQuery, ShowQuery};
use super::handlers::console::data::PoolQuery;
use super::handlers::dns::NameQuery;
use super::handlers::event_stream::EventsQuery;
use super::handlers::history::HistoryQuery;
use super::handlers::hosts::history::HistoryQuery as HostHistoryQuery;
use super::handlers::hosts::list::HostQuery;
use super::handlers::hosts::{PostQuery, RemoveQuery};
use super::handlers::leases::{LeaseQuery, VpnQuery};
use super::handlers::why::WhyQuery;
use super::openapi::Operation;
use ops_api::cluster::{Cluster, Join, JoinToken, Joined, NewAddress, TargetMember, Transferred};
use ops_api::config::{Config, ConfigHistory, ConfigOutcome, ConfigRollback};
use ops_api::conflicts::Conflicts;
use ops_api::console::{ClusterEventPage, ConsolePage, PoolTrendPage, ReplySeriesPage};
use ops_api::dns::NamePage;
use ops_api::history::History;
use ops_api::hosts::{HostHistory, HostOutcome, HostPage, HostRollback};
use ops_api::leases::{Lease, LeaseImport, LeasePage, LeaseRecord};
use ops_api::partner_down::{PartnerDown, PartnerDownCase};
use ops_api::sign_in::{OpenedLink, SignInLink, SignedInUser};
use ops_api::subnets::SubnetPage;
use ops_api::tokens::{NewToken, TokenPage, TokenSecret};
use ops_api::why::Why;
use ops_config::HostEntry;
use utoipa::openapi::HttpMethod::{Delete, Get, Post, Put};

/// The refusals of a change that needs a quorum.
const CHANGE: &[u16] = &[409, 503];
/// The refusals of a change of the members.
const MEMBERSHIP: &[u16] = &[409, 421, 503];

/// Returns one entry for each route.
pub(super) fn operations() -> Vec<Operation> {
    let new = Operation::new;
    let text = "text/plain";
    vec![
        new(Get, "/", "The console, a page for people").returns_text(200, "text/html", "The page"),
        new(Get, "/console/{file}", "A file of the console")
            .returns_text(200, "text/plain", "The file")
            .refuses(&[404]),
        new(Get, "/sign-in", "Who is signed in with the cookie of the console")
            .returns::<SignedInUser>(),
        new(Post, "/sign-in", "Signs a browser in with a token: sets a cookie for eight hours")
            .returns::<SignedInUser>(),
        new(Put, "/sign-in", "Signs a browser in with a link, in the same way")
            .body::<OpenedLink>()
            .returns::<SignedInUser>()
            .refuses(&[401]),
        new(Delete, "/sign-in", "Signs a browser out: deletes the cookie").returns_nothing(),
        new(Post, "/sign-in/link", "Makes a link that signs a browser in once")
            .returns::<SignInLink>(),
        new(Get, "/openapi.json", "This description").returns_text(
            200,
            "application/json",
            "OpenAPI 3.1",
        ),
        new(Get, "/livez", "Whether the process answers").returns_text(200, text, "It does"),
        new(Get, "/readyz", "Whether the member serves clients")
            .returns_text(200, text, "It does; the text is its mode")
            .returns_text(503, text, "It does not; the text is its mode"),
        new(Get, "/metrics", "The metrics, for Prometheus").returns_text(200, text, "The metrics"),
        new(Get, "/v1/cluster", "Shows the members").returns::<Cluster>(),
        new(Get, "/v1/cluster/events", "Lists what happened to the cluster lately, newest first")
            .returns::<ClusterEventPage>(),
        new(Get, "/v1/cluster/consoles", "Lists the addresses of the consoles")
            .returns::<ConsolePage>(),
        new(Get, "/v1/cluster/authority", "The authority that has signed this port's certificate")
            .returns_text(200, text, "A certificate as PEM")
            .refuses(&[404]),
        new(Post, "/v1/cluster/address", "Sets the new address of another member")
            .body::<NewAddress>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/init", "Makes a cluster of this member alone")
            .returns::<Cluster>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/token", "Makes a token with which one new member can join")
            .returns::<JoinToken>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/join", "Takes this member into the cluster of another one")
            .body::<Join>()
            .returns::<Joined>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/transfer", "Makes another member the leader")
            .body::<TargetMember>()
            .returns::<Transferred>()
            .refuses(MEMBERSHIP),
        new(Get, "/v1/cluster/partner-down", "Shows the consequences of a partner-down")
            .returns::<PartnerDownCase>()
            .refuses(CHANGE),
        new(Post, "/v1/cluster/partner-down", "Declares the other members down")
            .body::<PartnerDown>()
            .returns::<PartnerDownCase>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/drain", "Moves clients away from a server that will be stopped")
            .body::<TargetMember>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP),
        new(Post, "/v1/cluster/undrain", "Takes a drain back")
            .body::<TargetMember>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP),
        new(Get, "/v1/cluster/backup", "The ledger as a file")
            .query::<BackupQuery>()
            .returns_text(200, "application/octet-stream", "The file")
            .refuses(CHANGE),
        new(Post, "/v1/cluster/remove", "Removes a member for good")
            .body::<TargetMember>()
            .returns::<Cluster>()
            .refuses(MEMBERSHIP),
        new(Get, "/v1/leases", "Lists the leases that match all parameters, by address")
            .query::<LeaseQuery>()
            .returns::<LeasePage>()
            .refuses(&[404]),
        new(Post, "/v1/leases", "Imports leases of another DHCP server")
            .body_list::<LeaseRecord>()
            .returns::<LeaseImport>()
            .refuses(CHANGE),
        new(Get, "/v1/leases/{ip}", "Shows a lease")
            .query::<VpnQuery>()
            .returns::<Lease>()
            .refuses(&[404]),
        new(Delete, "/v1/leases/{ip}", "Ends a lease")
            .query::<VpnQuery>()
            .returns_nothing()
            .refuses(&[404])
            .refuses(CHANGE),
        new(Get, "/v1/history", "Lists who had an address, or what a client had, oldest end first")
            .query::<HistoryQuery>()
            .returns::<History>()
            .refuses(&[404]),
        new(Get, "/v1/events", "Sends what happens, as server-sent events; it never ends")
            .query::<EventsQuery>()
            .returns_text(200, "text/event-stream", "Each `data` is an event as a JSON object"),
        new(Get, "/v1/hosts", "Lists the hosts by name").query::<HostQuery>().returns::<HostPage>(),
        new(Post, "/v1/hosts", "Adds, changes or removes several hosts, all or none")
            .query::<PostQuery>()
            .body_list::<HostEntry>()
            .returns::<HostOutcome>()
            .refuses(&[412])
            .refuses(CHANGE),
        new(Get, "/v1/hosts/{name}", "Shows a host").returns::<HostEntry>().refuses(&[404]),
        new(Put, "/v1/hosts/{name}", "Adds or changes a host")
            .body::<HostEntry>()
            .returns::<HostOutcome>()
            .refuses(&[412])
            .refuses(CHANGE),
        new(Delete, "/v1/hosts/{name}", "Removes a host")
            .query::<RemoveQuery>()
            .returns::<HostOutcome>()
            .refuses(&[404, 412])
            .refuses(CHANGE),
        new(Get, "/v1/hosts/{name}/history", "Lists the changes of a host, newest first")
            .query::<HostHistoryQuery>()
            .returns::<HostHistory>(),
        new(Post, "/v1/hosts/{name}/rollback", "Makes a host again what it was")
            .body::<HostRollback>()
            .returns::<HostOutcome>()
            .refuses(&[404, 412])
            .refuses(CHANGE),
        new(
            Get,
            "/v1/conflicts",
            "Lists addresses that were promised to two clients, newest first",
        )
        .returns::<Conflicts>(),
        new(
            Get,
            "/v1/why",
            "Shows the recent messages of a client, and the reasons for the \
                             replies",
        )
        .query::<WhyQuery>()
        .returns::<Why>(),
        new(Get, "/v1/dns", "Lists the names of clients in DNS, by address")
            .query::<NameQuery>()
            .returns::<NamePage>(),
        new(Get, "/v1/subnets", "Lists the subnets, and how much of each pool is used")
            .returns::<SubnetPage>(),
        new(
            Get,
            "/v1/pools",
            "Lists pools with their free addresses; those that will be full soonest come first",
        )
        .query::<PoolQuery>()
        .returns::<PoolTrendPage>(),
        new(Get, "/v1/series", "Counts the replies to clients by five minutes for a day")
            .returns::<ReplySeriesPage>(),
        new(Get, "/v1/config", "Shows a revision of the configuration")
            .query::<ShowQuery>()
            .returns_tagged::<Config>()
            .refuses(&[403, 404, 409]),
        new(Put, "/v1/config", "Puts another configuration in force")
            .query::<PutQuery>()
            .if_match()
            .body_text("text/toml")
            .returns_tagged::<ConfigOutcome>()
            .refuses(&[422])
            .refuses(CHANGE),
        new(Get, "/v1/config/history", "Lists the revisions of the configuration, newest first")
            .query::<ConfigHistoryQuery>()
            .returns::<ConfigHistory>(),
        new(Post, "/v1/config/rollback", "Puts the text of an earlier revision in force again")
            .query::<RollbackQuery>()
            .if_match()
            .body::<ConfigRollback>()
            .returns_tagged::<ConfigOutcome>()
            .refuses(&[404, 422])
            .refuses(CHANGE),
        new(Get, "/v1/tokens", "Lists the tokens of this member, without secrets")
            .returns::<TokenPage>(),
        new(Post, "/v1/tokens", "Makes a token for this member")
            .body::<NewToken>()
            .returns::<TokenSecret>()
            .refuses(&[409]),
        new(Delete, "/v1/tokens/{name}", "Removes a token; its next call is refused")
            .returns_nothing()
            .refuses(&[404, 409]),
    ]
}
