//! All calls of the C library, as safe functions. No other module has unsafe code.
#![allow(unsafe_code)]
use std::ffi::{CStr, CString, c_char, c_int, c_void};
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::{NonNull, null, null_mut};
use std::sync::atomic::{AtomicI64, AtomicUsize, Ordering};
use std::sync::{Arc, Once};

use leasehold_sys as sys;

use crate::{Error, LogLevel, Member, Phase};

/// Of each sentence, the library writes as much as fits.
const SENTENCE_BYTES: usize = 1024;
/// An identity, with its NUL (leasehold_group_leader()).
const IDENTITY_BYTES: usize = 256;

pub(crate) type LogFunction = dyn Fn(LogLevel, &str) + Send + Sync;

/// # Safety
/// `text` is NULL or a C string that stays valid during the call.
unsafe fn string(text: *const c_char) -> String {
    if text.is_null() {
        return String::new();
    }
    // SAFETY: by the contract of this function.
    unsafe { CStr::from_ptr(text) }.to_string_lossy().into_owned()
}

/// The string in a buffer that the library has filled and ended with a NUL.
fn string_in(buffer: &[c_char]) -> String {
    let bytes: Vec<u8> = buffer.iter().take_while(|byte| **byte != 0).map(|byte| *byte as u8).collect();
    String::from_utf8_lossy(&bytes).into_owned()
}

pub(crate) fn strerror(code: i32) -> String {
    // SAFETY: any code is allowed, and the string is static.
    unsafe { string(sys::leasehold_strerror(code)) }
}

pub(crate) fn c_string(what: &str, text: impl Into<Vec<u8>>) -> Result<CString, Error> {
    CString::new(text).map_err(|_| Error::Argument(format!("{what} contains a NUL: leave it out")))
}

/// Keeps the signals of the program on its own threads: no handler runs on this one, and none delays it.
pub(crate) fn block_signals() {
    // SAFETY: sigfillset() initializes the set before it is used, and the previous mask is not asked for.
    unsafe {
        let mut all = std::mem::zeroed();
        libc::sigfillset(&mut all);
        libc::pthread_sigmask(libc::SIG_SETMASK, &all, null_mut());
    }
}

/// Stops a service at SIGTERM and SIGINT. After that, and after this is dropped, these signals end the process, as they do without a handler.
pub(crate) struct StopSignals(Vec<signal_hook_registry::SigId>);

const STOP_SIGNALS: [c_int; 2] = [libc::SIGTERM, libc::SIGINT];
/// Signals within this time count as one: timeout(1) sends its signal to the process and to its group.
const ONE_SIGNAL_MS: i64 = 100;
/// How many StopSignals exist.
static STOPPED_BY_SIGNALS: AtomicUsize = AtomicUsize::new(0);

impl StopSignals {
    /// `service` gives access to the service, and does nothing else: it is called in a signal handler.
    pub(crate) fn new<S>(owner: &Arc<S>, service: fn(&S) -> &Service) -> std::io::Result<StopSignals>
    where
        S: Send + Sync + 'static,
    {
        let first = Arc::new(AtomicI64::new(0)); // when the first signal came
        STOPPED_BY_SIGNALS.fetch_add(1, Ordering::Relaxed);
        let mut registered = StopSignals(Vec::new());
        for signal in STOP_SIGNALS {
            let (owner, first) = (owner.clone(), first.clone());
            let action = move || {
                let now = monotonic_ms();
                let earlier = first.compare_exchange(0, now, Ordering::Relaxed, Ordering::Relaxed).err();
                if earlier.is_some_and(|earlier| now - earlier > ONE_SIGNAL_MS) || !service(&owner).stop() {
                    end_process(signal);
                }
            };
            // SAFETY: a signal handler may call leasehold_service_stop() (leasehold.h, conventions), and the action frees nothing.
            registered.0.push(unsafe { signal_hook_registry::register(signal, action) }?);
        }
        Ok(registered)
    }
}

impl Drop for StopSignals {
    fn drop(&mut self) {
        // The registry would ignore a signal without any action.
        static LAST: Once = Once::new();
        LAST.call_once(|| {
            for signal in STOP_SIGNALS {
                let action = move || {
                    if STOPPED_BY_SIGNALS.load(Ordering::Relaxed) == 0 {
                        end_process(signal);
                    }
                };
                // SAFETY: a signal handler may call what end_process() calls.
                let _ = unsafe { signal_hook_registry::register(signal, action) };
            }
        });
        for id in self.0.drain(..) {
            signal_hook_registry::unregister(id);
        }
        STOPPED_BY_SIGNALS.fetch_sub(1, Ordering::Relaxed);
    }
}

