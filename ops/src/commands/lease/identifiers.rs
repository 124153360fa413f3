//! The flags that select clients by an identifier.

use clap::Args;

#[derive(Debug, Args)]
pub(crate) struct Identifiers {
    /// Select the client with this MAC address (all common formats are accepted)
    #[arg(long)]
    pub(crate) mac: Option<String>,
    /// Select the client with this client identifier
    #[arg(long, value_name = "HEX")]
    pub(crate) client_id: Option<String>,
    /// Select the DHCPv6 client with this DUID
    #[arg(long, value_name = "HEX")]
    pub(crate) duid: Option<String>,
    /// Select the clients with this circuit ID (DHCPv4) or interface ID (DHCPv6)
    #[arg(long, value_name = "TEXT|0xHEX")]
    pub(crate) circuit_id: Option<String>,
    /// Select the clients with this remote ID, for example all clients behind one modem
    #[arg(long, value_name = "TEXT|0xHEX")]
    pub(crate) remote_id: Option<String>,
    /// Select the clients with this subscriber ID
    #[arg(long, value_name = "TEXT|0xHEX")]
    pub(crate) subscriber_id: Option<String>,
}
