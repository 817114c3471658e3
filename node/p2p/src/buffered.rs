//! Buffers for TCP connections, which let bulk transfers use fewer system calls.
//!
//! libp2p's Noise layer reads 8 KiB at a time, and Yamux flushes after every frame of 16 KiB.
//! Neither size can be configured.
//!
//! Invariant: no data waits for a timer. A flush is postponed only until the task is polled again,
//! and only after a large write.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use futures::io::{BufReader, BufWriter};
use futures::{AsyncRead, AsyncWrite};

/// The size of the read buffer: the largest Noise message.
const READ_BYTES: usize = 64 * 1024;

/// The size of the write buffer: half of a stream's window, so that the peer reads one half while
/// the other is written.
const WRITE_BYTES: usize = 128 * 1024;

/// The size from which a write is probably followed by more: half of a full Yamux frame.
const BULK_BYTES: usize = 8 * 1024;

/// A socket with a buffer for each direction.
#[derive(Debug)]
pub(crate) struct BufferedSocket<T> {
    inner: BufReader<BufWriter<T>>,
    expects_more: bool,
}

impl<T: AsyncRead + AsyncWrite> BufferedSocket<T> {
    pub(crate) fn new(socket: T) -> Self {
        let writer = BufWriter::with_capacity(WRITE_BYTES, socket);
        Self { inner: BufReader::with_capacity(READ_BYTES, writer), expects_more: false }
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for BufferedSocket<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.inner).poll_read(cx, buffer)
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for BufferedSocket<T> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<io::Result<usize>> {
        let written = ready!(Pin::new(&mut self.inner).poll_write(cx, buffer))?;
        self.expects_more = written >= BULK_BYTES;
        Poll::Ready(Ok(written))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        if self.expects_more {
            // Yamux writes its next frame while a flush is pending.
            self.expects_more = false;
            cx.waker().wake_by_ref();
            return Poll::Pending;
        }
        Pin::new(&mut self.inner).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.inner).poll_close(cx)
    }
}

#[cfg(test)]
mod tests {
    use futures::executor::block_on;
    use futures::io::Cursor;
    use futures::{AsyncWriteExt as _, FutureExt as _};

    use super::*;

    fn bytes_sent(socket: &BufferedSocket<Cursor<Vec<u8>>>) -> usize {
        socket.inner.get_ref().get_ref().get_ref().len()
    }

    #[test]
    fn a_small_message_is_sent_at_once_and_large_ones_together() {
        let mut socket = BufferedSocket::new(Cursor::new(Vec::<u8>::new()));
        let small = b"ping";
        let large = vec![7; BULK_BYTES];

        block_on(socket.write_all(small)).unwrap();
        let flush_of_small = socket.flush().now_or_never();
        assert!(flush_of_small.is_some());
        assert_eq!(bytes_sent(&socket), small.len());

        block_on(socket.write_all(&large)).unwrap();
        let flush_of_large = socket.flush().now_or_never();
        assert!(flush_of_large.is_none(), "it is postponed");
        block_on(socket.write_all(&large)).unwrap();
        assert_eq!(bytes_sent(&socket), small.len());

        // This would hang if the postponed flush did not wake its task.
        block_on(socket.flush()).unwrap();
        assert_eq!(bytes_sent(&socket), small.len() + 2 * large.len());
    }
}
