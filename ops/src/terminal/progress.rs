//! The progress of commands that take longer than a second, with the time that is left. It is shown
//! on standard error, and only on a terminal.

use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use std::io::Read;
use std::time::Duration;

/// The progress is shown only after this time.
const SHOWN_AFTER: Duration = Duration::from_secs(1);
const KNOWN_BYTES: &str = "{msg}  {bar:30} {bytes} of {total_bytes}, {eta} left";
const UNKNOWN_BYTES: &str = "{msg}  {bytes}, {bytes_per_sec}";
const UNKNOWN_COUNT: &str = "{msg}  {human_pos}, {per_sec}";
const KNOWN_COUNT: &str = "{msg}  {bar:30} {human_pos} of {human_len}, {eta} left";

/// The progress of one command. It disappears at the end.
pub(crate) struct CommandProgress {
    bar: ProgressBar,
    is_shown: bool,
}

impl CommandProgress {
    /// Counts bytes. `len` is `None` if their number is unknown.
    pub(crate) fn bytes(what: &'static str, len: Option<u64>) -> CommandProgress {
        CommandProgress::new(what, len, if len.is_some() { KNOWN_BYTES } else { UNKNOWN_BYTES })
    }

    /// Counts `len` items.
    pub(crate) fn count(what: &'static str, len: u64) -> CommandProgress {
        CommandProgress::new(what, Some(len), KNOWN_COUNT)
    }

    /// Counts items whose total is unknown.
    pub(crate) fn unknown_count(what: &'static str) -> CommandProgress {
        CommandProgress::new(what, None, UNKNOWN_COUNT)
    }

    fn new(what: &'static str, len: Option<u64>, template: &str) -> CommandProgress {
        // With a wrong template, the default bar is shown. A test checks all templates.
        let style = ProgressStyle::with_template(template).unwrap_or(ProgressStyle::default_bar());
        let bar = ProgressBar::with_draw_target(len, ProgressDrawTarget::hidden());
        CommandProgress { bar: bar.with_style(style).with_message(what), is_shown: false }
    }

    /// Adds items that were done since the last call.
    pub(crate) fn add(&mut self, done: u64) {
        self.bar.inc(done);
        self.show();
    }

    /// Sets the number of items that are done.
    pub(crate) fn set(&mut self, done: u64) {
        self.bar.set_position(done);
        self.show();
    }

    /// Prints a line above the progress, on standard error.
    pub(crate) fn print(&self, line: &str) {
        self.bar.suspend(|| eprintln!("{line}"));
    }

    fn show(&mut self) {
        if !self.is_shown && self.bar.elapsed() >= SHOWN_AFTER {
            // This draws nothing if standard error is no terminal.
            self.bar.set_draw_target(ProgressDrawTarget::stderr());
            self.is_shown = true;
        }
    }
}

impl Drop for CommandProgress {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}

/// Counts the bytes that are read.
pub(crate) struct CountedReader<R> {
    reader: R,
    progress: CommandProgress,
}

impl<R> CountedReader<R> {
    pub(crate) fn new(reader: R, progress: CommandProgress) -> CountedReader<R> {
        CountedReader { reader, progress }
    }
}

impl<R: Read> Read for CountedReader<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        let len = self.reader.read(buffer)?;
        self.progress.add(len as u64);
        Ok(len)
    }
}

/// Counts the bytes that are written.
pub(crate) struct CountedWriter<W> {
    writer: W,
    progress: CommandProgress,
}

impl<W> CountedWriter<W> {
    pub(crate) fn new(writer: W, progress: CommandProgress) -> CountedWriter<W> {
        CountedWriter { writer, progress }
    }
}

impl<W: std::io::Write> std::io::Write for CountedWriter<W> {
    fn write(&mut self, octets: &[u8]) -> std::io::Result<usize> {
        let len = self.writer.write(octets)?;
        self.progress.add(len as u64);
        Ok(len)
    }

    fn flush(&mut self) -> std::io::Result<()> {
        self.writer.flush()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_bytes_are_counted_and_the_templates_are_good() {
        for template in [KNOWN_BYTES, UNKNOWN_BYTES, KNOWN_COUNT, UNKNOWN_COUNT] {
            ProgressStyle::with_template(template).expect("it is good");
        }
        let mut reader = CountedReader::new(&b"12345"[..], CommandProgress::bytes("read", Some(5)));
        let read = std::io::read_to_string(&mut reader).expect("memory is readable");
        assert_eq!((&read[..], reader.progress.bar.position()), ("12345", 5));
    }
}
