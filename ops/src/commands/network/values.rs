//! Arguments that set values. One that is not given changes nothing, and `""` removes its value.

use anyhow::{Result, bail};
use clap::Args;
use ops_config::edit::{Family, Keys, of_toml};
use serde_json::Value;
use std::str::FromStr;

/// What subnets, pools and classes tell their clients.
#[derive(Debug, Args)]
pub(super) struct ReplyArguments {
    /// A default router address to send to clients. Can be repeated
    #[arg(long = "router", value_name = "ADDRESS", value_delimiter = ',')]
    routers: Vec<String>,
    /// A DNS server address to send to clients. Can be repeated
    #[arg(long = "dns", value_name = "ADDRESS", value_delimiter = ',')]
    name_servers: Vec<String>,
    /// A DHCP option in network.toml syntax, such as domain-name=example.net or
    /// ntp-servers=["10.0.0.1"]. Can be repeated
    #[arg(long = "option", value_name = "NAME=VALUE")]
    options: Vec<String>,
    /// The lease time, such as 12h. For IPv6, this sets the valid lifetime
    #[arg(long, value_name = "TIME")]
    lease: Option<String>,
    /// The boot file name for DHCPv4, or the boot file URL for DHCPv6
    #[arg(long, value_name = "FILE")]
    boot_file: Option<String>,
    /// The address of the boot server
    #[arg(long, value_name = "ADDRESS")]
    next_server: Option<String>,
}

impl ReplyArguments {
    pub(super) fn change(
        &self,
        family: Family,
        options: &mut Keys,
        lease: &mut Keys,
        boot: &mut Keys,
    ) -> Result<()> {
        if family == Family::Ipv6 && !self.routers.is_empty() {
            bail!(
                "--router: not supported for IPv6, because IPv6 clients learn their routers from \
                 router advertisements"
            );
        }
        if family == Family::Ipv6 && self.next_server.is_some() {
            bail!(
                "--next-server: not supported for IPv6; include the boot server in the \
                 --boot-file URL instead"
            );
        }
        let name_servers = family.pick("domain-name-servers", "dns-servers");
        for (name, given) in [("routers", &self.routers), (name_servers, &self.name_servers)] {
            let mut list = Vec::new();
            set_list(&mut list, given);
            if !given.is_empty() {
                set_key(options, name, (!list.is_empty()).then(|| list.into()));
            }
        }
        set_text_key(lease, family.pick("default", "valid"), self.lease.as_deref());
        set_text_key(boot, "next_server", self.next_server.as_deref());
        let (keys, file) = family.pick((boot, "file"), (&mut *options, "bootfile-url"));
        set_text_key(keys, file, self.boot_file.as_deref());
        set_options(options, &self.options)
    }
}

/// Parses `--family` of a command that is about one object.
pub(super) fn one_family(text: &str) -> Result<Family, &'static str> {
    match text {
        "ipv4" => Ok(Family::Ipv4),
        "ipv6" => Ok(Family::Ipv6),
        _ => Err("expected ipv4 or ipv6"),
    }
}

pub(super) fn set_text_key(keys: &mut Keys, key: &str, given: Option<&str>) {
    if let Some(given) = given {
        set_key(keys, key, (!given.is_empty()).then(|| given.into()));
    }
}

fn set_key(keys: &mut Keys, key: &str, value: Option<Value>) {
    match value {
        Some(value) => keys.insert(key.to_owned(), value),
        None => keys.remove(key),
    };
}

pub(crate) fn set_list(list: &mut Vec<String>, given: &[String]) {
    if !given.is_empty() {
        *list = given.iter().filter(|text| !text.is_empty()).cloned().collect();
    }
}

pub(crate) fn set_text(text: &mut Option<String>, given: Option<&str>) {
    if let Some(given) = given {
        *text = (!given.is_empty()).then(|| given.to_owned());
    }
}

pub(super) fn set_number<T: FromStr>(
    number: &mut Option<T>,
    given: Option<&str>,
    flag: &str,
) -> Result<()> {
    match given.map(|given| (given, given.parse())) {
        None => {}
        Some(("", _)) => *number = None,
        Some((_, Ok(given))) => *number = Some(given),
        Some((given, Err(_))) => bail!("{flag}: `{given}` is not a number, or is too large"),
    }
    Ok(())
}

/// Sets the options of `--option`.
pub(crate) fn set_options(options: &mut Keys, given: &[String]) -> Result<()> {
    for option in given {
        let Some((name, value)) = option.split_once('=') else {
            bail!(
                "--option: `{option}` has no value; use NAME=VALUE, such as \
                 domain-name=example.net"
            );
        };
        set_key(options, name, (!value.is_empty()).then(|| option_value(value)).transpose()?);
    }
    Ok(())
}

/// Reads JSON, or a list or table as network.toml has it. Anything else is text.
pub(super) fn option_value(text: &str) -> Result<Value> {
    let toml = || text.starts_with(['[', '{']).then(|| of_toml(text)).flatten();
    match serde_json::from_str(text).ok().or_else(toml) {
        Some(value) => Ok(value),
        None if text.starts_with('{') && text.contains('=') => {
            bail!(
                "`{text}` is not a valid TOML table; expected a table such as {{ value = \"x\", \
                 send = \"always\" }}"
            )
        }
        None => Ok(text.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn values_are_json_or_toml_or_text() {
        let check = |text, expected: Option<Value>| assert_eq!(option_value(text).ok(), expected);
        check(r#"{"send": "never"}"#, Some(json!({"send": "never"})));
        check(r#"{ code = 224, value = "0x61" }"#, Some(json!({"code": 224, "value": "0x61"})));
        check("['10.0.0.1']", Some(json!(["10.0.0.1"])));
        check("0x61", Some(json!("0x61")));
        check("[2001:db8::1]:80", Some(json!("[2001:db8::1]:80")));
        check("{ value = x }", None);
    }
}