/// A signal handler may call it.
fn monotonic_ms() -> i64 {
    let mut now = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the function writes to `now` alone.
    unsafe { libc::clock_gettime(libc::CLOCK_MONOTONIC, &mut now) };
    now.tv_sec * 1000 + now.tv_nsec / 1_000_000
}

/// For signal handlers: does what the signal does without a handler, when the handler has returned.
fn end_process(signal: c_int) {
    // SAFETY: a signal handler may call these functions.
    unsafe {
        if libc::getpid() == 1 {
            libc::_exit(128 + signal); // PID 1 ignores signals without a handler
        }
        libc::signal(signal, libc::SIG_DFL);
        libc::raise(signal);
    }
}

/// The functions that differ between the library and its test double.
struct Host {
    open: unsafe extern "C" fn(*mut *mut sys::leasehold_service, *mut sys::leasehold_options) -> c_int,
    run: unsafe extern "C" fn(*mut sys::leasehold_service, Option<OnEvent>, *mut c_void) -> c_int,
    unref: unsafe extern "C" fn(*mut sys::leasehold_service) -> *mut sys::leasehold_service,
}

type OnEvent = unsafe extern "C" fn(*mut c_void, *const sys::leasehold_event) -> c_int;

static LIBRARY: Host =
    Host { open: sys::leasehold_service_open, run: sys::leasehold_service_run, unref: sys::leasehold_service_unref };

#[cfg(feature = "testing")]
static TEST_DOUBLE: Host = Host {
    open: sys::leasehold_testing_service_open,
    run: sys::leasehold_testing_service_run,
    unref: sys::leasehold_testing_service_unref,
};

pub(crate) struct Options {
    handle: NonNull<sys::leasehold_options>,
    log: Option<Box<Arc<LogFunction>>>,
    host: &'static Host,
}

impl Options {
    pub(crate) fn new() -> Result<Options, Error> {
        // SAFETY: the function has no conditions.
        let handle = NonNull::new(unsafe { sys::leasehold_options_new() });
        let handle = handle.ok_or_else(|| Error::new(sys::LEASEHOLD_ERR_MEMORY, String::new()))?;
        Ok(Options { handle, log: None, host: &LIBRARY })
    }

    fn check(&self, code: c_int) -> Result<(), Error> {
        if code >= 0 {
            return Ok(());
        }
        // SAFETY: the handle is valid, and the string is copied before the next call.
        Err(Error::new(code, unsafe { string(sys::leasehold_options_error(self.handle.as_ptr())) }))
    }

    pub(crate) fn load_environment(&mut self) -> Result<(), Error> {
        // SAFETY: the handle is valid, and &mut keeps other threads away. The call reads the environment, as std::env::var() does.
        self.check(unsafe { sys::leasehold_options_load_environment(self.handle.as_ptr()) })
    }

    pub(crate) fn load(&mut self, path: &CStr) -> Result<(), Error> {
        // SAFETY: handle and string are valid, and &mut keeps other threads away.
        self.check(unsafe { sys::leasehold_options_load(self.handle.as_ptr(), path.as_ptr()) })
    }

    pub(crate) fn set(&mut self, name: &CStr, value: &CStr) -> Result<(), Error> {
        // SAFETY: handle and strings are valid, the library copies them, and &mut keeps other threads away.
        self.check(unsafe { sys::leasehold_options_set(self.handle.as_ptr(), name.as_ptr(), value.as_ptr()) })
    }

    /// Empty if there is no such setting.
    pub(crate) fn get(&self, name: &CStr) -> String {
        // SAFETY: handle and string are valid, and the result is copied before the options change.
        unsafe { string(sys::leasehold_options_get(self.handle.as_ptr(), name.as_ptr())) }
    }

    pub(crate) fn set_log(&mut self, log: Arc<LogFunction>) {
        let log = Box::new(log);
        let user = (&raw const *log).cast_mut().cast();
        // SAFETY: the handle is valid. `user` points into the box, which Service::open() keeps for as long as the service lives.
        unsafe { sys::leasehold_options_set_log(self.handle.as_ptr(), Some(on_log), user) };
        self.log = Some(log);
    }
}

