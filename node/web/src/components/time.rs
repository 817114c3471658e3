//! Shows times as they are on a Swedish clock. The `datetime` attribute keeps the time in UTC.

use chrono::{DateTime, NaiveDateTime};
use chrono_tz::Europe::Stockholm;
use dela_catalogue::calendar::Day;
use dela_protocol::time::Timestamp;
use maud::{Html, html};

fn local(at: Timestamp) -> NaiveDateTime {
    let instant = i64::try_from(at.as_millis()).ok().and_then(DateTime::from_timestamp_millis);
    instant.unwrap_or_default().with_timezone(&Stockholm).naive_local()
}

pub(crate) fn local_day(at: Timestamp) -> Day {
    Day::parse(&local(at).to_string()).unwrap_or_else(|| Day::of(at))
}

/// Shows the day of a timestamp.
pub(crate) fn day(at: Timestamp) -> Html {
    html! { time datetime=(at) { (local_day(at)) } }
}

/// Shows a timestamp to the minute.
pub(crate) fn moment(at: Timestamp) -> Html {
    html! { time datetime=(at) { (format!("{:.16}", local(at).to_string())) } }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_follow_summer_time_and_midnight() {
        for (utc, shown) in [
            ("2026-01-15T08:05:00Z", "2026-01-15 09:05"),
            ("2026-07-15T08:05:59Z", "2026-07-15 10:05"),
            ("2026-12-31T23:30:00Z", "2027-01-01 00:30"),
        ] {
            let at = Timestamp::parse_rfc3339(utc).unwrap();
            assert_eq!(moment(at).into_string(), format!("<time datetime=\"{at}\">{shown}</time>"));
            assert_eq!(local_day(at).to_string(), shown[..10]);
        }
    }
}
