//! Translates between the names of the access interfaces and their positions in relay.toml.

use crate::settings::{ConcentratorSettings, InterfaceIndex};
use crate::vpns::Vpns;
use server_guard::InterfaceName;
use std::collections::HashMap;
use std::sync::Arc;

pub(crate) struct Access {
    pub(crate) settings: Arc<ConcentratorSettings>,
    pub(crate) vpns: Vpns,
    names: Vec<InterfaceName>,
    pub(crate) by_name: HashMap<String, InterfaceIndex>,
}

impl Access {
    pub(crate) fn of(settings: Arc<ConcentratorSettings>) -> anyhow::Result<Access> {
        Ok(Access {
            vpns: Vpns::of(&settings),
            names: settings
                .interfaces
                .iter()
                .map(|it| it.name.parse())
                .collect::<Result<_, _>>()?,
            by_name: settings
                .all_interfaces()
                .map(|(index, it)| (it.name.clone(), index))
                .collect(),
            settings,
        })
    }

    pub(crate) fn name(&self, interface: InterfaceIndex) -> InterfaceName {
        self.names[usize::from(interface.0)]
    }

    pub(crate) fn find(&self, name: InterfaceName) -> Option<InterfaceIndex> {
        self.by_name.get(&name.to_string()).copied()
    }
}
