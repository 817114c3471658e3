//! A column of many timestamps gives the same results as a column of their days.

use dela_tables::{Hint, How, Query, TableFile, Wish, read};

/// Returns readings from 2025 with their days. `zone` gives the suffix for a month and a row.
fn readings(rows: u32, zone: fn(u32, u32) -> &'static str) -> TableFile {
    let line = |row: u32| {
        // The rows are spread evenly over twelve months of 28 days.
        let second = row * (336 * 86_400 / rows);
        let month = second / 86_400 / 28 + 1;
        let day = format!("2025-{month:02}-{:02}", second / 86_400 % 28 + 1);
        let time = format!("{:02}:{:02}:{:02}", second / 3_600 % 24, second / 60 % 60, second % 60);
        format!("{day}T{time}{};{day};{}\n", zone(month, row), row % 97)
    };
    let text = format!("Tid;Dag;Belopp\n;;5\n{}", (0..rows).map(line).collect::<String>());
    TableFile::of(&read(text.as_bytes(), Hint::default()).unwrap()[0])
}

fn sums(table: &TableFile, name: &str, value: &str) -> Vec<String> {
    let request = table.request([(name, value), ("Belopp__sum", ""), ("_limit", "1000")]).unwrap();
    let batch = table.run(&request).unwrap().next_batch().unwrap().unwrap();
    (0..batch.table().rows())
        .map(|row| batch.table().row(row).collect::<Vec<_>>().join(" "))
        .collect()
}

#[test]
fn filters_groups_and_charts_go_by_the_written_day() {
    for table in [
        readings(530_000, |_, _| ""),
        readings(40_000, |month, _| if (4..11).contains(&month) { "+02:00" } else { "+01:00" }),
        readings(40_000, |_, row| if row % 2 == 0 { "Z" } else { "+02:00" }),
        readings(40_000, |_, row| if row % 2 == 0 { "-08:00" } else { "+09:00" }),
    ] {
        for (suffix, value) in [
            ("__groupby", "day"),
            ("__groupby", "quarter"),
            ("", "2025-05-26"),
            ("__less", "2025-03"),
            ("__differs", "2025-07"),
        ] {
            let [times, days] =
                ["Tid", "Dag"].map(|name| sums(&table, &format!("{name}{suffix}"), value));
            assert_eq!(times, days, "{suffix}={value}");
        }
        let rows = table.matching_rows(&Query::default()).unwrap();
        let wish =
            Wish { along: Some("Tid"), measure: Some("Belopp"), how: Some(How::Sum), by: Some("") };
        // A table in memory has no index.
        let loaded = table.load().unwrap();
        let expected = loaded.chart(&loaded.matching(&Query::default()).unwrap(), &wish).unwrap();
        assert_eq!(table.chart(&rows, &wish).unwrap(), Some(expected));
    }
}

#[test]
fn a_stray_row_or_an_empty_amount_in_an_ordered_series_is_counted_right() {
    let mut text = "Tid;Belopp\n".to_owned();
    // Each of the four days has a sum and a count of amounts.
    let mut expected = [(0, 0); 4];
    for row in 0..40_000 {
        // Every 1,001st row strays into the last day, and some rows in the second half have no
        // amount.
        let day = if row % 1_001 == 0 { 3 } else { row / 10_000 };
        let amount = (row < 20_000 || row % 777 != 0).then_some(row % 97);
        expected[day].0 += amount.unwrap_or(0);
        expected[day].1 += usize::from(amount.is_some());
        let time = format!("{:02}:{:02}:{:02}", row / 3_600, row / 60 % 60, row % 60);
        let amount = amount.map_or_default(|amount| amount.to_string());
        text.extend([format!("2025-01-0{} {time};{amount}\n", day + 1)]);
    }
    let table = TableFile::of(&read(text.as_bytes(), Hint::default()).unwrap()[0]);
    let request =
        table.request([("Tid__groupby", "day"), ("Belopp__sum", ""), ("Belopp__avg", "")]).unwrap();
    let batch = table.run(&request).unwrap().next_batch().unwrap().unwrap();
    let counted: usize = expected.iter().map(|(_, count)| count).sum();
    assert_eq!(table.tally(&request).unwrap().1.files[0].unread, 40_000 - counted as u64);
    for (day, (sum, count)) in expected.into_iter().enumerate() {
        let cells: Vec<_> = batch.table().row(day).collect();
        assert_eq!(cells[1], sum.to_string());
        let [sum, count] = [sum, count].map(|number| f64::from(u32::try_from(number).unwrap()));
        assert!((cells[2].parse::<f64>().unwrap() - sum / count).abs() < 1e-6, "{cells:?}");
    }
}
