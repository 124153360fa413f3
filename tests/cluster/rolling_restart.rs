//! Rolling restarts without `drain`. The benchmark's part `restarts` counts the retransmissions.

use anyhow::{Result, ensure};
use tests::rolling_restart::restart_under_load;

#[test]
#[ignore = "test-long/endurance: generates load"]
fn every_exchange_is_completed_during_a_rolling_restart() -> Result<()> {
    for witness in [false, true] {
        let counts = restart_under_load(witness, 2)?;
        println!("witness {witness}: {counts:?}");
        ensure!(counts.unserved == 0, "witness {witness}: {counts:?}");
    }
    Ok(())
}
