//! `leasehold cluster certificates`: the keys and certificates of the members.

use crate::client::{AdminClient, AdminTarget};
use crate::terminal::output::{Listing, Output, Row};
use anyhow::Result;
use clap::Args;
use ops_api::certificates::{
    AUTHORITY_NAMES_PATH, AUTHORITY_PATH, AuthorityNames, Certificate, NewAuthorityNames,
};
use ops_api::cluster::{CLUSTER_PATH, Cluster};
use ops_daemon::tls::certificates::date;
use std::io;

#[derive(Debug, Args)]
pub(crate) struct CertificatesArguments {
    /// Print the CA certificate that browsers and Prometheus must trust, in PEM format
    #[arg(long, conflicts_with = "output")]
    authority: bool,
    /// Allow the cluster's CA to sign certificates for this DNS name, address or network. Can be
    /// repeated
    #[arg(long, value_name = "NAME", conflicts_with_all = ["output", "authority"])]
    add_name: Vec<String>,
    #[command(flatten)]
    output: Output,
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &CertificatesArguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    if !arguments.add_name.is_empty() {
        return add_names(&api, arguments.add_name.clone());
    }
    if arguments.authority {
        api.copy(AUTHORITY_PATH, &mut io::stdout().lock())?;
        return Ok(());
    }
    let cluster: Cluster = api.get(CLUSTER_PATH)?;
    let mut listing = Listing::new(io::stdout().lock(), arguments.output.output);
    listing.page(&cluster.certificates)?;
    Ok(listing.finish()?)
}

fn add_names(api: &AdminClient, names: Vec<String>) -> Result<()> {
    let before: AuthorityNames = api.get(AUTHORITY_NAMES_PATH)?;
    if names.iter().all(|name| before.added.contains(&name.to_ascii_lowercase())) {
        println!("unchanged: the CA can already sign certificates for {}", names.join(", "));
        return Ok(());
    }
    let after: AuthorityNames = api.post(AUTHORITY_NAMES_PATH, &NewAuthorityNames { names })?;
    println!(
        "Added names: {}.\n\
         HTTPS clients that connect using these names or addresses must trust the updated CA certificate; \
         print it with `leasehold cluster certificates --authority`.",
        after.added.join(", ")
    );
    Ok(())
}

/// Says on standard error if the member cannot be called over HTTPS by its host name.
pub(super) fn note_lacking_names(api: &AdminClient) {
    // An older member lacks the route.
    let Ok(AuthorityNames { lacking, .. }) = api.get(AUTHORITY_NAMES_PATH) else { return };
    if !lacking.is_empty() {
        eprintln!(
            "note: the cluster's CA is not permitted to sign certificates for this machine's host \
             name. To connect over HTTPS by name, run `leasehold cluster certificates --add-name \
             {}`",
            lacking.join(" --add-name ")
        );
    }
}

/// Returns the text about a certificate that ends soon or has ended.
pub(super) fn warning(certificate: &Certificate, end: i64, now: i64) -> String {
    let port = &certificate.port;
    let ends = if end > now { "expires" } else { "expired" };
    let date = date(end);
    match &certificate.file {
        Some(file) => format!(
            "the {port} certificate {file} {ends} on {date}; replace the file and run `systemctl \
             reload leasehold`"
        ),
        None => format!(
            "the {port} certificate {ends} on {date}; the certificate_not_renewed log event \
             explains why it was not renewed"
        ),
    }
}

impl Row for Certificate {
    const COLUMNS: &'static [&'static str] = &["member", "port", "ends", "issuer", "file", "key"];
    const RARE: &'static [&'static str] = &["file"];

    fn cells(&self) -> Vec<String> {
        vec![
            self.member.to_string(),
            self.port.clone(),
            self.end.map_or_else(|| "never".to_owned(), date),
            self.issuer.clone(),
            self.file.clone().unwrap_or_default(),
            self.key.clone().unwrap_or_default(),
        ]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_certificate_that_ends_is_named() {
        let check = |file: Option<&str>, now, expected: &str| {
            let certificate = Certificate {
                member: 1,
                port: "admin".to_owned(),
                issuer: "somebody".to_owned(),
                end: Some(86400),
                file: file.map(str::to_owned),
                key: None,
            };
            assert_eq!(warning(&certificate, 86400, now), expected);
        };
        check(
            Some("/etc/admin.pem"),
            0,
            "the admin certificate /etc/admin.pem expires on 1970-01-02T00:00:00Z; replace the \
             file and run `systemctl reload leasehold`",
        );
        check(
            None,
            86400,
            "the admin certificate expired on 1970-01-02T00:00:00Z; the certificate_not_renewed \
             log event explains why it was not renewed",
        );
    }
}
