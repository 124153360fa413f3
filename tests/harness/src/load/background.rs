//! A load that runs beside a test.

use std::sync::mpsc;

use anyhow::Result;

use super::engine::Engine;
use super::options::LoadOptions;
use super::summary::Summary;
use crate::netns::Namespace;
use crate::task::Task;

/// A load that runs beside a test until [`Background::stop`].
pub struct Background(Task<Summary>);

impl Background {
    /// Starts the load, in this network namespace if one is given. Blocks until the generator has
    /// read its leases, which takes seconds for a large file.
    pub fn start(options: LoadOptions, namespace: Option<Namespace>) -> Self {
        let (preparing, prepared) = mpsc::channel::<()>();
        let task = Task::start(namespace, move |stop| {
            let engine = Engine::new(&options)?;
            drop(preparing);
            engine.run(stop)
        });
        // A failure also closes the channel, and `stop` reports it.
        let _ = prepared.recv();
        Background(task)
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
