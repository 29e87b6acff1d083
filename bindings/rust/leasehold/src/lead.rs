//! Runs a future while this process leads.
use std::future::poll_fn;
use std::pin::pin;
use std::task::Poll;

use crate::group::Waiting;
use crate::{Group, Term};

const RETURNED: &str = "the work has returned, so this process leaves the election; the service runs until stop()";
const PANICKED: &str = "a panic has ended the work, so this process leaves the election";

/// Leaves the election however `lead()` ends: its future may be dropped, or the work may panic.
struct Leaves<'a> {
    group: &'a Group,
    /// Until then, `lead()` takes each term, even after a panic in another thread.
    _waiting: Waiting<'a>,
}

impl<'a> Leaves<'a> {
    fn new(group: &'a Group) -> Self {
        Leaves { group, _waiting: group.ask_for_terms() }
    }
}

impl Drop for Leaves<'_> {
    fn drop(&mut self) {
        self.group.close();
        if std::thread::panicking() {
            self.group.warn(PANICKED);
        }
    }
}

impl Group {
    /// Runs `work` when this process leads, and cancels it as soon as it must stop. **When `work` returns, this process leaves the election**: to
    /// stay in it, let `work` run until it is cancelled, or use `lead_each_term()` of the feature `tokio`.
    ///
    /// - If the term ends, the future of `work` is dropped, which cancels it at its next `.await` that has to wait. This process then campaigns
    ///   again, and `work` is called again in the next term.
    /// - The `.await` of a missed tick or a queued message does not wait. In such a loop, await your runtime's `yield_now()` after each step.
    /// - If `work` returns, `lead()` returns its result, even if the term has ended. So a loop `while term.is_valid()` needs `lead_each_term()`.
    /// - If the group or the service is closed, `lead()` returns `None`.
    ///
    /// After that, or if this future is dropped, this process leaves the election and releases the lock.
    ///
    /// Only the future itself is cancelled. If it starts other tasks or threads, give each a clone of the [`Term`]: the lock is released when the
    /// last one was dropped, so end them at [`Term::stopping()`]. Work that blocks the thread for seconds belongs into
    /// `tokio::task::spawn_blocking()`, with [`Term::hold()`].
    ///
    /// A child process of `tokio::process` and a write of `tokio::fs` continue after the lock is released. Set `kill_on_drop(true)` on the
    /// command, and write with `std::fs` in [`Term::hold()`]. `kill_on_drop` kills only the child itself, and not its children, so a
    /// shell script must `exec` its program.
    ///
    /// ```no_run
    /// # async fn report(token: u64) {}
    /// # async fn example() -> Result<(), leasehold::Error> {
    /// let service = leasehold::Service::open(&leasehold::Settings::new())?;
    /// let group = service.campaign("reports")?;
    /// group
    ///     .lead(|term| async move {
    ///         loop {
    ///             report(term.token()).await;
    ///             tokio::task::yield_now().await;
    ///         }
    ///     })
    ///     .await
    /// # ; Ok(())
    /// # }
    /// ```
    pub async fn lead<W, F>(self, mut work: W) -> Option<F::Output>
    where
        W: FnMut(Term) -> F,
        F: Future,
    {
        let _leaves = Leaves::new(&self);
        while let Some(term) = self.next_term().await {
            if !term.is_valid() {
                continue; // this process was frozen: not even the closure may begin
            }
            let next = || if term.is_valid() { Next::Run } else { Next::Cancel };
            let done = run(work(term.clone()), term.stopping(), next).await;
            if done.is_some() {
                self.warn(RETURNED);
                return done;
            }
        }
        None
    }