impl Drop for Options {
    fn drop(&mut self) {
        // SAFETY: the handle is valid, and is not used after this.
        unsafe { sys::leasehold_options_unref(self.handle.as_ptr()) };
    }
}

/// # Safety
/// `user` points to an Arc of a log function, `line` to a C string.
unsafe extern "C" fn on_log(user: *mut c_void, level: c_int, line: *const c_char) {
    // SAFETY: by the contract of this function.
    let (log, line) = unsafe { (&*user.cast::<Arc<LogFunction>>(), string(line)) };
    // A panic must not end the thread that renews the lease. The panic hook has reported it.
    let _ = catch_unwind(AssertUnwindSafe(|| log(LogLevel::new(level), &line)));
}

pub(crate) struct Service {
    host: &'static Host,
    handle: NonNull<sys::leasehold_service>,
    /// The library calls it until the service is freed.
    log: Option<Box<Arc<LogFunction>>>,
}

// SAFETY: any thread may call the functions of a service (leasehold.h, conventions). Only run() reads events, and its contract allows one caller.
unsafe impl Send for Service {}
// SAFETY: as above.
unsafe impl Sync for Service {}

impl Service {
    pub(crate) fn open(mut options: Options) -> Result<Service, Error> {
        let mut handle = null_mut();
        // SAFETY: both pointers are valid.
        options.check(unsafe { (options.host.open)(&mut handle, options.handle.as_ptr()) })?;
        let handle = NonNull::new(handle).expect("the library sets it on success");
        Ok(Service { host: options.host, handle, log: options.log.take() })
    }

    fn error(&self, code: c_int) -> Error {
        let mut sentence = [0; SENTENCE_BYTES];
        // SAFETY: the handle is valid, and the buffer has that size.
        unsafe { sys::leasehold_service_error(self.handle.as_ptr(), sentence.as_mut_ptr(), sentence.len()) };
        Error::new(code, string_in(&sentence))
    }

    /// Runs the event loop on this thread until the service has closed. Only one thread may call it, once.
    pub(crate) fn run<F: FnMut(Event<'_>)>(&self, mut on_event: F) -> Result<(), Error> {
        unsafe extern "C" fn call<F: FnMut(Event<'_>)>(user: *mut c_void, event: *const sys::leasehold_event) -> c_int {
            // SAFETY: `user` is the function below, and the library calls this function on the thread that has lent it.
            let on_event = unsafe { &mut *user.cast::<F>() };
            on_event(Event { handle: event, _valid: PhantomData });
            0
        }
        // SAFETY: the handle is valid, and `on_event` lives until the call returns.
        let code = unsafe { (self.host.run)(self.handle.as_ptr(), Some(call::<F>), (&raw mut on_event).cast()) };
        if code < 0 { Err(Error::new(code, String::new())) } else { Ok(()) }
    }

    /// For the test double: whether turn() has something to do. A timeout of -1 waits for that.
    #[cfg(feature = "testing")]
    pub(crate) fn is_due(&self, timeout_ms: c_int) -> bool {
        assert!(std::ptr::eq(self.host, &TEST_DOUBLE));
        // SAFETY: the handle is valid, and belongs to the test double. poll() gets one entry.
        unsafe {
            let fd = sys::leasehold_testing_service_fd(self.handle.as_ptr());
            libc::poll(&mut libc::pollfd { fd, events: libc::POLLIN, revents: 0 }, 1, timeout_ms) > 0
        }
    }

