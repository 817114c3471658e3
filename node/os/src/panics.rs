//! The node's policy for panics.
//!
//! A panic ends the process, so that the supervisor restarts it from the state on disk. The only
//! exception is code that runs under [`OnPanic::Unwind`], whose caller can recover.

use std::cell::Cell;
use std::future::poll_fn;
use std::io::{self, Write as _};

use crate::VERSION;

thread_local! {
    static CURRENT: Cell<OnPanic> = const { Cell::new(OnPanic::Abort) };
}

/// The effect of a panic, once [`install_hook`] has been called.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum OnPanic {
    /// The process ends at once. Every thread and task starts with this policy.
    Abort,
    /// The stack unwinds to a caller that catches the panic.
    Unwind,
}

impl OnPanic {
    /// Returns the policy of the calling code.
    pub fn current() -> Self {
        CURRENT.get()
    }

    /// Runs `work` under this policy.
    pub fn run<T>(self, work: impl FnOnce() -> T) -> T {
        let _outer = RestoreOnDrop(CURRENT.replace(self));
        work()
    }

    /// Runs a future under this policy. Other tasks on the same thread keep theirs.
    pub fn scope<F: Future>(self, work: F) -> impl Future<Output = F::Output> {
        let mut work = Box::pin(work);
        poll_fn(move |context| self.run(|| work.as_mut().poll(context)))
    }
}

struct RestoreOnDrop(OnPanic);

impl Drop for RestoreOnDrop {
    fn drop(&mut self) {
        CURRENT.set(self.0);
    }
}

/// Applies the policy to the whole process.
pub fn install_hook() {
    std::panic::set_hook(Box::new(|panic| match OnPanic::current() {
        OnPanic::Unwind => {
            tracing::error!(version = VERSION, %panic, "recovering from a panic; please report it");
        }
        OnPanic::Abort => {
            // The process must end even if stderr is closed.
            drop(writeln!(
                io::stderr(),
                "delad {VERSION} crashed because of a bug: {panic}\n\
                 hint: please report this message; published data is safe on disk"
            ));
            std::process::abort();
        }
    }));
}

#[cfg(test)]
mod tests {
    use std::pin::pin;
    use std::task::{Context, Poll, Waker};

    use super::*;

    #[test]
    fn the_outer_policy_returns_after_a_panic() {
        std::panic::catch_unwind(|| OnPanic::Unwind.run(|| panic!("on purpose"))).unwrap_err();
        assert_eq!(OnPanic::current(), OnPanic::Abort);
    }

    #[test]
    fn a_waiting_future_does_not_lend_its_policy_to_the_thread() {
        let never_ready = poll_fn(|_| {
            assert_eq!(OnPanic::current(), OnPanic::Unwind);
            Poll::<()>::Pending
        });
        let mut future = pin!(OnPanic::Unwind.scope(never_ready));

        let poll = future.as_mut().poll(&mut Context::from_waker(Waker::noop()));

        assert!(poll.is_pending());
        assert_eq!(OnPanic::current(), OnPanic::Abort);
    }
}
