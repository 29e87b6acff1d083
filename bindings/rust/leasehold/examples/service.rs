//! A service that works while it leads: `service [GROUP]`.
//!
//! Start it several times: only one of them works. Settings come from `LEASEHOLD_...` variables and `KUBECONFIG`. On SIGTERM and Ctrl-C it ends its
//! work, releases the lock and exits, and another one continues within milliseconds.
use std::time::{Duration, SystemTime};

use leasehold::{Service, Settings, Term};

/// The work of one term. When the term ends, it is cancelled at an `.await` that has to wait.
async fn work(term: Term) {
    let mut pieces = tokio::time::interval(Duration::from_millis(50));
    loop {
        pieces.tick().await;
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        // Send the token with each write: a store that compares numbers rejects a write that arrives after a later term has begun.
        println!("work {} {}", now.as_nanos(), term.token());
        tokio::task::yield_now().await; // a missed tick does not wait, so the work could not be cancelled there
    }
}

async fn run(name: &str) -> Result<(), leasehold::Error> {
    let service = Service::open(&Settings::new())?;
    service.stop_on_signals()?;

    // A program that only wants a log installs a logger instead, such as `env_logger`.
    let mut events = service.events();
    let printed = tokio::spawn(async move {
        while let Some(event) = events.recv().await {
            println!("{}: {}", event.name, event.text);
        }
    });

    let group = service.campaign(name)?;
    println!("{} stands", group.identity());
    group.lead(work).await; // until the service closes, because the work never returns
    service.stop(); // for work that does return
    service.closed().await?; // the lock is released
    let _ = printed.await;
    Ok(())
}

#[tokio::main]
async fn main() {
    let name = std::env::args().nth(1).unwrap_or("example".into());
    if let Err(error) = run(&name).await {
        eprintln!("example: {error}");
        std::process::exit(1);
    }
}
