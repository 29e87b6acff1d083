//! An API server in memory, for the tests of your program. It needs no cluster, no process and no waiting: its clock stands still until your test
//! moves it.
//!
//! ```toml
//! [dev-dependencies]
//! leasehold = { version = "0.1", features = ["testing"] }
//! ```
//!
//! Your program and its tests differ only in the [`Settings`](crate::Settings):
//!
//! ```
//! use std::time::Duration;
//!
//! use leasehold::{testing::Server, Service, Settings};
//!
//! let server = Server::new();
//! let service = Service::open(&Settings::new().test_server(&server))?;
//! let group = service.campaign("reports")?;
//! let term = group.next_term_blocking().unwrap();
//!
//! server.hang(true); // the API server accepts connections, and never answers
//! server.advance(Duration::from_secs(60));
//! assert!(!term.is_valid()); // the lease could not be renewed
//! # Ok::<(), leasehold::Error>(())
//! ```
//!
//! Each call returns when all services of the server have reacted to it, so a test may also pause the clock of tokio. That clock and the clock of the
//! server are independent. If a service cannot release its locks because the server does not answer, the server's clock moves by itself until the
//! service has closed. This takes a moment of real time.
use std::cell::Cell;
use std::fmt;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::time::{Duration, Instant};

use crate::service::Shared;
use crate::{Error, Group, ffi};

/// How long a call waits for the services. A waker or a log function of the program may block their threads.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(10);

thread_local! {
    static RUNS_A_SERVICE: Cell<bool> = const { Cell::new(false) };
}

/// The event loop of a service, such that other threads can see whether it is idle. The count is odd during a turn.
#[derive(Default)]
pub(crate) struct Turns(AtomicU64);

impl Turns {
    const ENDED: u64 = u64::MAX;

    /// The last turn lasts until end().
    pub(crate) fn run(&self, service: &ffi::Service, mut on_event: impl FnMut(ffi::Event<'_>)) {
        RUNS_A_SERVICE.set(true);
        loop {
            self.0.fetch_add(1, Ordering::SeqCst);
            if !service.turn(&mut on_event) {
                return;
            }
            self.0.fetch_add(1, Ordering::SeqCst);
            service.is_due(-1);
        }
    }

    pub(crate) fn end(&self) {
        self.0.store(Turns::ENDED, Ordering::SeqCst);
    }

    /// The count, if the service has nothing to do.
    pub(crate) fn idle_after(&self, service: &ffi::Service) -> Option<u64> {
        let due = service.is_due(0); // first: only a turn clears it
        let count = self.0.load(Ordering::SeqCst);
        let waits = count & 1 == 0 && !due;
        (waits || count == Turns::ENDED).then_some(count)
    }
}

/// An API server in memory, with its own clock. Clones refer to the same server.
///
/// All functions panic if a call is impossible: for example, if a name is invalid, or if the group belongs to another server.
#[derive(Clone)]
pub struct Server {
    inner: Arc<Inner>,
}

struct Inner {
    /// A service without groups, which gives access to the server.
    double: ffi::Service,
    services: Mutex<Vec<Weak<Shared>>>,
    /// A fault was simulated, so a request can still be without an answer.
    failed: AtomicBool,
}

impl Default for Server {
    fn default() -> Server {
        Server::new()
    }
}

impl Server {
    /// An empty server. Pass it to [`Settings::test_server()`](crate::Settings::test_server).
    #[track_caller]
    pub fn new() -> Server {
        let open = || {
            let mut options = ffi::Options::new()?;
            options.use_test_double(None)?;
            ffi::Service::open(options)
        };
        let double = open().unwrap_or_else(|error| panic!("{error}"));
        Server { inner: Arc::new(Inner { double, services: Mutex::default(), failed: AtomicBool::new(false) }) }
    }

    pub(crate) fn double(&self) -> &ffi::Service {
        &self.inner.double
    }

    pub(crate) fn add(&self, service: &Arc<Shared>) {
        let mut services = self.inner.services.lock().unwrap_or_else(PoisonError::into_inner);
        services.retain(|service| service.strong_count() > 0);
        services.push(Arc::downgrade(service));
    }

    #[track_caller]
    fn must(&self, what: &str, result: Result<(), Error>) {
        if let Err(error) = result {
            panic!("{what}: {error}");
        }
        self.settle();
        self.services().for_each(|service| service.look_at_clock());
    }

    fn services(&self) -> impl Iterator<Item = Arc<Shared>> {
        let services = self.inner.services.lock().unwrap_or_else(PoisonError::into_inner).clone();
        services.into_iter().filter_map(|service| service.upgrade())
    }

