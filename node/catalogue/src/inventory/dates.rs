//! Reads dates as people type them and as spreadsheets save them.
//!
//! Invariant: an ambiguous date is rejected.

use dela_protocol::description::Object;
use time::Date;

use crate::calendar::MONTHS;
use crate::cause::CellFault;
use crate::compose::draft::values::date;
use crate::language::Words;

/// The Julian day of 1899-12-30, from which spreadsheets count days.
const SERIAL_EPOCH: i32 = 2_415_019;

/// The serial numbers that are read as dates: the years 1954 to 2099.
const SERIALS: core::ops::Range<i32> = 20_000..73_051;

/// Reads a year, a month, a day or a time.
pub(super) fn parse(text: &str) -> Result<Object, CellFault> {
    if let Ok(object) = date(text) {
        return Ok(object);
    }
    let timed = text.rsplit_once([' ', 'T']).filter(|(_, time)| time.contains(':'));
    let (day, time) = timed.unwrap_or((text, ""));
    let day = iso_day(day.trim())?;
    let full = match time {
        "" | "00:00" | "0:00" | "00:00:00" => day,
        _ => {
            let hour = if time.find(':') == Some(1) { "0" } else { "" };
            let seconds = if time.len() <= 5 { ":00" } else { "" };
            format!("{day}T{hour}{time}{seconds}")
        }
    };
    date(&full).map_err(|_| CellFault::InvalidDate)
}

fn month_named(name: &str) -> Option<u32> {
    let name = name.to_lowercase();
    let begins = |month: &str| {
        name.len() > 2
            && month.get(..name.len()).is_some_and(|prefix| prefix.eq_ignore_ascii_case(&name))
    };
    let is_it = |month: &Words| begins(month.swedish) || begins(month.english);
    (1..).zip(&MONTHS).find(|(_, names)| is_it(names)).map(|(number, _)| number)
}

fn iso_day(text: &str) -> Result<String, CellFault> {
    let parts: Vec<&str> =
        text.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty()).collect();
    let number = |part: &str| part.parse::<u32>().map_err(|_| CellFault::InvalidDate);
    let month = |part: &str| month_named(part).map_or_else(|| number(part), Ok);

    let (year, month, day) = match *parts.as_slice() {
        [serial] if serial.len() == 5 => {
            let days = serial
                .parse()
                .ok()
                .filter(|days| SERIALS.contains(days))
                .ok_or(CellFault::InvalidDate)?;
            let day =
                Date::from_julian_day(SERIAL_EPOCH + days).map_err(|_| CellFault::InvalidDate)?;
            return Ok(format!("{}-{:02}-{:02}", day.year(), u8::from(day.month()), day.day()));
        }
        [digits] if digits.len() == 8 => {
            let all = number(digits)?;
            (all / 10_000, all / 100 % 100, all % 100)
        }
        // 2011/12 may be two years.
        [year, name] if year.len() == 4 && month_named(name).is_some() => {
            return Ok(format!("{}-{:02}", number(year)?, month(name)?));
        }
        [name, year] if year.len() == 4 => {
            return Ok(format!("{}-{:02}", number(year)?, month(name)?));
        }
        [year, name, day] if year.len() == 4 && number(year).is_ok() => {
            (number(year)?, month(name)?, number(day)?)
        }
        [first, second, year] if year.len() == 4 => {
            let first_number = month(first)?;
            let second_number = month(second)?;
            let is_day_first = match (month_named(first), month_named(second)) {
                (Some(_), _) => false,
                (None, Some(_)) => true,
                _ if first_number > 12 || first_number == second_number => true,
                _ if text.contains('.') && second_number <= 12 => true,
                _ if second_number > 12 => false,
                _ => return Err(CellFault::AmbiguousDate),
            };
            if is_day_first {
                (number(year)?, second_number, first_number)
            } else {
                (number(year)?, first_number, second_number)
            }
        }
        _ => return Err(CellFault::InvalidDate),
    };
    Ok(format!("{year:04}-{month:02}-{day:02}"))
}
