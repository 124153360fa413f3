//! The commands that describe the process.

use crate::{Reply, Server, Status};
use ops_config::KeaVersion;
use ops_config::edit::Family;
use replication_ledger::LedgerView;
use serde_json::{Value, json};

/// The key of [`agent_configuration`] in the reply to `config-get`.
pub(crate) const AGENT: &str = "Control-agent";

/// Tools choose their commands by this number.
pub(crate) fn version(version: KeaVersion) -> Reply {
    let number = match version {
        KeaVersion::V2_2 => "2.2.0",
        KeaVersion::V3_2 => "3.2.0",
    };
    let extended = format!("{number} (Leasehold {})", env!("CARGO_PKG_VERSION"));
    Reply::success(number, json!({ "extended": extended }))
}

pub(crate) fn get(server: &impl Server, family: Option<Family>) -> Reply {
    let Status { pid, uptime_seconds, .. } = server.status();
    let changed = server.read(|view| view.globals().settings.change.at_seconds);
    let reload = server.now().seconds().saturating_sub(changed).min(uptime_seconds);
    let mut status = json!({ "pid": pid, "uptime": uptime_seconds, "reload": reload });
    if let Some(family) = family {
        status["multi-threading-enabled"] = false.into();
        let outage = server.outage(family);
        if server.version() == KeaVersion::V3_2 {
            status["dhcp-state"] = json!({
                "globally-disabled": outage.is_some(),
                "disabled-by-user": false,
                "disabled-by-local-command": [],
                "disabled-by-remote-command": [],
                "disabled-by-db-connection": [],
            });
        }
        status["sockets"] = match outage {
            Some(reason) => json!({ "status": "failed", "errors": [reason] }),
            None => json!({ "status": "ready" }),
        };
    }
    Reply::success("", status)
}

/// Tools learn from `control-sockets` which services exist.
pub(crate) fn agent_configuration(server: &impl Server) -> Value {
    let (listen, socket) =
        (server.status().listen, json!({ "socket-type": "unix", "socket-name": "" }));
    json!({
        "http-host": listen.ip(),
        "http-port": listen.port(),
        "control-sockets": { "dhcp4": socket, "dhcp6": socket },
        "hooks-libraries": [],
    })
}
