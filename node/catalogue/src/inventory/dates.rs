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
    let (day, time) = match text.rsplit_once([' ', 'T']) {
        Some((day, time)) if time.contains(':') => (day, time),
        _ => (text, ""),
    };
    let day = iso_day(day.trim())?;
    let iso_text = match time {
        "" | "00:00" | "0:00" | "00:00:00" => day,
        _ => {
            let hour_padding = if time.find(':') == Some(1) { "0" } else { "" };
            let missing_seconds = if time.len() <= "hh:mm".len() { ":00" } else { "" };
            format!("{day}T{hour_padding}{time}{missing_seconds}")
        }
    };
    date(&iso_text).map_err(|_| CellFault::InvalidDate)
}

fn month_named(name: &str) -> Option<u32> {
    let name = name.to_lowercase();
    let abbreviates = |month: &str| {
        name.len() > 2
            && month.get(..name.len()).is_some_and(|prefix| prefix.eq_ignore_ascii_case(&name))
    };
    let is_named = |month: &Words| abbreviates(month.swedish) || abbreviates(month.english);
    (1..).zip(&MONTHS).find(|(_, names)| is_named(names)).map(|(number, _)| number)
}

fn iso_day(text: &str) -> Result<String, CellFault> {
    let parts: Vec<&str> =
        text.split(|c: char| !c.is_alphanumeric()).filter(|part| !part.is_empty()).collect();

    let (year, month, day) = match *parts.as_slice() {
        [serial] if serial.len() == 5 => return day_of_serial_number(serial),
        [digits] if digits.len() == 8 => {
            let yyyymmdd = parse_number(digits)?;
            (yyyymmdd / 10_000, yyyymmdd / 100 % 100, yyyymmdd % 100)
        }
        // After a year, a month must be named, because 2011/12 may be two years.
        [year, month] if year.len() == 4 && month_named(month).is_some() => {
            return Ok(format!("{}-{:02}", parse_number(year)?, parse_month(month)?));
        }
        [month, year] if year.len() == 4 => {
            return Ok(format!("{}-{:02}", parse_number(year)?, parse_month(month)?));
        }
        [year, month, day] if year.len() == 4 && parse_number(year).is_ok() => {
            (parse_number(year)?, parse_month(month)?, parse_number(day)?)
        }
        [first, second, year] if year.len() == 4 => {
            let (month, day) = month_and_day(first, second, text.contains('.'))?;
            (parse_number(year)?, month, day)
        }
        _ => return Err(CellFault::InvalidDate),
    };
    Ok(format!("{year:04}-{month:02}-{day:02}"))
}

fn parse_number(text: &str) -> Result<u32, CellFault> {
    text.parse().map_err(|_| CellFault::InvalidDate)
}

fn parse_month(name_or_number: &str) -> Result<u32, CellFault> {
    month_named(name_or_number).map_or_else(|| parse_number(name_or_number), Ok)
}

/// Converts a spreadsheet's count of days.
fn day_of_serial_number(serial: &str) -> Result<String, CellFault> {
    let days = serial.parse().ok().filter(|days| SERIALS.contains(days));
    let days = days.ok_or(CellFault::InvalidDate)?;
    let date = Date::from_julian_day(SERIAL_EPOCH + days).map_err(|_| CellFault::InvalidDate)?;
    Ok(format!("{}-{:02}-{:02}", date.year(), u8::from(date.month()), date.day()))
}

/// Tells the month from the day in a date that ends with its year.
fn month_and_day(first: &str, second: &str, has_dots: bool) -> Result<(u32, u32), CellFault> {
    let first_number = parse_month(first)?;
    let second_number = parse_month(second)?;
    let is_day_first = match (month_named(first), month_named(second)) {
        (Some(_), _) => false,
        (None, Some(_)) => true,
        _ if first_number > 12 || first_number == second_number => true,
        _ if second_number > 12 => false,
        // Countries that write dates with dots put the day first.
        _ if has_dots => true,
        _ => return Err(CellFault::AmbiguousDate),
    };
    Ok(if is_day_first { (second_number, first_number) } else { (first_number, second_number) })
}
