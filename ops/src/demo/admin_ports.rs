//! The members' admin ports on the host's loopback interface.
//!
//! If the members run in their own network namespace, the demo forwards each port to the same port
//! there. The URL in a member's data directory is then valid on both sides.

use anyhow::{Context, Result};
use std::io;
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::sync::Arc;
use std::time::Duration;
use tokio::net::TcpStream;
use tokio::sync::Semaphore;

/// The members' ports, unless another program uses them.
pub(super) const PREFERRED: [u16; 3] = [6780, 6781, 6782];
/// Maximum number of forwarded connections per port. A member accepts fewer from loopback.
const CONNECTIONS_MAX: usize = 64;
const ACCEPT_RETRY: Duration = Duration::from_millis(50);

/// A listening socket for each member. Dropping this value frees the ports.
pub(super) struct AdminPorts {
    listeners: Vec<TcpListener>,
    pub(super) numbers: [u16; 3],
}

impl AdminPorts {
    /// Binds the ports in the network namespace of the calling thread.
    pub(super) fn bind() -> Result<AdminPorts> {
        let mut listeners = Vec::new();
        let mut numbers = PREFERRED;
        for number in &mut numbers {
            let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, *number))
                .or_else(|_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)))
                .context("cannot find a free port on the loopback interface")?;
            *number = listener.local_addr()?.port();
            listeners.push(listener);
        }
        Ok(AdminPorts { listeners, numbers })
    }

    /// Forwards connections into the network namespace of the calling thread, until the process
    /// exits. The ports must have been bound in a different namespace.
    pub(super) fn forward(self) -> Result<()> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        for listener in self.listeners {
            let _guard = runtime.enter();
            let address = listener.local_addr()?;
            listener.set_nonblocking(true)?;
            runtime.spawn(accept(tokio::net::TcpListener::from_std(listener)?, address));
        }
        std::thread::spawn(move || runtime.block_on(std::future::pending::<()>()));
        Ok(())
    }
}

async fn accept(listener: tokio::net::TcpListener, member: SocketAddr) {
    let slots = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Ok(slot) = slots.clone().acquire_owned().await {
        let Ok((caller, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY).await;
            continue;
        };
        tokio::spawn(async move {
            // An error closes the connection, which is how the caller learns of it.
            let _ = copy(caller, member).await;
            drop(slot);
        });
    }
}

async fn copy(mut caller: TcpStream, member: SocketAddr) -> io::Result<()> {
    let mut member = TcpStream::connect(member).await?;
    caller.set_nodelay(true)?;
    member.set_nodelay(true)?;
    tokio::io::copy_bidirectional(&mut caller, &mut member).await.map(drop)
}
