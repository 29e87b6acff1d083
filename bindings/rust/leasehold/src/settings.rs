//! The settings of a service or a group.
use std::ffi::{CStr, OsStr, OsString};
use std::fmt;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use leasehold_sys as sys;

use crate::Error;
use crate::ffi::{LogFunction, Options, c_string};
use crate::logging::Logging;

pub(crate) const EXTENDED_EVENTS: &CStr = c"extended-events";

/// Settings of a [`Service`](crate::Service) or of one [`Group`](crate::Group).
///
/// Invalid values are reported when the service or the group is opened.
///
/// ```
/// use std::time::Duration;
/// let settings = leasehold::Settings::new()
///     .stop_timeout(Duration::from_secs(5))
///     .set("kubernetes-events", "yes");
/// ```
#[derive(Clone, Default)]
#[must_use = "settings have no effect until a service or a group is opened with them"]
pub struct Settings {
    values: Vec<(String, OsString)>,
    file: Option<PathBuf>,
    ignores_environment: bool,
    log: Option<Arc<LogFunction>>,
    #[cfg(feature = "testing")]
    pub(crate) test_server: Option<crate::testing::Server>,
}

/// How important a log line is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum LogLevel {
    /// Something does not work.
    Error,
    /// A problem that a person should know about.
    Warning,
    /// What the library does.
    Info,
    /// Each request, and more.
    Debug,
}

impl LogLevel {
    pub(crate) fn new(level: i32) -> LogLevel {
        match level {
            sys::LEASEHOLD_LOG_ERROR => LogLevel::Error,
            sys::LEASEHOLD_LOG_WARNING => LogLevel::Warning,
            sys::LEASEHOLD_LOG_INFO => LogLevel::Info,
            _ => LogLevel::Debug,
        }
    }
}

impl Settings {
    /// Every setting has its default, or its value in the environment.
    pub fn new() -> Settings {
        Settings::default()
    }

    /// Sets any setting by its name, such as `renew-interval`, from text. `docs/reference/settings.md` in the repository lists them.
    pub fn set(mut self, name: impl Into<String>, value: impl AsRef<OsStr>) -> Settings {
        self.values.push((name.into(), value.as_ref().to_owned()));
        self
    }

    /// For how long the lock is valid after a renewal. If the leader crashes, the others wait that long. Default: what the renew
    /// deadline and the stop timeout need, usually 37 s. It is 15 s with a stop timeout of 4 s, and in the test double.
    pub fn lease_duration(self, duration: Duration) -> Settings {
        self.set("lease-duration", text(duration))
    }

    /// After how much time without a renewal the leader stops its work. Default: 10 s, or two thirds of a chosen lease duration.
    pub fn renew_deadline(self, duration: Duration) -> Settings {
        self.set("renew-deadline", text(duration))
    }

    /// The pause after a rejected request, and before this process campaigns again. Default: 2/15 of the lease duration, at most 2 s.
    pub fn retry_period(self, duration: Duration) -> Settings {
        self.set("retry-period", text(duration))
    }

    /// The time that the work needs to stop. The library asks it to stop so early that this time is left before the lease expires.
    /// Default: 25 s, or at most 4 s with a chosen lease duration.
    pub fn stop_timeout(self, duration: Duration) -> Settings {
        self.set("stop-timeout", text(duration))
    }

    /// The namespace of the lock. Default: that of the Pod, or of the kubeconfig's context.
    pub fn namespace(self, namespace: impl AsRef<OsStr>) -> Settings {
        self.set("namespace", namespace)
    }

    /// The name of this candidate in the lock. It must differ from all others. Default: the name of the Pod or host, with a random suffix.
    pub fn identity(self, identity: impl AsRef<OsStr>) -> Settings {
        self.set("identity", identity)
    }

    /// The kubeconfig file, which must exist. Default: as kubectl finds it, or else the service account of the Pod.
    pub fn kubeconfig(self, path: impl AsRef<Path>) -> Settings {
        self.set("kubeconfig", path.as_ref())
    }

    /// Reads a file with lines of the form `name = value`. Values that are set here take precedence, and so does the environment.
    pub fn file(mut self, path: impl Into<PathBuf>) -> Settings {
        self.file = Some(path.into());
        self
    }

