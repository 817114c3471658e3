//! A shared pointer that keeps the project's build time down.
//!
//! The compiler proves that a future is `Send` by visiting every type that it can reach, and does
//! so many times for each HTTP handler. The services of a node reach thousands of types. Behind a
//! trait object they are visited once, where the pointer is created.

use core::fmt;
use core::ops::Deref;
use std::sync::Arc;

/// Like `Arc<T>`, but the compiler need not inspect `T` to prove `Send` and `Sync`. Each access is
/// a virtual call.
pub struct Erased<T>(Arc<dyn AsRef<T> + Send + Sync>);

struct Value<T>(T);

impl<T> AsRef<T> for Value<T> {
    fn as_ref(&self) -> &T {
        &self.0
    }
}

impl<T: Send + Sync + 'static> Erased<T> {
    /// Shares a value.
    pub fn new(value: T) -> Self {
        Self(Arc::new(Value(value)))
    }
}

impl<T: Default + Send + Sync + 'static> Default for Erased<T> {
    fn default() -> Self {
        Self::new(T::default())
    }
}

impl<T> Clone for Erased<T> {
    fn clone(&self) -> Self {
        Self(Arc::clone(&self.0))
    }
}

impl<T> Deref for Erased<T> {
    type Target = T;

    fn deref(&self) -> &T {
        (*self.0).as_ref()
    }
}

impl<T: fmt::Debug> fmt::Debug for Erased<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        T::fmt(self, f)
    }
}
