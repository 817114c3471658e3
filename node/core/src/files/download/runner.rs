//! Runs one [`Transfer`]: sends its requests, and verifies and writes the responses in parallel.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt as _;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use dela_protocol::file_replicas::FileKey;
use dela_protocol::file_replicas::transfer::{Checked, Progress, Received, Transfer};
use dela_protocol::id::{FileId, NodeId};
use dela_protocol::pieces::{self, Leaves, PIECE_BYTES, PieceQuestion};
use dela_protocol::time::Timestamp;
use tokio::task::{JoinHandle, JoinSet};
use tokio::time::{Duration, Instant, sleep_until};

use super::priority::{Allowance, Priority};
use super::{DownloadError, Downloader};
use crate::files::blocking;
use crate::tasks::spawn_blocking;

/// How long a visitor's download may take, plus a second for every [`BYTES_PER_SECOND`]: two hours
/// for the largest file, which is 1.2 Mbit/s.
const VISITOR_WITHIN: Duration = Duration::from_secs(60);

/// The same in the background, where a download may have to wait for peers' rate limits. The time
/// during which it yields does not count.
const BACKGROUND_WITHIN: Duration = Duration::from_secs(300);

/// See [`VISITOR_WITHIN`].
const BYTES_PER_SECOND: u64 = 150_000;

/// The longest sleep, after which the deadline and the allowance are checked again.
const TICK: Duration = Duration::from_millis(200);

/// A background download starts a sync after so many pieces, so that the final one is short.
const SYNC_EVERY_PIECES: u32 = 16;

/// A download in progress. Dropping it cancels its requests.
pub(super) struct Runner<'a> {
    downloader: &'a Downloader,
    transfer: Transfer,
    file: FileId,
    bytes: u64,
    part: Arc<File>,
    priority: Priority,
    /// Whether `part` has content from an earlier attempt that is not checked yet.
    must_resume: bool,
    requests: JoinSet<Result<(NodeId, Checked), DownloadError>>,
    sync: Option<JoinHandle<io::Result<()>>>,
    started_at: Instant,
}

impl<'a> Runner<'a> {
    pub(super) fn new(
        downloader: &'a Downloader,
        key: FileKey,
        bytes: u64,
        part: Arc<File>,
        priority: Priority,
    ) -> Self {
        Self {
            downloader,
            transfer: Transfer::new(
                key.file,
                bytes,
                downloader.sources(&key),
                Timestamp::default(),
            ),
            file: key.file,
            bytes,
            part,
            priority,
            must_resume: false,
            requests: JoinSet::new(),
            sync: None,
            started_at: Instant::now(),
        }
    }

    /// Sets whether the file has pieces of an earlier attempt.
    pub(super) fn resuming(self, must_resume: bool) -> Self {
        Self { must_resume, ..self }
    }

    /// Runs until the file is whole, and returns its piece hashes.
    pub(super) async fn run(
        mut self,
        on_progress: impl Fn(u64) + Send,
    ) -> Result<Leaves, DownloadError> {
        let base_timeout = match self.priority {
            Priority::Visitor => VISITOR_WITHIN,
            Priority::Background => BACKGROUND_WITHIN,
        };
        let mut time_left = base_timeout + Duration::from_secs(self.bytes / BYTES_PER_SECOND);

        loop {
            let allowance = self.allowance();
            let round_began = Instant::now();
            self.send_requests(allowance);
            match self.transfer.progress() {
                Progress::Complete => break,
                Progress::Running if !time_left.is_zero() => {
                    on_progress(self.transfer.verified_bytes());
                }
                Progress::Running | Progress::Failed => return Err(DownloadError::NoSource),
            }

            let until_next_wake = self.transfer.next_wake().map(|at| at.since(self.now()));
            let wake = Instant::now() + until_next_wake.unwrap_or(TICK).min(TICK);
            let response = tokio::select! {
                Some(response) = self.requests.join_next() => Some(response),
                () = sleep_until(wake) => None,
            };
            if let Some(response) = response {
                let (node, checked) = response.map_err(|_| DownloadError::Stopped)??;
                self.on_response(node, checked).await?;
            }
            // Time during which the download is throttled does not count towards its timeout.
            if allowance == Allowance::Unlimited {
                time_left = time_left.saturating_sub(round_began.elapsed());
            }
        }

        if let Some(sync) = self.sync.take() {
            sync.await.map_err(io::Error::from)??;
        }
        self.transfer.leaves().cloned().ok_or(DownloadError::NoSource)
    }

