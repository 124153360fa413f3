//! `leasehold console`: signs a browser in.

use crate::client::{AdminClient, AdminTarget};
use anyhow::Result;
use clap::Args;
use ops_api::sign_in::{SIGN_IN_LINK_PATH, SignInLink};

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    #[command(flatten)]
    target: AdminTarget,
}

pub(crate) fn run(arguments: &Arguments) -> Result<()> {
    let api = AdminClient::new(&arguments.target)?;
    let SignInLink { secret, seconds, url } =
        api.post(SIGN_IN_LINK_PATH, &serde_json::json!({}))?;
    // The browser seldom runs on the server. But an address that the user has named is kept.
    let url = url.filter(|_| arguments.target.is_found_here(api.base()));
    println!("{}/#link?secret={secret}", url.as_deref().unwrap_or(api.base()));
    eprintln!("Open this one-time sign-in link in a browser within {seconds} s.");
    Ok(())
}
