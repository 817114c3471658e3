//! A column of many timestamps gives the same results as a column of their days.

use dela_tables::{How, Query, TableFile, Wish};

use crate::column_values;
use crate::stored::{parse_request, query_rows, stored_table};

/// Returns readings from 2025 with their days. `zone` gives the suffix for a month and a row.
fn readings_with_time_and_day(rows: u32, zone: fn(u32, u32) -> &'static str) -> TableFile {
    let line = |row: u32| {
        // The rows are spread evenly over twelve months of 28 days.
        let second = row * (336 * 86_400 / rows);
        let month = second / 86_400 / 28 + 1;
        let day = format!("2025-{month:02}-{:02}", second / 86_400 % 28 + 1);
        let time = format!("{:02}:{:02}:{:02}", second / 3_600 % 24, second / 60 % 60, second % 60);
        format!("{day}T{time}{};{day};{}\n", zone(month, row), row % 97)
    };
    let text = format!("Tid;Dag;Belopp\n;;5\n{}", (0..rows).map(line).collect::<String>());
    stored_table(&text)
}

fn sums(file: &TableFile, parameter: &str) -> Vec<String> {
    query_rows(file, &format!("{parameter}&Belopp__sum&_limit=1000"))
}

#[track_caller]
fn assert_times_give_the_same_sums_as_days(file: &TableFile) {
    for rest in
        ["__groupby=day", "__groupby=quarter", "=2025-05-26", "__less=2025-03", "__differs=2025-07"]
    {
        assert_eq!(sums(file, &format!("Tid{rest}")), sums(file, &format!("Dag{rest}")), "{rest}");
    }
}

/// Compares a stored table with one in memory, which has no index of days.
#[track_caller]
fn assert_same_chart_as_in_memory(table: &TableFile) {
    let rows = table.matching_rows(&Query::default()).unwrap();
    let wish =
        Wish { along: Some("Tid"), measure: Some("Belopp"), how: Some(How::Sum), by: Some("") };
    let loaded = table.load().unwrap();
    let expected = loaded.chart(&loaded.matching(&Query::default()).unwrap(), &wish).unwrap();
    assert_eq!(table.chart(&rows, &wish).unwrap(), Some(expected));
}

#[test]
fn filters_groups_and_charts_go_by_the_written_day() {
    let no_zone = |_, _| "";
    let swedish_time = |month, _| if (4..11).contains(&month) { "+02:00" } else { "+01:00" };
    let near_zones = |_, row: u32| ["Z", "+02:00"][row as usize % 2];
    let distant_zones = |_, row: u32| ["-08:00", "+09:00"][row as usize % 2];

    for file in [
        readings_with_time_and_day(530_000, no_zone),
        readings_with_time_and_day(40_000, swedish_time),
        readings_with_time_and_day(40_000, near_zones),
        readings_with_time_and_day(40_000, distant_zones),
    ] {
        assert_times_give_the_same_sums_as_days(&file);
        assert_same_chart_as_in_memory(&file);
    }
}

/// The sum and the number of one day's amounts.
#[derive(Clone, Copy, Default)]
struct DayTotal {
    sum: u32,
    count: u32,
}

/// Returns `Tid;Belopp` for four days in order, with the true total of each day. Every 1,001st row
/// strays into the last day, and some rows in the second half have no amount.
fn four_days_with_stray_rows_and_gaps(rows: u32) -> (TableFile, [DayTotal; 4]) {
    let mut text = "Tid;Belopp\n".to_owned();
    let mut totals = [DayTotal::default(); 4];
    for row in 0..rows {
        let day = if row % 1_001 == 0 { 3 } else { (row * 4 / rows) as usize };
        let amount = (row < rows / 2 || row % 777 != 0).then_some(row % 97);
        totals[day].sum += amount.unwrap_or(0);
        totals[day].count += u32::from(amount.is_some());
        let time = format!("{:02}:{:02}:{:02}", row / 3_600, row / 60 % 60, row % 60);
        let amount = amount.map_or_default(|amount| amount.to_string());
        text.extend([format!("2025-01-0{} {time};{amount}\n", day + 1)]);
    }
    (stored_table(&text), totals)
}

#[test]
fn a_stray_row_or_an_empty_amount_in_an_ordered_series_is_counted_right() {
    let rows = 40_000;
    let (file, true_totals) = four_days_with_stray_rows_and_gaps(rows);
    let request = parse_request(&file, "Tid__groupby=day&Belopp__sum&Belopp__avg");

    let batch = file.run(&request).unwrap().next_batch().unwrap().unwrap();
    let sums = column_values(batch.table(), "Belopp__sum");
    let means = column_values(batch.table(), "Belopp__avg");
    for (day, total) in true_totals.iter().enumerate() {
        assert_eq!(sums[day], total.sum.to_string());
        let mean: f64 = means[day].parse().unwrap();
        assert!((mean - f64::from(total.sum) / f64::from(total.count)).abs() < 1e-6, "{mean}");
    }

    let rows_with_amount: u32 = true_totals.iter().map(|total| total.count).sum();
    let (_, tally) = file.tally(&request).unwrap();
    assert_eq!(tally.files[0].unread, u64::from(rows - rows_with_amount));
}
