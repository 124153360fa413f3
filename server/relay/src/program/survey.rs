//! Lists the access interfaces in a thread of its own, because thousands of them take too long for
//! the event loop.

use crate::program::kernel_watch::THREAD_WAIT;
use crate::settings::{ConcentratorSettings, InterfaceIndex};
use server_guard::Vlan;
use server_link::{ChangedInterfaces, Interface, InterfaceChanges, interfaces, memory};
use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{io, thread};
use tokio::sync::{mpsc, oneshot};

/// The interval of updates without a notice of the kernel. They reopen failed sockets.
const UPDATE_EVERY: Duration = Duration::from_secs(5);
/// A survey takes time in proportion to the interfaces, and so does the pause after it. Links that
/// keep changing therefore take the same share of a CPU at any size.
const PAUSE_PER_INTERFACE: Duration = Duration::from_micros(250);

/// The access interfaces at one moment.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Survey {
    /// In the order of relay.toml. `None` if the interface does not exist.
    interfaces: Vec<Option<Interface>>,
    /// The kernel's indexes of these interfaces.
    pub(crate) indexes: BTreeSet<u32>,
    pub(crate) vlans: Vec<Vlan>,
    /// The IPv4 addresses on all interfaces of this machine.
    pub(crate) own: BTreeSet<Ipv4Addr>,
}

impl Survey {
    pub(crate) fn take(settings: &ConcentratorSettings) -> io::Result<Survey> {
        let (mut all, vlans) = (interfaces()?, server_guard::vlans().map_err(io::Error::other)?);
        let own = all.values().flat_map(|it| &it.addresses).map(|it| it.address).collect();
        let names = settings.interfaces.iter().map(|configured| &configured.name);
        let interfaces: Vec<_> = names.clone().map(|name| all.remove(name)).collect();
        Ok(Survey {
            indexes: interfaces.iter().flatten().map(|it| it.index).collect(),
            vlans: names.filter_map(|name| vlans.get(&name.parse().ok()?).copied()).collect(),
            interfaces,
            own,
        })
    }

    pub(crate) fn get(&self, interface: InterfaceIndex) -> Option<&Interface> {
        self.interfaces.get(usize::from(interface.0))?.as_ref()
    }

    pub(crate) fn existing(&self) -> impl Iterator<Item = &Interface> {
        self.interfaces.iter().flatten()
    }
}

/// A survey, and the interfaces that have changed since the previous one.
pub(crate) struct LinkUpdate {
    pub(crate) survey: Arc<Survey>,
    pub(crate) changed: ChangedInterfaces,
    /// The next survey waits until this is dropped, so a burst of changes causes no backlog.
    _in_use: oneshot::Sender<()>,
}

/// Starts the thread.
pub(crate) fn watch(settings: Arc<ConcentratorSettings>) -> io::Result<mpsc::Receiver<LinkUpdate>> {
    let (notices, (sender, updates)) = (InterfaceChanges::open(THREAD_WAIT)?, mpsc::channel(1));
    let thread = thread::Builder::new().name("links".to_owned());
    thread.spawn(move || send_updates(&settings, &notices, &sender))?;
    Ok(updates)
}

fn send_updates(
    settings: &ConcentratorSettings,
    notices: &InterfaceChanges,
    updates: &mpsc::Sender<LinkUpdate>,
) {
    let (mut changed, mut latest) = (ChangedInterfaces::default(), None);
    while !updates.is_closed() {
        let is_quiet = !wait_for_change(notices, &mut changed);
        latest = latest.filter(|_| is_quiet).or_else(|| take_or_report(settings));
        if let Some(survey) = latest.clone() {
            let ((_in_use, released), changed) = (oneshot::channel(), std::mem::take(&mut changed));
            drop(updates.blocking_send(LinkUpdate { survey, changed, _in_use }));
            let _ = released.blocking_recv();
        }
        if is_quiet {
            memory::release_unused();
        } else {
            thread::sleep(PAUSE_PER_INTERFACE * settings.interfaces.len() as u32);
        }
    }
}

/// Returns false after [`UPDATE_EVERY`] without a notice.
fn wait_for_change(notices: &InterfaceChanges, changed: &mut ChangedInterfaces) -> bool {
    let since = Instant::now();
    while since.elapsed() < UPDATE_EVERY {
        if notices.collect(changed) {
            return true;
        }
    }
    false
}

fn take_or_report(settings: &ConcentratorSettings) -> Option<Arc<Survey>> {
    let survey = memory::in_temporary_thread(|| Survey::take(settings));
    survey
        .inspect_err(|error| tracing::warn!(event = "interfaces_unknown", %error))
        .ok()
        .map(Arc::new)
}
