//! A value that threads and tasks can wait for.
use std::collections::BTreeMap;
use std::pin::Pin;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::task::{Context, Poll, Waker};
use std::time::Instant;

/// A value behind a mutex. Each change wakes everyone who waits for one, in threads and in tasks of any runtime.
pub(crate) struct Watched<T> {
    inner: Mutex<Inner<T>>,
    changed: Condvar,
}

struct Inner<T> {
    value: T,
    wakers: BTreeMap<u64, Waker>,
    next_waker: u64,
}

impl<T> Watched<T> {
    pub(crate) fn new(value: T) -> Self {
        Watched { inner: Mutex::new(Inner { value, wakers: BTreeMap::new(), next_waker: 0 }), changed: Condvar::new() }
    }

    fn lock(&self) -> MutexGuard<'_, Inner<T>> {
        // No function that runs under this mutex can leave the value half changed.
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn read<R>(&self, look: impl FnOnce(&T) -> R) -> R {
        look(&self.lock().value)
    }

    pub(crate) fn change<R>(&self, change: impl FnOnce(&mut T) -> R) -> R {
        let mut inner = self.lock();
        let result = change(&mut inner.value);
        let wakers = std::mem::take(&mut inner.wakers);
        drop(inner); // a woken task may need the mutex at once
        self.changed.notify_all();
        wakers.into_values().for_each(Waker::wake);
        result
    }

    /// Blocks until `find` returns something. `find` may take it out of the value. Returns None if `deadline` passes first.
    pub(crate) fn wait<R>(&self, deadline: Option<Instant>, mut find: impl FnMut(&mut T) -> Option<R>) -> Option<R> {
        let mut inner = self.lock();
        loop {
            if let Some(found) = find(&mut inner.value) {
                return Some(found);
            }
            inner = match deadline.map(|end| end.saturating_duration_since(Instant::now())) {
                None => self.changed.wait(inner).unwrap_or_else(PoisonError::into_inner),
                Some(left) if left.is_zero() => return None,
                Some(left) => self.changed.wait_timeout(inner, left).unwrap_or_else(PoisonError::into_inner).0,
            };
        }
    }

    /// As `wait()`, without blocking the thread.
    pub(crate) fn until<R, F: FnMut(&mut T) -> Option<R> + Unpin>(&self, find: F) -> Until<'_, T, F> {
        Until { watched: self, find, waker: None }
    }

    /// One step of `until()`. `waker` is the place of the task among the wakers; forget() frees it.
    pub(crate) fn poll<R>(
        &self,
        cx: &mut Context<'_>,
        waker: &mut Option<u64>,
        find: impl FnOnce(&mut T) -> Option<R>,
    ) -> Poll<R> {
        let mut inner = self.lock();
        if let Some(found) = find(&mut inner.value) {
            return Poll::Ready(found);
        }
        let place = *waker.get_or_insert_with(|| {
            inner.next_waker += 1;
            inner.next_waker
        });
        let before = match inner.wakers.get(&place) {
            Some(waker) if waker.will_wake(cx.waker()) => None,
            _ => inner.wakers.insert(place, cx.waker().clone()),
        };
        drop(inner);
        drop(before); // see forget()
        Poll::Pending
    }

    /// Without this, each future that is dropped early would leave its waker behind until the next change, which may take days.
    pub(crate) fn forget(&self, waker: Option<u64>) {
        if let Some(place) = waker {
            let waker = self.lock().wakers.remove(&place);
            drop(waker); // it may free a task, and with it whatever that task owns: not under the mutex
        }
    }
}

pub(crate) struct Until<'a, T, F> {
    watched: &'a Watched<T>,
    find: F,
    waker: Option<u64>,
}

impl<T, R, F: FnMut(&mut T) -> Option<R> + Unpin> Future for Until<'_, T, F> {
    type Output = R;

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<R> {
        let this = self.get_mut();
        this.watched.poll(cx, &mut this.waker, &mut this.find)
    }
}

impl<T, F> Drop for Until<'_, T, F> {
    fn drop(&mut self) {
        self.watched.forget(self.waker);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;
    use std::time::Duration;

    #[test]
    fn a_dropped_future_leaves_no_waker_behind() {
        let watched = Watched::new(0);
        let mut cx = Context::from_waker(Waker::noop());
        for _ in 0..3 {
            let mut until = watched.until(|value| (*value > 0).then_some(()));
            assert!(Pin::new(&mut until).poll(&mut cx).is_pending());
            assert!(Pin::new(&mut until).poll(&mut cx).is_pending());
            assert_eq!(watched.lock().wakers.len(), 1);
        }
        assert_eq!(watched.lock().wakers.len(), 0);
    }

    #[test]
    fn a_thread_waits_for_a_change_or_for_its_deadline() {
        let watched = Arc::new(Watched::new(0));
        let soon = Instant::now() + Duration::from_millis(5);
        assert_eq!(watched.wait(Some(soon), |value| (*value > 0).then_some(*value)), None);
        let other = watched.clone();
        let thread = std::thread::spawn(move || other.wait(None, |value| (*value > 0).then_some(*value)));
        watched.change(|value| *value = 7);
        assert_eq!(thread.join().unwrap(), Some(7));
    }
}
