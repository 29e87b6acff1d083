//! Log lines for the crate `log`, unless the program has set a function of its own.
use std::io::Write;
use std::sync::mpsc::{Receiver, Sender, SyncSender, sync_channel};
use std::sync::{OnceLock, mpsc};
use std::thread;
use std::time::Duration;

use log::{Level, LevelFilter};

use crate::{Event, EventKind, LogLevel, ffi};

/// If the program's logger blocks, further lines are dropped.
const UNWRITTEN_MAX: usize = 1024;
/// How long the end of the service waits for the last lines.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// Passes lines to the program's logger on a thread of its own, because a logger that blocks must not delay a renewal.
#[derive(Default)]
pub(crate) struct Logging {
    thread: OnceLock<SyncSender<Message>>,
}

enum Message {
    Line(Level, String),
    Flush(Sender<()>),
}

impl Logging {
    /// A line of the C library.
    pub(crate) fn line(&self, level: LogLevel, line: &str) {
        let level = match level {
            LogLevel::Error => Level::Error,
            LogLevel::Warning => Level::Warn,
            LogLevel::Info => Level::Info,
            LogLevel::Debug => Level::Debug,
        };
        self.write(level, || line.to_owned());
    }

    /// `identity` is that of this candidate; empty for an observer.
    pub(crate) fn event(&self, event: &Event, identity: &str) {
        match &event.kind {
            EventKind::Warning => (), // the C library has logged a line with the same sentence
            EventKind::Other => self.write(Level::Debug, || event.text.clone()),
            EventKind::LeaderChanged { leader: Some(leader) } if leader == identity => (), // StartedLeading says so, too
            EventKind::LeaderChanged { leader: Some(_) } if !identity.is_empty() => {
                self.write(Level::Info, || format!("standing by: {}", event.text));
            }
            _ => self.write(Level::Info, || event.text.clone()),
        }
    }

    fn write(&self, level: Level, line: impl FnOnce() -> String) {
        if log::log_enabled!(target: "leasehold", level) || goes_to_stderr(level) {
            let _ = self.thread.get_or_init(start).try_send(Message::Line(level, line()));
        }
    }

    /// Waits until the lines are written.
    pub(crate) fn flush(&self) {
        let Some(thread) = self.thread.get() else { return };
        let (sender, written) = mpsc::channel();
        if thread.try_send(Message::Flush(sender)).is_ok() {
            let _ = written.recv_timeout(FLUSH_TIMEOUT);
        }
    }
}

/// A program without a logger would not notice an outage, or work that hangs.
fn goes_to_stderr(level: Level) -> bool {
    level <= Level::Warn && log::max_level() == LevelFilter::Off
}

fn start() -> SyncSender<Message> {
    let (sender, messages) = sync_channel(UNWRITTEN_MAX);
    // Without a thread there is nobody to receive, and the lines are dropped.
    let _ = thread::Builder::new().name("leasehold-log".into()).spawn(move || write_all(&messages));
    sender
}

fn write_all(messages: &Receiver<Message>) {
    ffi::block_signals();
    for message in messages {
        match message {
            // `cargo test` captures only this macro, but it panics if stderr is closed.
            #[cfg(feature = "testing")]
            Message::Line(level, line) if goes_to_stderr(level) => eprintln!("leasehold: {line}"),
            Message::Line(level, line) if goes_to_stderr(level) => {
                let _ = writeln!(std::io::stderr(), "leasehold: {line}");
            }
            Message::Line(level, line) => log::log!(target: "leasehold", level, "{line}"),
            Message::Flush(written) => drop(written),
        }
    }
}
