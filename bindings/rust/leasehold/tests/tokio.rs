//! `lead()` and the stream on `leasehold dev`, with tokio.
#![cfg(feature = "tokio")]
mod dev;

use std::future::pending;
use std::io::{Read, Write};
use std::os::{fd::OwnedFd, unix::net::UnixStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::Duration;

use dev::{Dev, PATIENCE, until};
use leasehold::{EventKind, Term};
use tokio::time::{sleep, timeout};
use tokio_stream::StreamExt;

const MORE_THAN_A_PIPE_TAKES: usize = 2 << 20;

/// Counts the futures of the work that exist.
struct Running(Arc<AtomicUsize>);

impl Running {
    fn new(count: &Arc<AtomicUsize>) -> Running {
        count.fetch_add(1, Ordering::SeqCst);
        Running(count.clone())
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::SeqCst);
    }
}

#[tokio::test]
async fn the_result_of_the_work_ends_the_election() {
    let dev = Dev::start("result");
    let service = dev.open("a");
    let result = service.campaign("reports").unwrap().lead(|term| async move { term.is_valid() }).await;
    assert_eq!(result, Some(true));
    service.stop();
    service.closed().await.unwrap();
    assert_eq!(dev.holder("reports"), None);
}

#[tokio::test]
async fn work_is_cancelled_while_the_server_hangs_and_starts_again() {
    let dev = Dev::start("cancel");
    let service = dev.open_short("a");
    let running = Arc::new(AtomicUsize::new(0));
    let (tokens, mut started) = tokio::sync::mpsc::unbounded_channel();
    let group = service.campaign("reports").unwrap();
    let leads = {
        let (running, group) = (running.clone(), group.clone());
        tokio::spawn(group.lead(move |term: Term| {
            let running = Running::new(&running);
            tokens.send(term.token()).unwrap();
            async move {
                let _running = running;
                pending::<()>().await
            }
        }))
    };
    let first = started.recv().await.unwrap();
    dev.hang();
    until_async(|| running.load(Ordering::SeqCst) == 0).await;
    assert!(!group.is_leading());
    dev.recover();
    assert!(started.recv().await.unwrap() > first);
    service.stop();
    assert_eq!(leads.await.unwrap(), None);
    assert_eq!(running.load(Ordering::SeqCst), 0);
}

#[tokio::test]
async fn a_dropped_future_leaves_the_election_and_another_service_takes_over() {
    let dev = Dev::start("dropped");
    let (a, b) = (dev.open("a"), dev.open("b"));
    let leader = a.campaign("reports").unwrap();
    let begun = AtomicBool::new(false);
    let work = |_term| {
        begun.store(true, Ordering::SeqCst);
        pending::<()>()
    };
    tokio::select! {
        _ = leader.lead(work) => unreachable!("the work never returns"),
        () = until_async(|| begun.load(Ordering::SeqCst)) => (),
    }
    let _next = b.campaign("reports").unwrap().next_term().await.unwrap();
    assert_eq!(dev.holder("reports").as_deref(), Some("b"));
}

#[tokio::test]
async fn graceful_work_saves_before_the_lock_is_released() {
    let dev = Dev::start("graceful");
    let service = dev.open("a");
    let group = service.campaign("reports").unwrap();
    let saved = AtomicBool::new(false);
    let stops = service.clone();
    let result = group
        .lead_gracefully(|term| {
            stops.stop();
            let (dev, saved) = (&dev, &saved);
            async move {
                term.stopping().await;
                assert!(!term.is_valid() && term.time_left() > Duration::ZERO);
                sleep(Duration::from_millis(100)).await;
                assert_eq!(dev.holder("reports").as_deref(), Some("a"));
                saved.store(true, Ordering::SeqCst);
            }
        })
        .await;
    assert_eq!(result, None);
    assert!(saved.load(Ordering::SeqCst));
}

#[tokio::test]
async fn graceful_work_is_cancelled_if_an_outage_meets_the_handover() {
    let dev = Dev::start("overdue");
    let (a, b) = (dev.open_short("a"), dev.open("b"));
    let group = a.campaign("reports").unwrap();
    let running = Arc::new(AtomicUsize::new(0));
    let leads = tokio::spawn({
        let running = running.clone();
        group.clone().lead_gracefully(move |_term| {
            let running = Running::new(&running);
            async move {
                let _running = running;
                pending::<()>().await // does not even look whether it must stop
            }
        })
    });
    until_async(|| running.load(Ordering::SeqCst) == 1).await;
    let standby = b.campaign("reports").unwrap();
    group.resign(PATIENCE).unwrap();
    dev.hang(); // or the handover would wait for the work
    until_async(|| running.load(Ordering::SeqCst) == 0).await;
    dev.recover();
    assert!(standby.next_term().await.is_some());
    leads.abort();
}

#[tokio::test]
async fn a_thread_of_cancelled_work_holds_the_lock() {
    let dev = Dev::start("thread");
    let (a, b) = (dev.open("a"), dev.open("b"));
    let group = a.campaign("reports").unwrap();
    let (working, may_end) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicBool::new(false)));
    let leads = tokio::spawn({
        let (working, may_end) = (working.clone(), may_end.clone());
        group.clone().lead(move |term| {
            let (working, may_end) = (working.clone(), may_end.clone());
            let batch = move || {
                working.store(true, Ordering::SeqCst);
                until("the end of the batch", || may_end.load(Ordering::SeqCst));
            };
            async move { tokio::task::spawn_blocking(term.hold(batch)).await.unwrap() }
        })
    });
    until_async(|| working.load(Ordering::SeqCst)).await;
    let standby = b.campaign("reports").unwrap();
    group.resign(PATIENCE).unwrap();
    sleep(Duration::from_secs(1)).await; // without the thread, the standby would lead within milliseconds
    assert!(!standby.is_leading());
    may_end.store(true, Ordering::SeqCst);
    assert!(standby.next_term().await.is_some());
    leads.abort();
}

