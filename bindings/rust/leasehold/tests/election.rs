//! Elections on `leasehold dev`, without a runtime.
mod dev;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

use dev::{Dev, PATIENCE, until};
use leasehold::{Error, EventKind, Reason, Service, Settings};

#[test]
fn handles_may_be_shared_by_threads() {
    fn shared<T: Send + Sync + 'static>() {}
    shared::<(Service, leasehold::Group, leasehold::Term, leasehold::Events, leasehold::Event, Settings, Error)>();
}

#[test]
fn a_term_says_who_leads_until_it_is_dropped() {
    let dev = Dev::start("acquire");
    let service = dev.open("a");
    let group = service.campaign("reports").unwrap();
    let first = group.next_term_blocking().unwrap();
    assert!(first.is_valid() && group.is_leading());
    assert!(first.time_left() > Duration::ZERO && first.time_left() <= Duration::from_secs(10));
    assert_eq!((first.number(), group.token()), (1, Some(first.token())));
    assert_eq!((group.name(), group.identity()), ("reports", "a"));
    assert_eq!(dev.holder("reports").as_deref(), Some("a"));
    assert!(!first.stopping_within(Duration::ZERO));
    let metrics = service.metrics();
    assert!(metrics.contains("\nleasehold_terms_total{name=\"reports\"} 1\n"), "{metrics}");
    let token = first.token();
    drop(first); // the work has ended by itself: the process campaigns again
    let second = group.next_term_blocking().unwrap();
    assert_eq!(second.number(), 2);
    assert!(second.token() > token);
}

#[test]
fn the_lock_is_released_only_when_the_last_clone_was_dropped() {
    let dev = Dev::start("handover");
    let (a, b) = (dev.open("a"), dev.open("b"));
    let leader = a.campaign("reports").unwrap();
    let term = leader.next_term_blocking().unwrap();
    let standby = b.campaign("reports").unwrap();
    until("the standby to know the leader", || standby.leader().as_deref() == Some("a"));

    let works = term.clone();
    leader.resign(PATIENCE).unwrap();
    assert!(term.stopping_within(PATIENCE));
    assert!(!term.is_valid());
    drop(term);
    std::thread::sleep(Duration::from_millis(300)); // more than a planned handover takes
    assert_eq!(dev.holder("reports").as_deref(), Some("a"));
    let token = works.token();
    drop(works);
    let next = standby.next_term_blocking().unwrap();
    assert!(next.token() > token);
    assert_eq!(dev.holder("reports").as_deref(), Some("b"));
}

#[test]
fn dropping_everything_releases_the_lock() {
    let dev = Dev::start("drop");
    let service = dev.open("a");
    let term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
    drop(service);
    assert!(term.is_valid(), "a term keeps its service");
    drop(term);
    assert_eq!(dev.holder("reports"), None);
}

#[test]
fn dropping_everything_ends_without_a_server() {
    let mut dev = Dev::start("dead");
    let service = dev.open_short("a");
    let events = service.events();
    let term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
    dev.kill();
    drop((term, service)); // waits for the release, and gives up
    assert_eq!(events.last().unwrap().kind, EventKind::Closed);
}

#[test]
fn a_lost_lock_leaves_no_time() {
    let dev = Dev::start("lost");
    let service = dev.open("a");
    let events = service.events();
    let term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
    dev.delete_lock("reports");
    assert!(term.stopping_within(PATIENCE));
    assert_eq!((term.is_valid(), term.time_left()), (false, Duration::ZERO));
    let stops = |kind| matches!(kind, EventKind::StopWork { reason: Reason::Lost, at_once: true, .. });
    assert!(events.into_iter().any(|event| stops(event.kind)));
}

#[test]
fn members_are_the_pods_with_the_label() {
    let dev = Dev::start("members");
    let service = dev.open("a");
    let pods = Settings::new().set("selector", "app=reports");
    let names = |members: Option<Vec<leasehold::Member>>| -> Vec<String> {
        members.unwrap().into_iter().map(|member| member.name).collect()
    };
    dev.add_pod("reports-1");
    let mut members = service.members(&pods).unwrap();
    assert_eq!(names(members.changed_blocking()), ["reports-1"]);
    dev.add_pod("reports-0");
    assert_eq!(names(members.changed_blocking()), ["reports-0", "reports-1"]);
    let mut same = service.members(&pods).unwrap();
    assert_eq!(names(same.changed_blocking()), ["reports-0", "reports-1"]);
    let none = service.members(&Settings::new().set("selector", "app=others")).unwrap();
    until("an empty list", || none.list().is_some_and(|members| members.is_empty()));
    let first = &members.list().unwrap()[0];
    assert_eq!((first.phase, first.address, first.ready), (leasehold::Phase::Pending, None, false));
    service.stop();
    assert_eq!(members.changed_blocking(), None);
    assert!(matches!(service.members(&pods), Err(Error::State(_))));
}

/// The lease belongs to the parent, and the child has no thread that could end.
#[test]
fn a_forked_child_drops_its_handles_and_the_parent_leads_on() {
    let dev = Dev::start("fork");
    let service = dev.open("a");
    let term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
    // SAFETY: the child only drops handles, and ends without running anything of its parent.
    let child = unsafe { libc::fork() };
    if child == 0 {
        let led = term.is_valid();
        drop((term, service));
        // SAFETY: always allowed.
        unsafe { libc::_exit(led.into()) };
    }
    let mut status = -1;
    // SAFETY: the pointer is valid, and the child is ours.
    until("the child to end", || unsafe { libc::waitpid(child, &mut status, libc::WNOHANG) } == child);
    assert_eq!(status, 0, "the child ended badly, or believed that it leads");
    assert!(term.is_valid());
}