    /// Waits until all services have woken the tasks that wait for them. A paused clock of tokio would jump to the next timeout meanwhile.
    pub(crate) fn settle(&self) {
        if RUNS_A_SERVICE.get() {
            return; // it would wait for itself
        }
        let look = || self.services().map(|service| service.idle_after()).collect::<Option<Vec<_>>>();
        // Twice, because a turn of one service can give another one something to do.
        let idle = || look().is_some_and(|counts| look() == Some(counts));
        let end = Instant::now() + SETTLE_TIMEOUT;
        while !idle() && Instant::now() < end {
            std::thread::sleep(Duration::from_micros(50));
        }
    }

    /// The C functions take only groups of the test double.
    fn own<'a>(&self, group: &'a Group) -> Result<&'a ffi::Group, Error> {
        match group.test_server() {
            Some(server) if Arc::ptr_eq(&server.inner, &self.inner) => Ok(&group.state().handle),
            _ => Err(Error::Argument(format!("group {} belongs to another server", group.name()))),
        }
    }

    /// Moves the clock forward. All services renew their leases at the right times, or lose them.
    #[track_caller]
    pub fn advance(&self, time: Duration) {
        self.must("advance()", self.double().advance(ns(time)));
    }

    /// A service that cannot release its locks waits for a time on the clock. Nobody else may move the clock then.
    pub(crate) fn advance_until(&self, done: impl Fn() -> bool) {
        for milliseconds in 0.. {
            if done() {
                return;
            }
            std::thread::sleep(Duration::from_millis(1));
            if milliseconds > 100 && self.inner.failed.load(Ordering::Relaxed) {
                let _ = self.double().advance(ns(Duration::from_secs(1)));
            }
        }
    }

    /// Moves the clock forward while all services sleep, as if this process was stopped or the machine was suspended.
    #[track_caller]
    pub fn freeze(&self, time: Duration) {
        self.must("freeze()", self.double().freeze(ns(time)));
    }

    /// Lets the server accept requests but never answer them, or work again.
    #[track_caller]
    pub fn hang(&self, hangs: bool) {
        self.inner.failed.store(true, Ordering::Relaxed);
        self.must("hang()", self.double().hang(hangs));
    }

    /// Cuts the connection, so that the server cannot be reached, or restores it.
    #[track_caller]
    pub fn cut(&self, cut: bool) {
        self.inner.failed.store(true, Ordering::Relaxed);
        self.must("cut()", self.double().cut(cut));
    }

    /// Answers each request with an HTTP status such as 403 or 500. With `None`, the server works again.
    #[track_caller]
    pub fn refuse(&self, status: Option<u16>) {
        self.inner.failed.store(true, Ordering::Relaxed);
        self.must("refuse()", self.double().refuse(status.unwrap_or(0)));
    }

    /// Makes this process the leader of a group. If another one holds the lock, it is released first. The clock moves as far as the election needs.
    #[track_caller]
    pub fn make_leader(&self, group: &Group) {
        self.must("make_leader()", self.own(group).and_then(|group| self.double().make_leader(group)));
    }

    /// Gives the lock to another process, which the server simulates. If this process leads, its work must stop at once. The other process renews its
    /// lease until you call [`crash()`](Server::crash), [`release()`](Server::release) or [`make_leader()`](Server::make_leader).
    #[track_caller]
    pub fn let_lead(&self, group: &Group, identity: &str) {
        let lead = || self.double().let_lead(self.own(group)?, &c_string(identity)?);
        self.must("let_lead()", lead());
    }

    /// Ends the other process of [`let_lead()`](Server::let_lead), and it releases the lock.
    #[track_caller]
    pub fn release(&self, group: &Group) {
        self.must("release()", self.own(group).and_then(|group| self.double().let_go(group, true)));
    }

    /// Ends the other process of [`let_lead()`](Server::let_lead) without a release. Its lease must expire: see [`advance()`](Server::advance).
    #[track_caller]
    pub fn crash(&self, group: &Group) {
        self.must("crash()", self.own(group).and_then(|group| self.double().let_go(group, false)));
    }

    /// Makes or changes a Pod in the namespace `default`. `labels` have the form `app=reports,tier=web`.
    #[track_caller]
    pub fn put_pod(&self, name: &str, labels: &str, ready: bool) {
        let put = || self.double().put_pod(&c_string(name)?, &c_string(labels)?, ready);
        self.must(&format!("put_pod({name:?})"), put());
    }

    /// Deletes a Pod.
    #[track_caller]
    pub fn delete_pod(&self, name: &str) {
        self.must(&format!("delete_pod({name:?})"), c_string(name).and_then(|name| self.double().delete_pod(&name)));
    }
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Server").finish_non_exhaustive()
    }
}

fn ns(time: Duration) -> u64 {
    time.as_nanos().try_into().unwrap_or(u64::MAX)
}

fn c_string(text: &str) -> Result<std::ffi::CString, Error> {
    ffi::c_string("the argument", text)
}