    /// For the test double: one turn of run(), without waiting. Returns false after the last event.
    #[cfg(feature = "testing")]
    pub(crate) fn turn(&self, mut on_event: impl FnMut(Event<'_>)) -> bool {
        assert!(std::ptr::eq(self.host, &TEST_DOUBLE));
        let mut handle = null();
        // SAFETY: the handle is valid, and belongs to the test double. The call fails only in a forked child, which lacks this thread.
        unsafe { sys::leasehold_testing_service_dispatch(self.handle.as_ptr()) };
        // SAFETY: both pointers are valid, and only this thread reads events.
        while unsafe { sys::leasehold_service_next_event(self.handle.as_ptr(), &mut handle) } > 0 {
            let event = Event { handle, _valid: PhantomData };
            let last = event.kind() == sys::LEASEHOLD_EVENT_CLOSED && event.group().is_none();
            on_event(event);
            if last {
                return false;
            }
        }
        true
    }

    /// Returns false in a forked child, where there is nothing to stop.
    pub(crate) fn stop(&self) -> bool {
        // SAFETY: the handle is valid.
        unsafe { sys::leasehold_service_stop(self.handle.as_ptr()) >= 0 }
    }

    /// Passes a warning of the crate to the function that gets those of the library.
    pub(crate) fn warn(&self, line: &str) {
        if let Some(log) = &self.log {
            // The caller may be a destructor during a panic, where a second panic would abort the process.
            let _ = catch_unwind(AssertUnwindSafe(|| log(LogLevel::Warning, line)));
        }
    }

    /// The time on the clock of the events.
    pub(crate) fn now_ns(&self) -> u64 {
        // SAFETY: the handle is valid.
        unsafe { sys::leasehold_service_now_ns(self.handle.as_ptr()) }
    }

    pub(crate) fn metrics(&self) -> String {
        let mut text: Vec<u8> = Vec::new();
        loop {
            // SAFETY: handle and buffer are valid, and the buffer has that size.
            let length =
                unsafe { sys::leasehold_service_metrics(self.handle.as_ptr(), text.as_mut_ptr().cast(), text.len()) };
            if length < text.len() {
                text.truncate(length);
                return String::from_utf8_lossy(&text).into_owned();
            }
            text.resize(length + 256, 0); // the text can grow between two calls
        }
    }

    /// No other call on this service may fail at the same time, or the error could have its sentence.
    pub(crate) fn open_group(&self, name: &CStr, role: c_int, overrides: Option<&Options>) -> Result<Group, Error> {
        let overrides = overrides.map_or(null(), |options| options.handle.as_ptr());
        let mut handle = null_mut();
        // SAFETY: all pointers are valid, and the library copies name and options.
        let code =
            unsafe { sys::leasehold_group_open(&mut handle, self.handle.as_ptr(), name.as_ptr(), role, overrides) };
        NonNull::new(handle).filter(|_| code >= 0).map(Group).ok_or_else(|| self.error(code))
    }

    /// As open_group() about errors.
    pub(crate) fn open_roster(&self, overrides: &Options) -> Result<Roster, Error> {
        let mut handle = null_mut();
        // SAFETY: all pointers are valid, and the library copies the options.
        let code = unsafe { sys::leasehold_roster_open(&mut handle, self.handle.as_ptr(), overrides.handle.as_ptr()) };
        NonNull::new(handle).filter(|_| code >= 0).map(Roster).ok_or_else(|| self.error(code))
    }

    /// As open_group() about errors.
    pub(crate) fn guard(&self, group: &Group) -> Result<(), Error> {
        // SAFETY: the handle is valid.
        let code = unsafe { sys::leasehold_fence_guard(group.0.as_ptr()) };
        if code < 0 { Err(self.error(code)) } else { Ok(()) }
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        // SAFETY: the handle is valid. This is the last reference, so no other thread is in a call on the service.
        unsafe { (self.host.unref)(self.handle.as_ptr()) };
    }
}

/// A reference to a group. It may outlive the service.
pub(crate) struct Group(NonNull<sys::leasehold_group>);

// SAFETY: any thread may call the functions of a group (leasehold.h, conventions).
unsafe impl Send for Group {}
// SAFETY: as above.
unsafe impl Sync for Group {}

/// The present term of a group, as leasehold_group_term() copies it.
pub(crate) struct PresentTerm {
    pub(crate) number: u64,
    pub(crate) token: u64,
    pub(crate) leading_until_ns: u64,
}

impl Group {
    /// Identifies the group in its events.
    pub(crate) fn key(&self) -> usize {
        self.0.as_ptr() as usize
    }

    pub(crate) fn name(&self) -> String {
        // SAFETY: the handle is valid, and so is the string.
        unsafe { string(sys::leasehold_group_name(self.0.as_ptr())) }
    }

    pub(crate) fn identity(&self) -> String {
        // SAFETY: the handle is valid, and so is the string.
        unsafe { string(sys::leasehold_group_identity(self.0.as_ptr())) }
    }

    pub(crate) fn is_leading(&self) -> bool {
        // SAFETY: the handle is valid.
        unsafe { sys::leasehold_group_is_leading(self.0.as_ptr()) }
    }

