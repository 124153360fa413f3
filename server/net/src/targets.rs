//! The targets of log lines. Operators name them in filters, so they stay when a file moves.

pub(crate) const DIRECT_LINK: &str = "server_net::direct_link";
pub(crate) const DISPATCH: &str = "server_net::dispatch";
pub(crate) const LEASEQUERY_TCP: &str = "server_net::leasequery_tcp";
pub(crate) const LINK_WATCH: &str = "server_net::link_watch";
pub(crate) const PROBER: &str = "server_net::prober";
pub(crate) const RATE: &str = "server_net::rate";
pub(crate) const RECEIVE: &str = "server_net::receive";
pub(crate) const SEND: &str = "server_net::send";
pub(crate) const TRANSMIT: &str = "server_net::transmit";
pub(crate) const UDP: &str = "server_net::udp";
