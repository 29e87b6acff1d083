//! The connection to one API server, and the thread that runs it.
use std::collections::HashMap;
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::thread::{self, JoinHandle};

use leasehold_sys as sys;

use crate::event::Queue;
use crate::group::GroupState;
use crate::logging::Logging;
use crate::members::Changes;
use crate::settings::EXTENDED_EVENTS;
use crate::watched::Watched;
use crate::{Error, Event, Events, Group, Members, Settings, ffi};

/// The connection to one API server, with the groups that this process takes part in there. Clones refer to the same connection.
///
/// A thread of its own renews the leases, even while all threads of the runtime are busy.
///
/// When the last `Service`, [`Group`], [`Members`] and [`Term`](crate::Term) are dropped, the locks are released. The drop waits for that. It takes milliseconds,
/// or at most 20 s if the API server does not answer. To wait without blocking a thread, call [`stop()`](Service::stop) and
/// [`closed()`](Service::closed) first. If the process ends without these drops, as by `std::process::exit()` or a signal, the lock is not released, and
/// the next leader must wait until the lease expires.
#[derive(Clone)]
pub struct Service {
    keeper: Arc<Keeper>,
}

/// Every handle of the program has a reference to it. The thread has none, so that it can end.
pub(crate) struct Keeper {
    shared: Arc<Shared>,
    thread: Option<JoinHandle<()>>,
    process: u32,
    signals: Mutex<Option<ffi::StopSignals>>,
    #[cfg(feature = "testing")]
    pub(crate) test_server: Option<crate::testing::Server>,
}

/// What the thread shares with the handles.
pub(crate) struct Shared {
    service: ffi::Service,
    /// Groups that have not closed yet, by their keys. This mutex also lets only one call fail at a time, so that each finds its own sentence.
    groups: Mutex<HashMap<usize, Arc<GroupState>>>,
    /// By the keys of the rosters. A key may belong to a later roster, once all `Members` of the earlier one were dropped.
    rosters: Mutex<HashMap<usize, Weak<Watched<Changes>>>>,
    queues: Mutex<Vec<Weak<Watched<Queue>>>>,
    logging: Option<Arc<Logging>>,
    /// The settings of the service have `extended-events=yes`.
    publishes_renewals: bool,
    /// Set when the thread reads no more events.
    end: Watched<Option<Result<(), Error>>>,
    /// Only with a test server.
    #[cfg(feature = "testing")]
    turns: Option<crate::testing::Turns>,
}

/// A panic under one of these mutexes leaves the maps as they were before or after the change.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Shared {
    fn run(&self) {
        ffi::block_signals();
        // The C library still knows the group of the present event, so the last reference to it is dropped at the next one.
        let mut closed = None;
        let result = self.read_events(|event| {
            let key = event.group();
            let state = key.and_then(|key| lock(&self.groups).get(&key).cloned());
            let is_renewal = event.kind() == sys::LEASEHOLD_EVENT_EXTENDED;
            // Subscribers first: by the time that a program reacts to the end of a term, its log has the reason.
            if !is_renewal || state.as_ref().is_some_and(|state| state.publishes_renewals) {
                self.publish(Event::new(&event, state.as_ref().map(|state| state.handle.name())), state.as_deref());
            }
            let changes = event.roster().and_then(|key| lock(&self.rosters).get(&key).and_then(Weak::upgrade));
            if let Some(changes) = changes {
                changes.change(|changes| changes.count += 1);
            }
            if let Some(state) = state {
                state.on_event(&event);
                closed = match event.kind() {
                    sys::LEASEHOLD_EVENT_CLOSED => key.and_then(|key| lock(&self.groups).remove(&key)),
                    _ => None,
                };
            }
        });
        drop(closed);
        self.end.change(|end| *end = Some(result)); // first, so that open_group() adds no group that nobody ends
        let left = std::mem::take(&mut *lock(&self.groups));
        left.values().for_each(|state| state.end());
        let rosters = std::mem::take(&mut *lock(&self.rosters));
        for changes in rosters.values().filter_map(Weak::upgrade) {
            changes.change(|changes| changes.ended = true);
        }
        for queue in std::mem::take(&mut *lock(&self.queues)).iter().filter_map(Weak::upgrade) {
            queue.change(Queue::end);
        }
        #[cfg(feature = "testing")]
        if let Some(turns) = &self.turns {
            turns.end();
        }
    }

    fn read_events(&self, on_event: impl FnMut(ffi::Event<'_>)) -> Result<(), Error> {
        #[cfg(feature = "testing")]
        if let Some(turns) = &self.turns {
            turns.run(&self.service, on_event);
            return Ok(());
        }
        self.service.run(on_event)
    }

    #[cfg(feature = "testing")]
    pub(crate) fn idle_after(&self) -> Option<u64> {
        self.turns.as_ref()?.idle_after(&self.service)
    }

    /// Lets tasks that wait for a time on the clock of the events look again.
    #[cfg(feature = "testing")]
    pub(crate) fn look_at_clock(&self) {
        let groups: Vec<_> = lock(&self.groups).values().cloned().collect();
        groups.iter().for_each(|group| group.standing.change(|_| ()));
    }

    fn publish(&self, event: Event, group: Option<&GroupState>) {
        if let Some(logging) = &self.logging {
            logging.event(&event, &group.map(|group| group.handle.identity()).unwrap_or_default());
        }
        let queues: Vec<_> = {
            let mut queues = lock(&self.queues);
            queues.retain(|queue| queue.strong_count() > 0);
            queues.iter().filter_map(Weak::upgrade).collect()
        };
        queues.iter().for_each(|queue| queue.change(|queue| queue.push(event.clone())));
    }

    fn open_group(&self, name: &str, role: i32, settings: &Settings) -> Result<Arc<GroupState>, Error> {
        let name = ffi::c_string("the name of the group", name)?;
        let (overrides, publishes_renewals) = settings.for_election(self.publishes_renewals)?;
        // Held until the group is in the map: its first event may come at once.
        let mut groups = lock(&self.groups);
        if let Some(Err(error)) = self.end.read(|end| end.clone()) {
            return Err(error);
        }
        let state =
            Arc::new(GroupState::new(self.service.open_group(&name, role, Some(&overrides))?, publishes_renewals));
        groups.insert(state.handle.key(), state.clone());
        Ok(state)
    }

    fn open_roster(&self, settings: &Settings) -> Result<(ffi::Roster, Arc<Watched<Changes>>), Error> {
        let overrides = settings.for_roster()?;
        let _one_at_a_time = lock(&self.groups);
        let mut rosters = lock(&self.rosters);
        if let Some(Err(error)) = self.end.read(|end| end.clone()) {
            return Err(error);
        }
        let roster = self.service.open_roster(&overrides)?;
        rosters.retain(|_, changes| changes.strong_count() > 0);
        // The library returns the same roster for the same settings.
        let known = rosters.get(&roster.key()).and_then(Weak::upgrade);
        let changes = known.unwrap_or_else(|| Arc::new(Watched::new(Changes::default())));
        rosters.insert(roster.key(), Arc::downgrade(&changes));
        Ok((roster, changes))
    }
}