    /// As [`lead()`](Group::lead), but lets `work` end by itself: it waits for [`Term::stopping()`], saves what it has to save, and returns. It is
    /// cancelled when [`Term::time_left()`] reaches zero. In a handover, each renewal extends that time, so work that never returns keeps the lock.
    /// Use [`Settings::stop_timeout()`](crate::Settings::stop_timeout) to reserve the time that it needs in an outage.
    ///
    /// What `work` returns after it was asked to stop is dropped, and this process campaigns again. If saving can fail, use
    /// [`lead_each_term()`](Group::lead_each_term), which returns the error.
    ///
    /// ```no_run
    /// # async fn next_report() {}
    /// # async fn save() {}
    /// # async fn example(group: leasehold::Group) {
    /// group
    ///     .lead_gracefully(|term| async move {
    ///         loop {
    ///             tokio::select! {
    ///                 biased; // otherwise another report could begin after the request to stop
    ///                 () = term.stopping() => return save().await,
    ///                 () = next_report() => (),
    ///             }
    ///         }
    ///     })
    ///     .await;
    /// # }
    /// ```
    #[cfg(feature = "tokio")]
    pub async fn lead_gracefully<W, F>(self, mut work: W) -> Option<F::Output>
    where
        W: FnMut(Term) -> F,
        F: Future,
    {
        let _leaves = Leaves::new(&self);
        while let Some(term) = self.next_term().await {
            let done = run_gracefully(&term, &mut work).await;
            if done.is_some() && term.stop().is_none() {
                self.warn(RETURNED);
                return done;
            }
        }
        None
    }

    /// Runs `work` in each term, and lets it end by itself as [`lead_gracefully()`](Group::lead_gracefully) does. This process stays in the election
    /// until `work` fails.
    ///
    /// - If `work` returns `Ok(())`, the lock is released, and this process campaigns again after the retry period.
    /// - If `work` returns an error, also after it was asked to stop, this process leaves the election, and the error is returned.
    /// - If [`Term::time_left()`] reaches zero after `work` was asked to stop, it is cancelled. A warning is logged, and no error is returned. A
    ///   handover waits for `work` as long as the lease can be renewed.
    /// - If the group or the service is closed, `lead_each_term()` returns `Ok(())`.
    ///
    /// ```no_run
    /// # async fn next_report() -> std::io::Result<()> { Ok(()) }
    /// # async fn save() -> std::io::Result<()> { Ok(()) }
    /// # async fn example(group: leasehold::Group) -> std::io::Result<()> {
    /// group
    ///     .lead_each_term(|term| async move {
    ///         loop {
    ///             tokio::select! {
    ///                 biased; // otherwise another report could begin after the request to stop
    ///                 () = term.stopping() => return save().await,
    ///                 done = next_report() => done?,
    ///             }
    ///         }
    ///     })
    ///     .await
    /// # }
    /// ```
    #[cfg(feature = "tokio")]
    pub async fn lead_each_term<W, F, E>(self, mut work: W) -> Result<(), E>
    where
        W: FnMut(Term) -> F,
        F: Future<Output = Result<(), E>>,
    {
        let _leaves = Leaves::new(&self);
        while let Some(term) = self.next_term().await {
            if let Some(done) = run_gracefully(&term, &mut work).await {
                done.inspect_err(|_| self.warn("the work has failed, so this process leaves the election"))?;
            }
        }
        Ok(())
    }
}

/// Runs the work of one term until it returns, or until its time to stop is over.
#[cfg(feature = "tokio")]
async fn run_gracefully<F: Future>(term: &Term, work: &mut impl FnMut(Term) -> F) -> Option<F::Output> {
    if !term.is_valid() {
        return None; // this process was frozen: not even the closure may begin
    }
    let next = || match term.stop() {
        Some(_) if term.time_left().is_zero() => Next::Cancel,
        None if !term.is_valid() => Next::Wait, // how much time is left to stop will be known in a moment
        _ => Next::Run,
    };
    let done = run(work(term.clone()), term.overdue(), next).await;
    if done.is_none() {
        term.group().warn(&format!(
            "the work of term {} was cancelled, because it has not returned within Term::time_left(): return at Term::stopping(), \
             or raise stop-timeout",
            term.number()
        ));
    }
    done
}

enum Next {
    Run,
    #[cfg(feature = "tokio")]
    Wait,
    Cancel,
}

/// Runs `work` until `end`. `next` decides before each step: after a freeze of the process, the runtime may poll the work before the service has
/// noticed that the term is over.
async fn run<F: Future>(work: F, end: impl Future, next: impl Fn() -> Next) -> Option<F::Output> {
    let (mut work, mut end) = (pin!(work), pin!(end));
    poll_fn(|cx| {
        if end.as_mut().poll(cx).is_ready() {
            return Poll::Ready(None);
        }
        match next() {
            Next::Run => work.as_mut().poll(cx).map(Some),
            #[cfg(feature = "tokio")]
            Next::Wait => Poll::Pending,
            Next::Cancel => Poll::Ready(None),
        }
    })
    .await
}
