//! Follows the access interfaces: opens and closes their sockets, and repairs the kernel's tables.

use crate::program::access_socket::AccessSocket;
use crate::program::access_sockets::OpenSocket;
use crate::program::device::{Relaying, SharedDevice};
use crate::program::kernel::{Job, Reload};
use crate::program::survey::{LinkUpdate, Survey};
use crate::program::tasks::receive;
use crate::settings::{AccessInterface, ConcentratorSettings, GuardMode, InterfaceIndex};
use crate::tracking::Family;
use nix::errno::Errno;
use server_link::{ChangedInterfaces, Interface, Wanted};
use std::io;
use std::rc::Rc;
use std::sync::Arc;
use tokio::task::{spawn_local, yield_now};

/// The number of interfaces after which an update lets packets be relayed.
const YIELD_EVERY: u16 = 64;

/// The view that one address family has of an access interface.
pub(crate) trait Linking: Family<Link: PartialEq> {
    const WANTED: Wanted;

    fn link(
        settings: &ConcentratorSettings,
        survey: &Survey,
        interface: InterfaceIndex,
    ) -> Self::Link;
    /// Returns the source address of replies. Without one, the interface cannot be served.
    fn reply_source(
        settings: &ConcentratorSettings,
        interface: InterfaceIndex,
        state: &Interface,
    ) -> Option<Self::Address>;
    fn came_up(settings: &ConcentratorSettings, name: &str, source: Self::Address);
    fn went_down(name: &str);
}

/// Returns why an interface of this type cannot be served with these settings.
pub(crate) fn unsupported(
    settings: &ConcentratorSettings,
    interface: InterfaceIndex,
    state: Option<&Interface>,
) -> Option<&'static str> {
    let Some(state) = state else { return settings.interface(interface).name_problem() };
    let AccessInterface { guard, ipv6, circuit_id, remote_id, .. } = settings.interface(interface);
    if state.is_ethernet {
        None
    } else if !state.is_point_to_point {
        Some("only Ethernet and point-to-point interfaces are supported")
    } else if [*guard, ipv6.guard].contains(&GuardMode::Filter) {
        Some("source guard requires Ethernet; set guard = \"off\" and remove guard6")
    } else if remote_id.iter().chain([circuit_id]).any(|id| id.differs_by_client()) {
        Some("{client-mac} requires Ethernet; use {interface} in circuit_id and remote_id")
    } else {
        None
    }
}

/// Applies a survey.
// [Z-20] No lease ends with its link. The kernel deletes routes, neighbour entries and multicast
// memberships after many kinds of change, and the interface may look the same afterwards. So every
// change that it reports leads to a repair.
pub(crate) async fn update<F: Relaying>(
    device: &SharedDevice<F>,
    survey: &Arc<Survey>,
    changed: &ChangedInterfaces,
) {
    let before = device.borrow_mut().set_survey(survey);
    if before != *survey || survey.indexes.iter().any(|index| changed.contains(*index)) {
        let has_returned = !survey.indexes.is_disjoint(changed.removed());
        let reload = if has_returned { Reload::InterfaceReturned } else { Reload::Differences };
        device.borrow_mut().load_kernel(reload);
        device.borrow_mut().carry_out();
    }
    let is_first = *before == Survey::default();
    let settings = Arc::clone(&device.borrow().tracker.settings);
    for (interface, AccessInterface { name, .. }) in settings.all_interfaces() {
        if interface.0 % YIELD_EVERY == 0 {
            yield_now().await;
        }
        let is_unchanged =
            |it: &Interface| !changed.contains(it.index) && before.get(interface) == Some(it);
        if survey.get(interface).is_some_and(is_unchanged)
            && device.borrow().sockets.access.get_any(interface).is_some()
        {
            continue;
        }
        let problem = |survey: &Survey| unsupported(&settings, interface, survey.get(interface));
        if let Some(reason) = problem(survey)
            && (is_first || problem(&before).is_none())
        {
            tracing::error!(
                event = "interface_unsupported",
                interface = name,
                "{} clients on this interface are not being served: {reason}",
                F::NAME
            );
        }
        let state = survey.get(interface).filter(|_| problem(survey).is_none());
        if let Err(error) = open_or_close(device, interface, state, changed) {
            report_refusal(name, &error);
        }
    }
}

/// Applies an update if the family is relayed, and waits until the kernel's tables have it.
pub(crate) async fn follow<F: Relaying>(device: Option<&SharedDevice<F>>, links: &LinkUpdate) {
    let Some(device) = device else { return };
    update(device, &links.survey, &links.changed).await;
    await_kernel(Some(device)).await;
}

/// Waits until the kernel's tables have all changes so far, if the family is relayed.
pub(crate) async fn await_kernel<F: Relaying>(device: Option<&SharedDevice<F>>) {
    let Some(device) = device else { return };
    let done = device.borrow().ask_kernel(Job::Confirm);
    let _ = done.await;
}

/// `state` is `None` if the interface is missing or unsupported.
fn open_or_close<F: Relaying>(
    shared: &SharedDevice<F>,
    interface: InterfaceIndex,
    state: Option<&Interface>,
    changed: &ChangedInterfaces,
) -> io::Result<()> {
    let device = shared.borrow();
    let (settings, sockets) = (&device.tracker.settings, &device.sockets.access);
    let (name, before) = (&settings.interface(interface).name, sockets.get_any(interface));
    let was_served = before.as_ref().is_some_and(|open| !open.is_suspended);
    let kept = before.filter(|open| state.is_some_and(|it| open.socket.resume(it.index, changed)));
    let source =
        state.filter(|it| it.is_up).and_then(|state| F::reply_source(settings, interface, state));
    let Some((&Interface { index, is_ethernet, .. }, source)) = state.zip(source) else {
        sockets.set(interface, kept.map(|open| OpenSocket { is_suspended: true, ..open }));
        if was_served {
            F::went_down(name);
        }
        return Ok(());
    };
    let comes_up = !was_served || kept.is_none();
    let socket = if let Some(open) = kept {
        open.socket
    } else {
        // The old socket must leave its groups before the new one joins them.
        sockets.set(interface, None);
        let socket = Arc::new(AccessSocket::open(index, F::WANTED)?);
        spawn_local(receive(Rc::clone(shared), interface, Arc::clone(&socket)));
        socket
    };
    let open = OpenSocket { socket, source, index, is_ethernet, is_suspended: false };
    sockets.set(interface, Some(open));
    if comes_up {
        F::came_up(settings, name, source);
    }
    Ok(())
}

fn report_refusal(name: &str, error: &io::Error) {
    let advice = match error.raw_os_error().map(Errno::from_raw) {
        Some(Errno::EPERM | Errno::EACCES) => "run this program as root or with CAP_NET_RAW",
        Some(Errno::EMFILE) => "raise the open file limit (LimitNOFILE=)",
        _ => "retrying within 5 s",
    };
    tracing::error!(
        event = "interface_refused",
        interface = name,
        %error,
        "clients on this interface are not being served: {advice}"
    );
}