/// Whether the command `cat` returns a byte.
fn echoes(mut cat: &UnixStream) -> bool {
    cat.write_all(b"x").and_then(|()| cat.read_exact(&mut [0])).is_ok()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_child_of_cancelled_work_ends_only_with_kill_on_drop() {
    for kills in [true, false] {
        let dev = Dev::start("child");
        let (a, b) = (dev.open("a"), dev.open("b"));
        let group = a.campaign("reports").unwrap();
        let (cat, its_end) = UnixStream::pair().unwrap();
        let mut its_end = Some(OwnedFd::from(its_end));
        let leads = tokio::spawn(group.clone().lead(move |_term| {
            let socket = its_end.take().expect("only one term");
            let mut command = tokio::process::Command::new("cat");
            command.stdin(socket.try_clone().unwrap()).stdout(socket).kill_on_drop(kills).status()
        }));
        assert!(echoes(&cat));

        let standby = b.campaign("reports").unwrap();
        group.resign(PATIENCE).unwrap();
        let _next = standby.next_term().await.unwrap();
        assert_eq!(echoes(&cat), !kills, "whether the child works beside the next leader");
        leads.abort();
    }
}

#[tokio::test]
async fn a_write_of_cancelled_work_holds_the_lock_only_with_hold() {
    for holds in [true, false] {
        let dev = Dev::start("write");
        let (a, b) = (dev.open("a"), dev.open("b"));
        let group = a.campaign("reports").unwrap();
        let fifo = dev.kubeconfig().with_file_name("fifo");
        assert!(std::process::Command::new("mkfifo").arg(&fifo).status().unwrap().success());
        let (path, running) = (fifo.clone(), Arc::new(AtomicUsize::new(0)));
        let counted = running.clone();
        let leads = tokio::spawn(group.clone().lead(move |term| {
            let (path, running) = (path.clone(), Running::new(&counted));
            let report = vec![0; MORE_THAN_A_PIPE_TAKES];
            async move {
                let _running = running;
                match holds {
                    true => tokio::task::spawn_blocking(term.hold(|| std::fs::write(path, report))).await.unwrap(),
                    false => Some(tokio::fs::write(path, report).await),
                }
            }
        }));
        let mut reader = tokio::fs::File::open(fifo).await.unwrap().into_std().await; // waits until the write has begun

        let standby = b.campaign("reports").unwrap();
        group.resign(PATIENCE).unwrap();
        until_async(|| running.load(Ordering::SeqCst) == 0).await;
        if holds {
            sleep(Duration::from_millis(500)).await; // time for a release that must not come
            assert_eq!(dev.holder("reports").as_deref(), Some("a"));
        } else {
            until_async(|| standby.is_leading()).await;
        }
        assert_eq!(reader.read_to_end(&mut Vec::new()).unwrap(), MORE_THAN_A_PIPE_TAKES);
        assert!(standby.next_term().await.is_some());
        leads.abort();
    }
}

async fn until_async(condition: impl Fn() -> bool) {
    let waits = async {
        while !condition() {
            sleep(Duration::from_millis(5)).await;
        }
    };
    timeout(PATIENCE, waits).await.expect("the condition to become true");
}

#[test]
fn the_end_of_the_runtime_releases_the_lock() {
    let dev = Dev::start("runtime");
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let group = dev.open("a").campaign("reports").unwrap();
    runtime.spawn(group.lead(|_term| pending::<()>()));
    until("the process to lead", || dev.holder("reports").is_some());
    drop(runtime);
    assert_eq!(dev.holder("reports"), None);
}

#[tokio::test]
async fn events_are_a_stream() {
    let dev = Dev::start("stream");
    let service = dev.open("a");
    let mut events = service.events().into_stream();
    let group = service.campaign("reports").unwrap();
    while !matches!(events.next().await.unwrap().kind, EventKind::StartedLeading { .. }) {}
    assert!(group.is_leading());
    service.stop();
    let last = timeout(PATIENCE, events.fold(None, |_, event| Some(event))).await.unwrap().unwrap();
    assert_eq!((last.kind, last.group), (EventKind::Closed, None));
}

#[tokio::test]
async fn the_error_of_the_last_save_is_returned() {
    let dev = Dev::start("save");
    let service = dev.open("a");
    let stops = service.clone();
    let result = service
        .campaign("reports")
        .unwrap()
        .lead_each_term(|term| {
            stops.stop();
            async move {
                term.stopping().await;
                Err("the disk is full")
            }
        })
        .await;
    assert_eq!(result, Err("the disk is full"));
    service.closed().await.unwrap();
    assert_eq!(dev.holder("reports"), None);
}

#[tokio::test]
async fn work_that_returns_runs_again_in_a_later_term() {
    let dev = Dev::start("again");
    let service = dev.open("a");
    let mut tokens = Vec::new();
    let result: Result<(), ()> = service
        .campaign("reports")
        .unwrap()
        .lead_each_term(|term| {
            tokens.push(term.token());
            if tokens.len() == 2 {
                service.stop();
            }
            async { Ok(()) }
        })
        .await;
    assert_eq!(result, Ok(()));
    assert!(tokens[0] < tokens[1], "{tokens:?}");
}
