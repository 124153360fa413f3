//! # ops-process-metrics: the metrics that Prometheus expects of every process
//!
//! The server and the access concentrator append them to their own. They bypass the recorder,
//! whose counters have no fractions.

/// Returns the `process_*` metrics in the text format. Those that the system does not tell are left
/// out.
pub fn render() -> String {
    let now = metrics_process::collector::collect();
    let gauge = |name, value: Option<u64>, help| (name, "gauge", value.map(|it| it as f64), help);
    let all = [
        (
            "cpu_seconds_total",
            "counter",
            now.cpu_seconds_total,
            "Total user and system CPU time, \
            in seconds.",
        ),
        gauge(
            "resident_memory_bytes",
            now.resident_memory_bytes,
            "Resident memory size, in \
            bytes.",
        ),
        gauge("virtual_memory_bytes", now.virtual_memory_bytes, "Virtual memory size, in bytes."),
        gauge("open_fds", now.open_fds, "Number of open file descriptors."),
        gauge("max_fds", now.max_fds, "Maximum number of open file descriptors."),
        gauge("threads", now.threads, "Number of threads in the process."),
        gauge(
            "start_time_seconds",
            now.start_time_seconds,
            "Start time of the process, as a Unix timestamp.",
        ),
    ];
    let lines = all.into_iter().filter_map(|(name, kind, value, help)| {
        let name = format!("process_{name}");
        Some(format!("# HELP {name} {help}\n# TYPE {name} {kind}\n{name} {}\n", value?))
    });
    lines.collect()
}

#[cfg(test)]
mod tests {
    #[test]
    fn linux_tells_all_values() {
        let text = super::render();
        let values = text.lines().filter(|line| line.starts_with("process_"));
        assert_eq!(values.count(), 7, "{text}");
    }
}
