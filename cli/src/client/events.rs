//! Reads the node's event stream (server-sent events).
//!
//! Invariant: an event is returned complete or not at all, and its memory use is limited.

use std::io::{BufRead as _, BufReader, Read};

use dela_protocol::api::{Event, EventList};

use super::decode::{UnknownValue, decode};
use super::{ApiResult, Client, ClientError, build_query};

/// The maximum length of a line in the stream. An event is about 500 bytes, and its title is
/// limited by the maximum record size of 512 KiB.
const LINE_BYTES_MAX: u64 = 1024 * 1024;

/// An event from the node's stream.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ServerEvent {
    /// The decoded event.
    pub event: Event,
    /// The JSON as the node sent it.
    pub json: String,
}

/// An iterator over the node's events, which ends when the node closes the stream. It skips events
/// of a kind that this version does not know.
pub struct Events {
    lines: BufReader<Box<dyn Read + Send>>,
    last: Option<u64>,
}

impl core::fmt::Debug for Events {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.debug_struct("Events").field("last", &self.last).finish_non_exhaustive()
    }
}

impl Events {
    pub(super) fn new(body: impl Read + Send + 'static) -> Self {
        Self { lines: BufReader::new(Box::new(body)), last: None }
    }

    /// Returns the event number to resume after, if the node has sent one.
    pub const fn resume_after(&self) -> Option<u64> {
        self.last
    }

    /// Returns the next line without its line ending, or `None` at the end of the stream.
    fn read_line(&mut self) -> std::io::Result<Option<String>> {
        let mut line = Vec::new();
        let bytes_read = (&mut self.lines).take(LINE_BYTES_MAX).read_until(b'\n', &mut line)?;

        let is_complete = line.pop_if(|last| *last == b'\n').is_some();
        if is_complete {
            line.pop_if(|last| *last == b'\r');
            return Ok(Some(String::from_utf8_lossy(&line).into_owned()));
        }
        if bytes_read as u64 >= LINE_BYTES_MAX {
            return Err(std::io::Error::other("a line of the stream is longer than 1 MiB"));
        }
        // The stream has ended, and a truncated line is discarded.
        Ok(None)
    }

    /// Returns the next event, even of an unknown kind, with its unknown enum values.
    pub(crate) fn next_of_any_kind(
        &mut self,
    ) -> Option<std::io::Result<(ServerEvent, Vec<UnknownValue>)>> {
        loop {
            let json = match self.read_message() {
                Ok(Some(json)) => json,
                Ok(None) => return None,
                Err(error) => return Some(Err(error)),
            };
            // Messages other than events are skipped, because a later version may send them.
            if let Ok((event, unknown_values)) = decode::<Event>(&json) {
                self.last = Some(event.number);
                return Some(Ok((ServerEvent { event, json }, unknown_values)));
            }
        }
    }

    /// Returns the data of the next message, or `None` at the end of the stream.
    fn read_message(&mut self) -> std::io::Result<Option<String>> {
        // A server-sent message has lines of the form `field: value`, and ends with a blank line.
        let mut data = String::new();
        while let Some(line) = self.read_line()? {
            if line.is_empty() && !data.is_empty() {
                return Ok(Some(data));
            }

            let (field, value) = line.split_once(':').unwrap_or((&line, ""));
            let value = value.strip_prefix(' ').unwrap_or(value);
            match field {
                "id" => self.last = value.parse().ok().or(self.last),
                "data" => {
                    if !data.is_empty() {
                        data.push('\n');
                    }
                    data.push_str(value);
                }
                _ => {}
            }
        }
        Ok(None)
    }
}

impl Iterator for Events {
    type Item = std::io::Result<ServerEvent>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let (event, unknown_values) = match self.next_of_any_kind()? {
                Ok(decoded) => decoded,
                Err(error) => return Some(Err(error)),
            };
            let is_unknown_kind = unknown_values.iter().any(|value| value.pointer == "/event");
            if !is_unknown_kind {
                return Some(Ok(event));
            }
        }
    }
}

impl Client {
    /// `GET /api/v1/events/latest`: returns the most recent events.
    pub fn latest_events(&self, agency: Option<&str>) -> ApiResult<EventList> {
        self.get(&["events", "latest"], &build_query(&[("agency", agency)]))
    }

    /// `GET /api/v1/events`: streams events from now on, or from after an event number.
    pub fn events(&self, after: Option<u64>) -> Result<Events, ClientError> {
        let after = after.map(|after| after.to_string());
        let url = self.api_url(&["events"], &build_query(&[("after", after.as_deref())]));
        let response = self.get_as(&url, "text/event-stream")?;
        let start = response.headers().get("x-last-event-id");
        let last = start.and_then(|number| number.to_str().ok()?.parse().ok());
        Ok(Events { last, ..Events::new(response.into_body().into_reader()) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const EVENT_7: &str = r#"{"number":7,"at":"2026-03-01T12:00:00Z","event":"published","agency":"0101010101010101010101010101010101010101010101010101010101010101","agency_name":"A","id":"02020202020202020202020202020202","iri":"urn:x","title":"T"}"#;

    #[test]
    fn comments_and_unknown_kinds_of_event_are_skipped() {
        let stream = format!(
            ": hello\n\n\
             id: 3\n\n\
             event: weather\ndata: rain\n\n\
             id: 7\r\ndata: {EVENT_7}\r\n\r\n"
        );

        let first = Events::new(std::io::Cursor::new(stream)).next().unwrap().unwrap();

        assert_eq!(first.event.number, 7);
        assert_eq!(first.json, EVENT_7);
    }

    #[test]
    fn a_stream_that_is_cut_resumes_after_its_last_whole_event() {
        let whole = format!("id: 7\r\ndata: {EVENT_7}\r\n\r\n");
        let without_final_blank_line = format!("data: {EVENT_7}\n");
        let mut events = Events::new(std::io::Cursor::new(whole + &without_final_blank_line));

        events.next().unwrap().unwrap();
        let second = events.next();

        assert!(second.is_none());
        assert_eq!(events.resume_after(), Some(7));
    }

    #[test]
    fn an_endless_line_is_an_error() {
        let endless = std::io::repeat(b'x');
        assert!(Events::new(endless).next().unwrap().is_err());
    }
}