    /// Returns the time on the transfer's clock, which starts at zero and never goes back.
    fn now(&self) -> Timestamp {
        Timestamp::default().after(self.started_at.elapsed())
    }

    fn piece_bytes(&self, number: u32) -> u64 {
        piece_bytes(self.bytes, number)
    }

    fn allowance(&self) -> Allowance {
        if self.priority == Priority::Visitor {
            return Allowance::Unlimited;
        }
        let live = self.downloader.0.index.driver_status();
        self.downloader.0.throttle.allowance(live.behind > 0, live.last_change, Instant::now())
    }

    fn send_requests(&mut self, allowance: Allowance) {
        let pieces_max = match allowance {
            Allowance::Unlimited => usize::MAX,
            Allowance::OnePiece => 1,
            Allowance::Nothing => 0,
        };
        for (node, question) in self.transfer.limited_requests(pieces_max, self.now()) {
            if let (Allowance::OnePiece, PieceQuestion::Piece(_, number)) = (allowance, question) {
                self.downloader.0.throttle.charge(self.piece_bytes(number), Instant::now());
            }

            let downloader = self.downloader.clone();
            let priority = self.priority;
            let verifier = self.transfer.verifier();
            let part = Arc::clone(&self.part);
            self.requests.spawn(async move {
                let answer = downloader.request(node, question, priority).await?;
                let store = move || {
                    let checked = verifier.check(&question, answer.as_deref());
                    if let Some(offset) = checked.offset()
                        && let Some(piece) = answer
                    {
                        part.write_all_at(&piece, offset)?;
                    }
                    Ok((node, checked))
                };
                Ok(blocking(store).await?)
            });
        }
    }

    async fn on_response(&mut self, node: NodeId, checked: Checked) -> io::Result<()> {
        let shared = &self.downloader.0;
        match self.transfer.on_checked(node, checked, self.now()) {
            Received::Leaves if self.must_resume => self.resume().await?,
            Received::Leaves | Received::Nothing => {}
            Received::Piece(number) if self.priority == Priority::Visitor => {
                shared.visitor_bytes.fetch_add(self.piece_bytes(number), Ordering::Relaxed);
            }
            Received::Piece(number) => {
                shared.background_bytes.fetch_add(self.piece_bytes(number), Ordering::Relaxed);
                if (number + 1).is_multiple_of(SYNC_EVERY_PIECES) {
                    self.start_sync().await?;
                }
            }
            Received::Wrong => {
                let file = self.file;
                tracing::warn!(%node, %file, "a peer sent bytes that do not match a signed file");
                shared.wrong_pieces.fetch_add(1, Ordering::Relaxed);
                // This fails only if there is no subscriber.
                shared.liars.send(node).ok();
            }
        }
        Ok(())
    }

    /// Starts writing the file to the disk, unless that is under way.
    async fn start_sync(&mut self) -> io::Result<()> {
        // The system reports a write error only once, so every result must be read.
        if let Some(finished) = self.sync.take_if(|sync| sync.is_finished()) {
            finished.await??;
        }
        if self.sync.is_none() {
            let part = Arc::clone(&self.part);
            self.sync = Some(spawn_blocking(move || part.sync_data()));
        }
        Ok(())
    }

    /// Verifies the pieces of an earlier attempt, and counts those that are right.
    async fn resume(&mut self) -> io::Result<()> {
        self.must_resume = false;
        let verifier = self.transfer.verifier();
        let part = Arc::clone(&self.part);
        let file = self.file;
        let bytes = self.bytes;
        let scan = move || {
            let mut checked_pieces = Vec::new();
            let mut piece = Vec::new();
            for number in 0..u32::try_from(pieces::count(bytes)).unwrap_or_default() {
                piece.resize(usize::try_from(piece_bytes(bytes, number)).unwrap_or_default(), 0);
                match part.read_exact_at(&mut piece, u64::from(number) * PIECE_BYTES) {
                    Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => break,
                    read => read?,
                }
                checked_pieces
                    .push(verifier.check(&PieceQuestion::Piece(file, number), Some(&piece)));
            }
            Ok(checked_pieces)
        };

        for checked in blocking(scan).await? {
            self.transfer.resume(checked);
        }
        Ok(())
    }
}

/// Returns the length of a piece of a file of so many bytes.
fn piece_bytes(bytes: u64, number: u32) -> u64 {
    bytes.saturating_sub(u64::from(number) * PIECE_BYTES).min(PIECE_BYTES)
}
