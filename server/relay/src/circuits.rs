//! Finds an interface by its circuit-id, which DHCPv6 calls Interface-Id.

use crate::settings::{ConcentratorSettings, InterfaceIndex};
use std::collections::HashMap;

/// The circuit-ids of all interfaces.
#[derive(Debug)]
pub(crate) struct Circuits {
    /// Interfaces by circuit-id, if that does not depend on the client.
    by_circuit: HashMap<Vec<u8>, InterfaceIndex>,
    /// The other interfaces.
    by_client: Vec<InterfaceIndex>,
}

impl Circuits {
    pub(crate) fn of(settings: &ConcentratorSettings) -> Circuits {
        let (mut by_circuit, mut by_client) = (HashMap::new(), Vec::new());
        for (index, interface) in settings.all_interfaces() {
            match interface.circuit_id.differs_by_client() {
                true => by_client.push(index),
                false => {
                    let circuit_id = interface.circuit_id.value(&interface.name, &[]);
                    by_circuit.insert(circuit_id.into_bytes(), index);
                }
            }
        }
        Circuits { by_circuit, by_client }
    }

    /// Returns the interface with this circuit-id. `hardware` returns the address that the client
    /// would have on an interface.
    pub(crate) fn interface<H: AsRef<[u8]>>(
        &self,
        settings: &ConcentratorSettings,
        circuit_id: &[u8],
        hardware: impl Fn(InterfaceIndex) -> Option<H>,
    ) -> Option<InterfaceIndex> {
        let by_client = || {
            let mut interfaces = self.by_client.iter().copied();
            interfaces.find(|interface| {
                let configured = settings.interface(*interface);
                let id =
                    |hardware: H| configured.circuit_id.value(&configured.name, hardware.as_ref());
                hardware(*interface).map(id).is_some_and(|id| id.as_bytes() == circuit_id)
            })
        };
        self.by_circuit.get(circuit_id).copied().or_else(by_client)
    }
}
