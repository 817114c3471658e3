//! The time zone in which the publisher of an ArcGIS layer sees its times. The server sends UTC.

use chrono::{DateTime, TimeZone as _};
use chrono_tz::{OffsetComponents as _, Tz};

use crate::read::json::raw::Members;

/// Servers before version 11.2 state only the name in Windows, here without "Standard Time".
const WINDOWS_ZONES: [(&str, Tz); 27] = [
    ("W. Europe", Tz::Europe__Stockholm),
    ("Central Europe", Tz::Europe__Budapest),
    ("Central European", Tz::Europe__Warsaw),
    ("Romance", Tz::Europe__Paris),
    ("FLE", Tz::Europe__Helsinki), // typos: svenska
    ("E. Europe", Tz::Europe__Chisinau),
    ("GTB", Tz::Europe__Athens),
    ("GMT", Tz::Europe__London),
    ("Greenwich", Tz::Atlantic__Reykjavik),
    ("Kaliningrad", Tz::Europe__Kaliningrad),
    ("Belarus", Tz::Europe__Minsk),
    ("Russian", Tz::Europe__Moscow),
    ("Volgograd", Tz::Europe__Volgograd),
    ("Astrakhan", Tz::Europe__Astrakhan),
    ("Saratov", Tz::Europe__Saratov),
    ("Russia Time Zone 3", Tz::Europe__Samara),
    ("Ekaterinburg", Tz::Asia__Yekaterinburg),
    ("Turkey", Tz::Europe__Istanbul),
    ("Georgian", Tz::Asia__Tbilisi),
    ("Caucasus", Tz::Asia__Yerevan),
    ("Azerbaijan", Tz::Asia__Baku),
    ("Azores", Tz::Atlantic__Azores),
    ("Greenland", Tz::America__Nuuk),
    ("Eastern", Tz::America__New_York),
    ("Central", Tz::America__Chicago),
    ("Mountain", Tz::America__Denver),
    ("Pacific", Tz::America__Los_Angeles),
];

#[derive(Debug, Clone, Copy)]
pub(in crate::read) struct Zone {
    rules: Tz,
    has_summer_time: bool,
}

impl Zone {
    pub(in crate::read) const SWEDISH: Self =
        Self { rules: Tz::Europe__Stockholm, has_summer_time: true };

    /// Returns the zone that a layer states. Clients show a layer in UTC in local time, which is taken
    /// to be Swedish. Times that are stated to have no zone are left as they are.
    pub(in crate::read) fn of_layer(layer: &Members<'_>) -> Result<Option<Self>, String> {
        if layer.text("datesInUnknownTimezone") == "true" {
            return Ok(None);
        }
        for reference in
            ["dateFieldsTimeReference", "preferredTimeReference"].map(|name| layer.object(name))
        {
            let name = reference.first_text(&["timeZoneIANA", "timeZone"]).unwrap_or_default();
            if ["", "UTC", "Etc/UTC", "Coordinated Universal Time", "Unknown"].contains(&&*name) {
                continue;
            }
            // An IANA name may be newer than this program's database.
            let rules = find_rules(&name).or_else(|| find_rules(&reference.text("timeZone")));
            let rules =
                rules.ok_or_else(|| format!("the layer's time zone is unknown: {name:.80}"))?;
            let has_summer_time = reference.text("respectsDaylightSaving") != "false";
            return Ok(Some(Self { rules, has_summer_time }));
        }
        Ok(Some(Self::SWEDISH))
    }

    /// Returns its minutes ahead of UTC, at a time in seconds since 1970.
    pub(super) fn minutes_at(self, seconds: i64) -> Option<i64> {
        // Windows, and so the server, knows nothing of the local mean times of earlier centuries.
        let seconds = seconds.max(0);
        let offset =
            self.rules.offset_from_utc_datetime(&DateTime::from_timestamp(seconds, 0)?.naive_utc());
        let summer = if self.has_summer_time { offset.dst_offset().num_minutes() } else { 0 };
        Some(offset.base_utc_offset().num_minutes() + summer)
    }
}

/// Looks up a zone by its name in Windows or in the IANA database.
fn find_rules(name: &str) -> Option<Tz> {
    name.parse().ok().or_else(|| {
        let short = name.trim_end_matches(" Standard Time");
        WINDOWS_ZONES.iter().find(|(known, _)| *known == short).map(|(_, rules)| *rules)
    })
}