#[test]
fn the_kernel_can_guard_a_term() {
    let dev = Dev::start("guard");
    let service = dev.open("a");
    let group = service.campaign("reports").unwrap();
    group.kill_if_late().unwrap();
    assert!(group.next_term_blocking().unwrap().is_valid());
    assert!(matches!(service.observe("others").unwrap().kill_if_late(), Err(Error::State(_))));
}

#[test]
fn a_panic_of_the_work_releases_the_lock() {
    let dev = Dev::start("panic");
    let service = dev.open("a");
    let panicked = catch_unwind(AssertUnwindSafe(|| {
        let _term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
        std::panic::resume_unwind(Box::new("the work has failed"));
    }));
    assert!(panicked.is_err());
    until("the release", || dev.holder("reports").is_none());
}

#[test]
fn a_term_that_nobody_took_delays_nothing() {
    let dev = Dev::start("steps");
    let service = dev.open("a");
    let group = service.campaign("reports").unwrap();
    until("the process to lead", || group.is_leading());
    service.stop();
    service.closed_blocking().unwrap();
    assert!(!group.is_leading() && group.next_term_blocking().is_none());
    assert_eq!(dev.holder("reports"), None);
}

#[test]
fn work_must_stop_while_the_server_hangs_and_continues_in_a_later_term() {
    let dev = Dev::start("outage");
    let service = dev.open_short("a");
    let events = service.events();
    let group = service.campaign("reports").unwrap();
    let term = group.next_term_blocking().unwrap();
    dev.hang();
    assert!(term.stopping_within(PATIENCE));
    assert!(!term.is_valid());
    assert!(term.time_left() < Duration::from_secs(2), "{:?}", term.time_left());
    let token = term.token();
    drop(term);
    dev.recover();
    assert!(group.next_term_blocking().unwrap().token() > token);
    let reason = events.filter_map(|event| match event.kind {
        EventKind::StopWork { term: 1, reason, .. } => Some(reason),
        _ => None,
    });
    assert_eq!(reason.take(1).collect::<Vec<_>>(), [Reason::RenewDeadline]);
}

#[test]
fn events_tell_the_story_and_end() {
    let dev = Dev::start("events");
    let service = dev.open("a");
    let events = service.events();
    drop(service.campaign("reports").unwrap().next_term_blocking().unwrap());
    drop(service);
    let told: Vec<_> = events.map(|event| (event.name, event.group.unwrap_or_default())).collect();
    let of_the_group =
        ["started_leading", "stopped_leading", "closed"].map(|name| (name.to_owned(), "reports".to_owned()));
    let mut rest = told.iter();
    assert!(of_the_group.iter().all(|wanted| rest.any(|event| event == wanted)), "{told:?}");
    assert_eq!(told.last().unwrap(), &("closed".to_owned(), String::new()));
}

#[test]
fn an_observer_knows_the_leader_and_never_leads() {
    let dev = Dev::start("observe");
    let (a, b) = (dev.open("a"), dev.open("b"));
    let observer = b.observe("reports").unwrap();
    let _term = a.campaign("reports").unwrap().next_term_blocking().unwrap();
    until("the observer to know the leader", || observer.leader().as_deref() == Some("a"));
    assert_eq!((observer.identity(), observer.is_leading(), observer.token()), ("", false, None));
    assert!(matches!(observer.resign(Duration::ZERO), Err(Error::State(_))));
    observer.close();
    assert!(observer.next_term_blocking().is_none());
}

#[test]
fn log_lines_arrive_and_a_panic_in_the_log_function_does_no_harm() {
    let dev = Dev::start("log");
    let (sender, lines) = std::sync::mpsc::channel();
    let settings = dev.settings("a").on_log(move |level, line| {
        sender.send((level, line.to_owned())).unwrap();
        std::panic::resume_unwind(Box::new("the log function has failed"));
    });
    let service = Service::open(&settings).unwrap();
    let term = service.campaign("reports").unwrap().next_term_blocking().unwrap();
    assert!(!lines.recv_timeout(PATIENCE).unwrap().1.is_empty());
    assert!(term.is_valid());
}

#[test]
fn errors_have_the_sentence_of_the_library() {
    let dev = Dev::start("errors");
    let refused = |settings: Settings| Service::open(&settings).unwrap_err();
    let unknown = refused(dev.settings("a").set("no-such-setting", "1"));
    assert!(matches!(&unknown, Error::Option(sentence) if sentence.contains("no-such-setting")), "{unknown:?}");
    let unconfirmed = refused(dev.settings("a").set("confirm-stop", "no"));
    assert!(matches!(&unconfirmed, Error::Option(sentence) if sentence.contains("confirm-stop")), "{unconfirmed:?}");
    let nul = refused(dev.settings("a").namespace("a\0b"));
    assert!(matches!(&nul, Error::Argument(sentence) if sentence.contains("namespace")), "{nul:?}");
    let missing = refused(dev.settings("a").kubeconfig("/no/such/file"));
    assert!(matches!(&missing, Error::Config(sentence) if sentence.contains("/no/such/file")), "{missing:?}");

    let service = dev.open("a");
    let contradiction = Settings::new().lease_duration(Duration::from_secs(15)).renew_deadline(Duration::from_secs(20));
    let contradicts = service.campaign_with("reports", &contradiction).unwrap_err();
    assert!(matches!(&contradicts, Error::Settings(sentence) if sentence.contains("20s")), "{contradicts:?}");
    assert!(matches!(service.campaign("Not A Name"), Err(Error::Argument(_))));
    let _group = service.campaign("reports").unwrap();
    assert!(matches!(service.campaign("reports"), Err(Error::State(_))));
}
