//! Sends the change of an object, after a confirmation if it ends leases.

use crate::client::{AdminClient, AdminTarget, escape};
use crate::commands::config::{confirm_effect, describe_effect};
use crate::terminal::exit_code::ExitCodeArgument;
use anyhow::Result;
use clap::Args;
use ops_api::network::NetworkOutcome;

/// The arguments of every change.
#[derive(Debug, Args)]
pub(crate) struct ChangeArguments {
    /// Show how the change would affect clients, without applying it
    #[arg(long, alias = "dry-run")]
    check: bool,
    /// A description of the change, recorded in the configuration history
    #[arg(long, short, value_name = "TEXT", default_value = "", hide_default_value = true)]
    message: String,
    /// Do not ask for confirmation, even if the change revokes active leases
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    exit_code: ExitCodeArgument,
    #[command(flatten)]
    pub(super) target: AdminTarget,
}

/// Returns a parameter for the query of a URL, if it has a value.
pub(super) fn parameter(name: &str, value: Option<&str>) -> String {
    value.map(|value| format!("&{name}={}", escape(value))).unwrap_or_default()
}

impl ChangeArguments {
    /// Makes a change of the object `what`. `call` gets the common parameters of the URL.
    pub(super) fn make(
        &self,
        what: &str,
        call: impl Fn(&AdminClient, &str) -> Result<NetworkOutcome>,
    ) -> Result<()> {
        let api = AdminClient::new(&self.target)?;
        let query = format!("?message={}", escape(&self.message));
        if self.check || !self.yes {
            let preview = call(&api, &format!("{query}&dry_run=true"))?;
            if self.check {
                warn(&preview);
                let verb = verb(&preview).map(|verb| format!("would be {verb}"));
                println!("{what}: {}", verb.as_deref().unwrap_or("unchanged"));
                println!("{}", describe_effect(&preview.effect));
                return self.exit_code.conclude(verb.is_some());
            }
            confirm_effect(&preview.effect, false)?;
        }
        let outcome = call(&api, &query)?;
        warn(&outcome);
        match verb(&outcome) {
            Some(verb) => println!("{what}: {verb} in revision {}", outcome.revision),
            None => println!("{what}: unchanged"),
        }
        self.exit_code.conclude(verb(&outcome).is_some())
    }
}

fn warn(outcome: &NetworkOutcome) {
    outcome.warnings.iter().for_each(|warning| eprintln!("warning: {warning}"));
}

fn verb(outcome: &NetworkOutcome) -> Option<&'static str> {
    let lists =
        [("added", &outcome.added), ("changed", &outcome.changed), ("removed", &outcome.removed)];
    lists.into_iter().find(|(_, names)| !names.is_empty()).map(|(verb, _)| verb)
}