    pub(crate) fn term(&self) -> Option<PresentTerm> {
        let mut term = sys::leasehold_term {
            size: size_of::<sys::leasehold_term>(),
            number: 0,
            leading_until_ns: 0,
            token: [0; 64],
            lock_uid: [0; 64],
        };
        // SAFETY: the handle is valid, and the struct has its size.
        let leads = unsafe { sys::leasehold_group_term(self.0.as_ptr(), &mut term) } > 0;
        leads.then(|| PresentTerm {
            number: term.number,
            token: token(&string_in(&term.token)),
            leading_until_ns: term.leading_until_ns,
        })
    }

    pub(crate) fn leader(&self) -> Option<String> {
        let mut leader = [0; IDENTITY_BYTES];
        // SAFETY: the handle is valid, and the buffer has that size.
        let length = unsafe { sys::leasehold_group_leader(self.0.as_ptr(), leader.as_mut_ptr(), leader.len()) };
        (length > 0).then(|| string_in(&leader))
    }

    pub(crate) fn close(&self) {
        // SAFETY: the handle is valid. The call fails only in a forked child, where the group is closed.
        unsafe { sys::leasehold_group_close(self.0.as_ptr()) };
    }

    pub(crate) fn resign(&self, again_after_ns: u64) -> Result<(), Error> {
        // SAFETY: the handle is valid.
        let code = unsafe { sys::leasehold_group_resign(self.0.as_ptr(), again_after_ns) };
        if code < 0 { Err(Error::new(code, String::new())) } else { Ok(()) }
    }

    /// `term` must have begun.
    pub(crate) fn work_stopped(&self, term: u64) {
        // SAFETY: the handle is valid. For a term that has begun, the call fails only in a forked child, where nothing works for it.
        unsafe { sys::leasehold_group_work_stopped(self.0.as_ptr(), term) };
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        // SAFETY: the handle is valid, and is not used after this.
        unsafe { sys::leasehold_group_unref(self.0.as_ptr()) };
    }
}

/// A reference to a roster.
pub(crate) struct Roster(NonNull<sys::leasehold_roster>);

// SAFETY: any thread may call the functions of a roster (leasehold.h, conventions).
unsafe impl Send for Roster {}
// SAFETY: as above.
unsafe impl Sync for Roster {}

impl Roster {
    /// Identifies the roster in its events.
    pub(crate) fn key(&self) -> usize {
        self.0.as_ptr() as usize
    }

    /// None: the server has sent no list yet.
    pub(crate) fn members(&self) -> Option<Vec<Member>> {
        let mut members = null_mut();
        // SAFETY: both pointers are valid.
        let known = unsafe { sys::leasehold_roster_members(self.0.as_ptr(), &mut members) } > 0;
        // SAFETY: `members` is a reference of our own. It never changes, each index is below the count, and all strings are copied before it is
        // dropped.
        known.then(|| unsafe {
            let copies = (0..sys::leasehold_members_count(members)).map(|index| Member {
                name: string(sys::leasehold_members_name(members, index)),
                uid: string(sys::leasehold_members_uid(members, index)),
                address: string(sys::leasehold_members_address(members, index)).parse().ok(),
                node: Some(string(sys::leasehold_members_node(members, index))).filter(|node| !node.is_empty()),
                phase: Phase::new(sys::leasehold_members_phase(members, index)),
                ready: sys::leasehold_members_ready(members, index),
                terminating: sys::leasehold_members_terminating(members, index),
            });
            let copies = copies.collect();
            sys::leasehold_members_unref(members);
            copies
        })
    }
}

impl Drop for Roster {
    fn drop(&mut self) {
        // SAFETY: the handle is valid, and is not used after this.
        unsafe { sys::leasehold_roster_unref(self.0.as_ptr()) };
    }
}

/// The library writes a number of 64 bits.
fn token(text: &str) -> u64 {
    text.parse().unwrap_or(0)
}

/// An event, which is valid only while it is being reported.
pub(crate) struct Event<'a> {
    handle: *const sys::leasehold_event,
    _valid: PhantomData<&'a ()>,
}