impl Keeper {
    /// Follows each call that gives the thread something to do. With a test server, it waits until that is done.
    pub(crate) fn settle(&self) {
        #[cfg(feature = "testing")]
        if let Some(server) = &self.test_server {
            server.settle();
        }
    }

    pub(crate) fn warn(&self, line: &str) {
        self.shared.service.warn(line);
    }

    /// The time on the clock of the events.
    pub(crate) fn now_ns(&self) -> u64 {
        self.shared.service.now_ns()
    }

    pub(crate) fn kill_if_late(&self, group: &GroupState) -> Result<(), Error> {
        let _one_at_a_time = lock(&self.shared.groups);
        self.shared.service.guard(&group.handle)
    }
}

impl Drop for Keeper {
    fn drop(&mut self) {
        let Some(thread) = self.thread.take() else { return };
        // A forked child has no such thread, and the lock belongs to its parent.
        if std::process::id() != self.process {
            return;
        }
        let _ = self.shared.service.stop();
        // An executor may free a task, with the handles in it, on the thread that wakes it. This thread then ends by itself.
        if thread.thread().id() != thread::current().id() {
            #[cfg(feature = "testing")]
            if let Some(server) = &self.test_server {
                server.advance_until(|| thread.is_finished());
            }
            let _ = thread.join();
            if let Some(logging) = &self.shared.logging {
                logging.flush();
            }
        }
    }
}

impl Service {
    /// Finds the API server by the kubeconfig, or else by the service account of the Pod. Sends nothing yet.
    pub fn open(settings: &Settings) -> Result<Service, Error> {
        let (options, logging) = settings.for_service()?;
        let shared = Arc::new(Shared {
            publishes_renewals: options.get(EXTENDED_EVENTS) == "yes",
            service: ffi::Service::open(options)?,
            groups: Mutex::default(),
            rosters: Mutex::default(),
            queues: Mutex::default(),
            logging,
            end: Watched::new(None),
            #[cfg(feature = "testing")]
            turns: settings.test_server.is_some().then(Default::default),
        });
        #[cfg(feature = "testing")]
        if let Some(server) = &settings.test_server {
            server.add(&shared);
        }
        let runs = shared.clone();
        let thread = thread::Builder::new()
            .name("leasehold".into())
            .spawn(move || runs.run())
            .map_err(|error| Error::System(format!("cannot start a thread: {error}")))?;
        Ok(Service {
            keeper: Arc::new(Keeper {
                shared,
                thread: Some(thread),
                process: std::process::id(),
                signals: Mutex::default(),
                #[cfg(feature = "testing")]
                test_server: settings.test_server.clone(),
            }),
        })
    }

