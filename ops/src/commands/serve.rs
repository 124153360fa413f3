//! `leasehold serve`: one member.

use crate::client::CONFIG;
use anyhow::{Context, Result};
use clap::Args;
use ops_config::LogFormat;
use ops_daemon::config_source::ConfigSource;
use ops_daemon::metrics;
use ops_daemon::process::{events, logging, panics, service_manager, targets};
use ops_daemon::serve::{self, Ended};
use signal_hook::consts::{SIGINT, SIGTERM};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// Path to member.toml. Environment variables of the form `LEASEHOLD_<SECTION>__<KEY>` override
    /// the settings in the file. Default: /etc/leasehold/member.toml, unless the environment provides
    /// all required settings
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Stop when standard input is closed, so that members do not outlive their parent process
    #[arg(long, hide = true)]
    stop_with_stdin: bool,
}

/// The timeout for tasks and databases that are still open after a member has stopped. The
/// program that is trained runs destructors at its end, so all must be closed by then.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(if cfg!(instrumented) { 30 } else { 1 });

/// Runs the member, and ends the process without the destructors that `exit` runs. Those of RocksDB
/// wait for the disk, which may hang. They also abort the process if a thread still closes a
/// database.
pub(crate) fn run(arguments: Arguments) -> ! {
    let status = match serve_member(arguments) {
        Ok(()) => 0,
        Err(error) => {
            _ = super::failed(&error);
            1
        }
    };
    // In the training of `make package`, one of those destructors writes the profile.
    if cfg!(instrumented) {
        std::process::exit(status)
    }
    signal_hook::low_level::exit(status)
}

fn serve_member(arguments: Arguments) -> Result<()> {
    let source =
        ConfigSource::new(arguments.config.as_deref().or_else(|| default_file(Path::new(CONFIG))));
    let config = source.read()?;
    let audit = logging::install(&config.log)?;
    panics::install();
    let json = config.log.format == LogFormat::Json;
    let counted = metrics::install()?;
    // A signal may come while the member stops in order to start again.
    let must_stop = Arc::new(AtomicBool::new(false));
    for signal in [SIGTERM, SIGINT] {
        signal_hook::flag::register(signal, Arc::clone(&must_stop))
            .context("cannot install signal handlers")?;
    }
    let member_runtime = runtime("member")?;
    let admin_runtime = runtime("admin")?;
    let runtimes = vec![member_runtime.handle().clone(), admin_runtime.handle().clone()];
    service_manager::start_watchdog(runtimes, &config.data_dir).context("cannot start threads")?;
    let served = member_runtime.block_on(async {
        let mut terminate =
            signal(SignalKind::terminate()).context("cannot install signal handlers")?;
        let mut interrupt =
            signal(SignalKind::interrupt()).context("cannot install signal handlers")?;
        let stop_with_stdin = arguments.stop_with_stdin;
        let stop = async move {
            tokio::select! {
                _ = terminate.recv() => {}
                _ = interrupt.recv() => {}
                () = stdin_closed(), if stop_with_stdin => {}
            }
        };
        serve::serve(config, source, counted, audit, admin_runtime.handle(), stop)
            .await
            .map_err(anyhow::Error::from)
    });
    // The tasks have the last references to the databases, and dropping these closes them.
    member_runtime.shutdown_timeout(CLOSE_TIMEOUT);
    admin_runtime.shutdown_timeout(CLOSE_TIMEOUT);
    // In text format, the line that `run` prints has the same content.
    if let Err(error) = &served
        && json
    {
        tracing::error!(
            target: targets::SERVE_COMMAND, event = events::FAILED,
            cause = ops_daemon::error::chain(error.as_ref())
        );
    }
    match served? {
        Ended::Again if !must_stop.load(Ordering::Acquire) => start_again(),
        Ended::Again | Ended::Stopped => Ok(()),
    }
}

/// Returns the file to read without `--config`, if any.
fn default_file(file: &Path) -> Option<&Path> {
    let environment = ConfigSource::new(None);
    let suffices = (!environment.is_empty()).then(|| environment.read().is_ok());
    needs_file(suffices, file.exists()).then_some(file)
}

/// `environment_suffices` is `None` if the environment has no settings. A member that it configures
/// completely must not pick up settings from a file that happens to exist.
fn needs_file(environment_suffices: Option<bool>, file_exists: bool) -> bool {
    environment_suffices.is_none_or(|suffices| !suffices && file_exists)
}

/// Returns a runtime with one thread. Messages between members go through several tasks, and waking
/// another thread for each would cost more than running them one after the other.
fn runtime(name: &str) -> Result<Runtime> {
    let mut builder = tokio::runtime::Builder::new_multi_thread();
    let built = builder.worker_threads(1).thread_name(name).enable_all().build();
    built.context("cannot start threads")
}

/// Replaces this process by the same program with the same arguments, so that all files and ports
/// of the old run are closed.
fn start_again() -> Result<()> {
    // The new program needs descriptors before it can raise the limit itself.
    ops_daemon::process::descriptors::reserve();
    let program = std::env::current_exe().context("cannot determine the path of this program")?;
    let failed = std::process::Command::new(program).args(std::env::args_os().skip(1)).exec();
    Err(failed).context("the member cannot restart itself; start it manually")
}

/// Waits until standard input is closed. The thread that reads it is abandoned at exit.
async fn stdin_closed() {
    let (closed, received) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let _ = std::io::copy(&mut std::io::stdin().lock(), &mut std::io::sink());
        let _ = closed.send(());
    });
    let _ = received.await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_default_file_is_read_unless_the_environment_replaces_it() {
        let cases = |suffices| [true, false].map(|file_exists| needs_file(suffices, file_exists));
        assert_eq!(cases(None), [true, true]);
        assert_eq!(cases(Some(true)), [false, false]);
        // Without a file, the error must name the settings that the environment lacks.
        assert_eq!(cases(Some(false)), [true, false]);
    }
}
