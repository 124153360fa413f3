//! The tasks without which the program must not go on.

use tokio::task::JoinSet;

/// Tasks that run until the program ends. If one returns, the program exits, and systemd restarts it.
#[derive(Default)]
pub(crate) struct Supervisor(JoinSet<&'static str>);

impl Supervisor {
    pub(crate) fn spawn(&mut self, name: &'static str, task: impl Future<Output = ()> + 'static) {
        self.0.spawn_local(async move {
            task.await;
            name
        });
    }

    /// Waits until a task has ended.
    pub(crate) async fn failure(&mut self) -> anyhow::Error {
        match self.0.join_next().await {
            Some(Ok(name)) => {
                anyhow::anyhow!("the {name} task stopped unexpectedly; restart the relay agent")
            }
            Some(Err(panic)) => panic.into(),
            None => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_task_that_ends_is_reported_by_name() {
        let run = async {
            let mut supervisor = Supervisor::default();
            supervisor.spawn("timer", std::future::pending());
            supervisor.spawn("receive", async {});
            supervisor.failure().await.to_string()
        };
        let error = tokio::task::LocalSet::new().run_until(run).await;
        assert!(error.starts_with("the receive task stopped"), "{error}");
    }
}