// SAFETY of all functions below: the lifetime of an Event is that of the C event, and its strings are copied.
impl Event<'_> {
    pub(crate) fn kind(&self) -> c_int {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_kind(self.handle) }
    }

    /// The key of its group, or None if the event concerns the whole service.
    pub(crate) fn group(&self) -> Option<usize> {
        // SAFETY: see above. The pointer is only compared.
        NonNull::new(unsafe { sys::leasehold_event_group(self.handle) }).map(|group| group.as_ptr() as usize)
    }

    /// The key of the roster whose members have changed.
    pub(crate) fn roster(&self) -> Option<usize> {
        // SAFETY: see above. The pointer is only compared.
        NonNull::new(unsafe { sys::leasehold_event_roster(self.handle) }).map(|roster| roster.as_ptr() as usize)
    }

    pub(crate) fn term(&self) -> u64 {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_term(self.handle) }
    }

    pub(crate) fn token(&self) -> u64 {
        // SAFETY: see above.
        token(&unsafe { string(sys::leasehold_event_token(self.handle)) })
    }

    pub(crate) fn stop_by_ns(&self) -> u64 {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_stop_by_ns(self.handle) }
    }

    pub(crate) fn must_kill(&self) -> bool {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_must_kill(self.handle) }
    }

    pub(crate) fn reason(&self) -> c_int {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_reason(self.handle) }
    }

    pub(crate) fn holder(&self) -> String {
        // SAFETY: see above.
        unsafe { string(sys::leasehold_event_holder(self.handle)) }
    }

    pub(crate) fn name(&self) -> String {
        // SAFETY: see above.
        unsafe { string(sys::leasehold_event_name(self.handle)) }
    }

    pub(crate) fn text(&self) -> String {
        // SAFETY: see above.
        unsafe { string(sys::leasehold_event_text(self.handle)) }
    }

    pub(crate) fn wall_us(&self) -> i64 {
        // SAFETY: see above.
        unsafe { sys::leasehold_event_wall_us(self.handle) }
    }
}

/// The functions of leasehold/testing.h.
#[cfg(feature = "testing")]
mod testing {
    use super::*;

    impl Options {
        /// For a service that shares a server and its clocks with others. Without one, it gets its own.
        pub(crate) fn use_test_double(&mut self, shared: Option<&Service>) -> Result<(), Error> {
            self.host = &TEST_DOUBLE;
            let shared = shared.map_or(null_mut(), |service| service.handle.as_ptr());
            // SAFETY: the handles are valid. The caller keeps the server of the double for as long as these options exist.
            self.check(unsafe { sys::leasehold_testing_share(self.handle.as_ptr(), shared) })
        }
    }

    /// All functions need a service of the test double, or a group of one.
    impl Service {
        fn check(&self, code: c_int) -> Result<(), Error> {
            if code < 0 { Err(self.error(code)) } else { Ok(()) }
        }

        pub(crate) fn advance(&self, ns: u64) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_advance(self.handle.as_ptr(), ns) })
        }

        pub(crate) fn freeze(&self, ns: u64) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_freeze(self.handle.as_ptr(), ns) })
        }

        pub(crate) fn hang(&self, hangs: bool) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_hang(self.handle.as_ptr(), hangs) })
        }

        pub(crate) fn cut(&self, cut: bool) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_cut(self.handle.as_ptr(), cut) })
        }

        pub(crate) fn refuse(&self, status: u16) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_refuse(self.handle.as_ptr(), status.into()) })
        }

        pub(crate) fn put_pod(&self, name: &CStr, labels: &CStr, ready: bool) -> Result<(), Error> {
            // SAFETY: handle and strings are valid, and the library copies them.
            let code =
                unsafe { sys::leasehold_testing_put_pod(self.handle.as_ptr(), name.as_ptr(), labels.as_ptr(), ready) };
            self.check(code)
        }

        pub(crate) fn delete_pod(&self, name: &CStr) -> Result<(), Error> {
            // SAFETY: handle and string are valid.
            self.check(unsafe { sys::leasehold_testing_delete_pod(self.handle.as_ptr(), name.as_ptr()) })
        }

        pub(crate) fn make_leader(&self, group: &Group) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_make_leader(group.0.as_ptr()) })
        }

        pub(crate) fn let_lead(&self, group: &Group, identity: &CStr) -> Result<(), Error> {
            // SAFETY: handle and string are valid, and the library copies it.
            self.check(unsafe { sys::leasehold_testing_let_lead(group.0.as_ptr(), identity.as_ptr()) })
        }

        pub(crate) fn let_go(&self, group: &Group, released: bool) -> Result<(), Error> {
            // SAFETY: the handle is valid.
            self.check(unsafe { sys::leasehold_testing_let_go(group.0.as_ptr(), released) })
        }
    }
}
