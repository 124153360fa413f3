//! Lowers the largest MCLT, by which all waits for a lost server are counted.

use crate::leases::reuse;
use crate::view::LedgerTable;

/// Lowers the largest MCLT to the configured one, once no server can use a larger one.
// [AV-Q12] A server that has settled the configuration has merged all promises under an earlier
// one. A server that has not must have no authority left by the larger MCLT.
pub(super) fn lower_largest(table: &mut impl LedgerTable) {
    let globals = table.globals();
    if !globals.awaits_lower_mclt() {
        return;
    }
    match globals.mclt_index {
        // The configuration is older than this rule.
        0 => {
            let globals = table.globals_mut();
            globals.mclt_index = globals.applied_index;
        }
        index if reuse::settled_everywhere(globals, index) => {
            let settings = &mut table.globals_mut().settings;
            settings.mclt_max_seconds = settings.mclt_seconds;
        }
        _ => {}
    }
}