    /// Opens the service on an API server in memory, with the clocks of that server.
    #[cfg(feature = "testing")]
    pub fn test_server(mut self, server: &crate::testing::Server) -> Settings {
        self.test_server = Some(server.clone());
        self
    }

    /// Ignores variables such as `LEASEHOLD_LEASE_DURATION`. `KUBECONFIG` still counts.
    pub fn ignore_environment(mut self) -> Settings {
        self.ignores_environment = true;
        self
    }

    /// Sets a function that gets each log line of a service, instead of the crate `log`. It must not block and must not call the service or its
    /// groups: the library holds a mutex meanwhile, and may be renewing the lease. It gets no events, see [`Service::events()`](crate::Service::events).
    pub fn on_log(mut self, log: impl Fn(LogLevel, &str) + Send + Sync + 'static) -> Settings {
        self.log = Some(Arc::new(log));
        self
    }

    /// Also returns the log for the events, unless the program has its own.
    pub(crate) fn for_service(&self) -> Result<(Options, Option<Arc<Logging>>), Error> {
        let mut options = Options::new()?;
        options.set(c"statistics", c"yes")?; // or Service::metrics() would have no counters
        self.fill(&mut options, !self.ignores_environment)?;
        #[cfg(feature = "testing")]
        if let Some(server) = &self.test_server {
            options.use_test_double(Some(server.double()))?;
        }
        if let Some(log) = &self.log {
            options.set_log(log.clone());
            return Ok((options, None));
        }
        let logging = Arc::new(Logging::default());
        let lines = logging.clone();
        options.set_log(Arc::new(move |level, line: &str| lines.line(level, line)));
        Ok((options, Some(logging)))
    }

    /// Only the values that were set here: the others are those of the service.
    pub(crate) fn for_roster(&self) -> Result<Options, Error> {
        let mut options = Options::new()?;
        self.fill(&mut options, false)?;
        Ok(options)
    }

    /// As `for_roster()`, with an event for each renewal, which `Term::time_left()` follows. Also returns whether the program wants these events
    /// itself: by these settings, or else by `of_service`.
    pub(crate) fn for_election(&self, of_service: bool) -> Result<(Options, bool), Error> {
        let mut options = Options::new()?;
        options.set(EXTENDED_EVENTS, if of_service { c"yes" } else { c"no" })?;
        self.fill(&mut options, false)?;
        let publishes_renewals = options.get(EXTENDED_EVENTS) == "yes";
        options.set(EXTENDED_EVENTS, c"yes")?;
        Ok((options, publishes_renewals))
    }

    fn fill(&self, options: &mut Options, with_environment: bool) -> Result<(), Error> {
        if let Some(path) = &self.file {
            options.load(&c_string("the path of the settings file", path.as_os_str().as_bytes())?)?;
        }
        if with_environment {
            options.load_environment()?;
        }
        for (name, value) in &self.values {
            let c_name = c_string("the name of a setting", name.as_str())?;
            options.set(&c_name, &c_string(&format!("the value of {name}"), value.as_bytes())?)?;
        }
        if options.get(c"confirm-stop") != "yes" {
            return Err(Error::Option("confirm-stop must be yes: a Term itself reports the end of its work".into()));
        }
        Ok(())
    }
}

impl fmt::Debug for Settings {
    /// Values may be secrets.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_list().entries(self.values.iter().map(|(name, _)| name)).finish()
    }
}

/// As people write it, since errors repeat it.
fn text(duration: Duration) -> String {
    match duration.as_nanos() {
        ns if ns % 1_000_000_000 == 0 => format!("{}s", duration.as_secs()),
        ns if ns % 1_000_000 == 0 => format!("{}ms", duration.as_millis()),
        ns => format!("{ns}ns"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_written_as_people_write_them() {
        let written = [15_000, 1_500, 0].map(|ms| text(Duration::from_millis(ms)));
        assert_eq!(written, ["15s", "1500ms", "0s"]);
        assert_eq!(text(Duration::from_nanos(1_000_001)), "1000001ns");
    }

    #[test]
    fn debug_output_has_no_values() {
        let settings = Settings::new().set("token", "secret").lease_duration(Duration::from_secs(9));
        assert_eq!(format!("{settings:?}"), r#"["token", "lease-duration"]"#);
    }
}
