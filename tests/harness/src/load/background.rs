//! A load that runs beside a test.

use anyhow::Result;

use super::engine::run;
use super::options::LoadOptions;
use super::summary::Summary;
use crate::netns::Namespace;
use crate::task::Task;

/// A load that runs beside a test until [`Background::stop`].
pub struct Background(Task<Summary>);

impl Background {
    /// Starts the load, in this network namespace if one is given.
    pub fn start(options: LoadOptions, namespace: Option<Namespace>) -> Self {
        Background(Task::start(namespace, move |stop| run(&options, stop)))
    }

    /// Starts no more exchanges, and waits for the open ones as long as the options permit. Returns
    /// the results.
    ///
    /// # Errors
    /// See [`super::run`].
    pub fn stop(self) -> Result<Summary> {
        self.0.stop()
    }
}
