//! The envelope of a command.

use crate::Result;
use crate::arguments::Arguments;
use crate::limits::SERVICES_MAX;
use ops_config::edit::Family;
use serde_json::Value;

/// The Kea daemon that a command is addressed to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Service {
    /// None is named. Kea 2.2's control agent answers such a request itself.
    Unnamed,
    /// `dhcp4` or `dhcp6`.
    Dhcp(Family),
    /// One that is not available at this URL.
    Other(String),
}

/// The body of a POST.
#[derive(Clone, Debug)]
pub struct Request {
    /// The name of the command.
    pub command: String,
    /// Each of them gets a reply.
    pub services: Vec<Service>,
    pub(crate) arguments: Arguments,
}

impl Request {
    /// Reads a request. `path` is the family that the URL names, if any.
    ///
    /// # Errors
    /// The text of the only reply.
    pub fn parse(body: Value, path: Option<Family>) -> Result<Request> {
        let mut body: Arguments =
            serde_json::from_value(body).map_err(|_| "the request must be a JSON object")?;
        let (command, arguments) = (body.required("command")?, body.or_default("arguments")?);
        let names: Vec<String> = body.or_default("service")?;
        body.finish()?;
        if names.len() > SERVICES_MAX {
            return Err(format!("'service' may list at most {SERVICES_MAX} services"));
        }
        let service = |name: String| {
            let family = Family::ALL.into_iter().find(|it| it.pick("dhcp4", "dhcp6") == name);
            let family = family.filter(|it| path.is_none_or(|path| path == *it));
            family.map_or(Service::Other(name), Service::Dhcp)
        };
        let services = match names.is_empty() {
            true => vec![path.map_or(Service::Unnamed, Service::Dhcp)],
            false => names.into_iter().map(service).collect(),
        };
        Ok(Request { command, services, arguments })
    }
}
