//! The baseline of the transfer benchmark: a plain HTTP file server, and the client that downloads
//! from both it and a node.
//!
//! Invariant: the baseline does no work that a download does not need. It has no TLS, computes no
//! hash and copies in large blocks.

use std::fs::File;
use std::io::{self, BufRead as _, BufReader, Read, Write};
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};

use crate::cluster::PATIENCE;

/// The size of one read or write. Larger blocks no longer fit the processor's cache, and are not
/// faster.
const BLOCK_BYTES: usize = 256 * 1024;

/// The times of one download, each counted from the start of the request.
#[derive(Debug, Clone, Copy)]
pub(super) struct Download {
    /// Until the first byte of the body has arrived.
    pub(super) first_byte: Duration,
    /// Until the last byte is written to the file.
    pub(super) written: Duration,
}

/// Serves the file at `source` once on loopback, and downloads it to `target`.
pub(super) fn serve_and_download(source: &Path, target: &Path) -> anyhow::Result<Download> {
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
    let url = format!("http://{}/file", listener.local_addr()?);
    let source = source.to_owned();
    let server = thread::spawn(move || serve(&listener.accept()?.0, &source));
    let times = download(&url, target)?;
    server.join().map_err(|_| anyhow!("the HTTP server panicked"))??;
    Ok(times)
}

fn serve(mut stream: &TcpStream, source: &Path) -> io::Result<()> {
    stream.set_nodelay(true)?;
    for line in BufReader::new(stream).lines() {
        if line?.is_empty() {
            break;
        }
    }
    let mut file = File::open(source)?;
    let bytes = file.metadata()?.len();
    let head = format!("HTTP/1.1 200 OK\r\nContent-Length: {bytes}\r\nConnection: close\r\n\r\n");
    stream.write_all(head.as_bytes())?;
    copy(&mut file, &mut stream)
}

/// Downloads a URL over a new connection. The file is not synced to the disk.
pub(super) fn download(url: &str, target: &Path) -> anyhow::Result<Download> {
    let agent = ureq::Agent::config_builder()
        .proxy(None)
        .accept_encoding("identity")
        .input_buffer_size(BLOCK_BYTES)
        .timeout_global(Some(PATIENCE))
        .build()
        .new_agent();
    let mut file = File::create(target)?;
    let begun = Instant::now();
    let response = agent.get(url).call().with_context(|| format!("could not download {url}"))?;
    let mut body = response.into_body().into_reader();
    let mut first = [0; 1];
    body.read_exact(&mut first)?;
    let first_byte = begun.elapsed();
    copy(&mut first.as_slice().chain(body), &mut file)?;
    Ok(Download { first_byte, written: begun.elapsed() })
}

/// Copies in whole blocks. [`io::copy`] uses blocks of 8 KiB, which would slow the baseline.
fn copy(from: &mut impl Read, to: &mut impl Write) -> io::Result<()> {
    let mut block = vec![0; BLOCK_BYTES];
    loop {
        let mut filled = 0;
        while let Some(unfilled) = block.get_mut(filled..)
            && !unfilled.is_empty()
        {
            match from.read(unfilled)? {
                0 => break,
                read => filled += read,
            }
        }
        to.write_all(block.get(..filled).unwrap_or_default())?;
        if filled < BLOCK_BYTES {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::chance::Chance;

    #[test]
    fn the_baseline_delivers_files_that_end_within_and_between_blocks() {
        let folder = tempfile::tempdir().unwrap();
        let source = folder.path().join("source");
        let target = folder.path().join("target");

        for length in [1, BLOCK_BYTES, 2 * BLOCK_BYTES + 7] {
            let content = Chance::new(1).bytes(length);
            fs::write(&source, &content).unwrap();

            serve_and_download(&source, &target).unwrap();

            assert!(fs::read(&target).unwrap() == content, "{length}");
        }
    }
}