    /// Takes part in the election of a group. All processes that name the same group campaign for one lock.
    pub fn campaign(&self, group: &str) -> Result<Group, Error> {
        self.campaign_with(group, &Settings::new())
    }

    /// As [`campaign()`](Service::campaign), with settings that this group has instead of those of the service.
    pub fn campaign_with(&self, group: &str, settings: &Settings) -> Result<Group, Error> {
        self.open_group(group, sys::LEASEHOLD_CANDIDATE, settings)
    }

    /// Watches the election of a group without taking part. [`Group::leader()`] names the leader.
    pub fn observe(&self, group: &str) -> Result<Group, Error> {
        self.open_group(group, sys::LEASEHOLD_OBSERVER, &Settings::new())
    }

    fn open_group(&self, name: &str, role: i32, settings: &Settings) -> Result<Group, Error> {
        let state = self.keeper.shared.open_group(name, role, settings)?;
        self.keeper.settle();
        Ok(Group::new(state, self.keeper.clone()))
    }

    /// Follows the Pods that belong to the program. `settings` says which: the usual ones are `selector`, as in `app=reports`, and `member-pods`, which
    /// may be `ready`. The process needs permission to list and watch Pods.
    ///
    /// ```no_run
    /// # async fn example(service: leasehold::Service) -> Result<(), leasehold::Error> {
    /// let pods = leasehold::Settings::new().set("selector", "app=reports").set("member-pods", "ready");
    /// let mut members = service.members(&pods)?;
    /// while let Some(members) = members.changed().await {
    ///     println!("{} Pods share the work", members.len());
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub fn members(&self, settings: &Settings) -> Result<Members, Error> {
        let (roster, changes) = self.keeper.shared.open_roster(settings)?;
        self.keeper.settle();
        Ok(Members::new(roster, changes, self.keeper.clone()))
    }

    /// The events of all groups from now on, for logs and metrics. Call it before [`campaign()`](Service::campaign) to miss none. Each call returns
    /// events of its own.
    pub fn events(&self) -> Events {
        let queue = Arc::new(Watched::new(Queue::default()));
        let shared = &self.keeper.shared;
        lock(&shared.queues).push(Arc::downgrade(&queue));
        // The thread sets the end first, and then ends the queues that it finds.
        if shared.end.read(Option::is_some) {
            queue.change(Queue::end);
        }
        Events::new(queue)
    }

    /// The metrics of all groups as text for Prometheus: the same as `leasehold run --http` serves. Serve it at `/metrics`, with the type
    /// `text/plain; version=0.0.4; charset=utf-8`.
    pub fn metrics(&self) -> String {
        self.keeper.shared.service.metrics()
    }

    /// Leaves all elections: the work stops, and each lock is released when the last [`Term`](crate::Term) of its group was dropped. Returns at once.
    /// You may call it again.
    pub fn stop(&self) {
        #[cfg(feature = "testing")]
        if let Some(server) = self.keeper.test_server.clone() {
            let shared = Arc::downgrade(&self.keeper.shared);
            let closed = move || shared.upgrade().is_none_or(|shared| shared.end.read(Option::is_some));
            thread::spawn(move || server.advance_until(closed));
        }
        let _ = self.keeper.shared.service.stop(); // in a forked child there is nothing to stop
        self.keeper.settle();
    }

    /// Calls [`stop()`](Service::stop) when this process gets SIGTERM, as from Kubernetes, or SIGINT, as from Ctrl-C. Without it, these signals end
    /// the process at once, and the next leader must wait until the lease expires.
    ///
    /// A second signal ends the process at once, and so does each one after the service was dropped. Signals within 0.1 s count as one, since
    /// timeout(1) sends it twice. A program that handles these signals itself should call `stop()` there instead.
    pub fn stop_on_signals(&self) -> Result<(), Error> {
        let mut signals = lock(&self.keeper.signals);
        if signals.is_none() {
            let registered = ffi::StopSignals::new(&self.keeper.shared, |shared| &shared.service);
            *signals = Some(registered.map_err(|error| Error::System(format!("cannot handle signals: {error}")))?);
        }
        Ok(())
    }

    /// Returns when the service has closed: after [`stop()`](Service::stop), when the locks are released. An error means that the service could not
    /// run, and has released nothing. The end of [`Group::lead()`] does not stop the service.
    pub async fn closed(&self) -> Result<(), Error> {
        self.keeper.shared.end.until(|end| end.clone()).await
    }

    /// As [`closed()`](Service::closed) for code without a runtime: blocks this thread.
    pub fn closed_blocking(&self) -> Result<(), Error> {
        self.keeper.shared.end.wait(None, |end| end.clone()).unwrap_or(Ok(()))
    }
}

impl fmt::Debug for Service {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let groups: Vec<_> = lock(&self.keeper.shared.groups).values().map(|state| state.handle.name()).collect();
        f.debug_struct("Service").field("groups", &groups).finish()
    }
}
