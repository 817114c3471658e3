//! Fuzz targets, one for each parser of tables and schemas.
//!
//! They are defined here instead of in `testnet/fuzz/` so that the ordinary tests can run them too. An
//! input with several parts has a line `--` between them.
//!
//! Invariant: a target panics only if a parser violates one of its invariants.

use std::collections::BTreeSet;
use std::sync::Arc;

use flate2::Crc;

use crate::contract::{Approval, Contract, Profile};
use crate::exchange;
use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::model::table::Table;
use crate::privacy::{check_privacy, findings};
use crate::query::Query;
use crate::read::collect::{self, Api, Failure, FileFormat, PageRequest, Task};
use crate::read::input::Input;
use crate::read::pxweb::{self, Identity, Plan, ServerLimits};
use crate::read::{Hint, Unreadable, read, read_input, read_with};
use crate::redaction::{self, Action, MASK, Rule};
use crate::schema::TableSchema;
use crate::specification::Definition;
use crate::sql;
use crate::store::TableFile;
use crate::text::cell_range::CellRange;
use crate::text::days::{DayRange, DaySet};
use crate::text::period::Dated;
use crate::write::{Csv, write_csv};

/// Every target by its name, which is also the name of its fuzzer and of its corpus.
pub const TARGETS: &[Target] = &[
    ("table_archive", table_archive),
    ("table_contract", table_contract),
    ("table_geopackage", table_geopackage),
    ("table_json", table_json),
    ("table_markup", table_markup),
    ("table_notation", table_notation),
    ("table_ods", table_ods),
    ("table_packed", table_packed),
    ("table_pages", table_pages),
    ("table_parquet", table_parquet),
    ("table_pieces", table_pieces),
    ("table_px", table_px),
    ("table_pxweb", table_pxweb),
    ("table_redaction", table_redaction),
    ("table_request", table_request),
    ("table_schema", table_schema),
    ("table_shape", table_shape),
    ("table_specification", table_specification),
    ("table_text", table_text),
    ("table_xls", table_xls),
    ("table_xlsx", table_xlsx),
];

/// A name and its function.
pub type Target = (&'static str, fn(&[u8]));

/// The file for an input that has none, with a column of each common type.
const LEDGER: &[u8] = b"namn;orgnr;dag;period;belopp;klar\n\
    Provby Bygg AB;556036-0793;2024-02-29;2024-02;1 200,50;ja\n\
    Berit Zyx;121212-1212;2024-12-30;2024-12;-300,00;nej\n\
    Provby Bygg AB;556036-0793;2025-01-02;2025-01;..;ja\n";

/// Delimited text in any encoding.
pub fn table_text(data: &[u8]) {
    check_file(data, "a.csv");
}

/// JSON, GeoJSON and JSON-stat.
pub fn table_json(data: &[u8]) {
    if data.starts_with(b"{") || data.starts_with(b"[") {
        check_file(data, "a.json");
    }
}

/// A digit that selects an API, and the responses of its server in order.
pub fn table_pages(data: &[u8]) {
    const APIS: [Api; 6] =
        [Api::RowStore, Api::DataStore, Api::Features, Api::Wfs, Api::ArcGis, Api::OData];
    let Some((selector, data)) = data.split_first() else { return };
    let url = || "https://a.example/t".to_owned();

    for format in [FileFormat::Csv, FileFormat::Json] {
        let pxweb = Task::PxWeb {
            urls: [url(), url(), url(), url()],
            requests_max: 8,
            format: Some(format),
        };
        // The low three bits select the task: 0 to 5 are `APIS`, 6 is PxWeb and 7 is `Linked`.
        let task_number = selector % 8;
        let task = match APIS.get(usize::from(task_number)) {
            Some(api) => Task::Pages(*api, url(), format),
            None if task_number == 7 => Task::Pages(Api::Linked, url(), format),
            None => pxweb,
        };
        let is_flattened = selector & 0x40 != 0;
        let task = if is_flattened { Task::Flattened(Box::new(task)) } else { task };

        let mut responses = split_input(data);
        let mut spool = Vec::new();
        let mut file = Vec::new();
        let mut server = |request: &PageRequest| {
            let host =
                url::Url::parse(&request.url).map(|parsed| parsed.origin().ascii_serialization());
            assert_eq!(host.as_deref(), Ok("https://a.example"), "a link left the server");
            let body = responses.next().ok_or(Failure::Request(Some(404)))?;
            Ok(collect::PageResponse::new(request.url.clone(), None, body.to_vec()))
        };

        let Ok(table) = collect::collect(&task, &mut server, &mut spool) else { continue };
        assert!(table.assemble(&mut &*spool, &mut file).is_ok(), "the spool is unreadable");
        let is_json = serde_json::from_slice::<&serde_json::value::RawValue>(&file).is_ok();
        assert!(is_json || !table.media_type().ends_with("json"), "the file is not JSON");
    }
}

/// A PC-Axis file, without its first keyword.
pub fn table_px(data: &[u8]) {
    check_file(&[b"CHARSET=\"ANSI\";\n", data].concat(), "a.px");
}

/// The responses of a PxWeb server: some JSON, and the PC-Axis response to a query.
pub fn table_pxweb(data: &[u8]) {
    let mut parts = split_input(data);
    let json = parts.next().unwrap_or_default();
    let answer = parts.next().unwrap_or_default();
    let limits = ServerLimits::parse(json);
    assert!(limits.cells_max() != Some(0), "a limit of zero is not unknown");
    std::hint::black_box((limits.interval(), Identity::new(answer, "", &[]).compare("A", json)));
    let leads = Identity::new(answer, "", &pxweb::search_hits(json)).leads();
    let is_safe = |text: &String| !text.contains(['/', '?', '#', '&', '%', '"']);
    assert!(leads.ids.iter().chain(&leads.queries).all(is_safe), "a lead can change a URL");

    let queries = pxweb::counting_queries(json);
    let counts: Vec<_> =
        (0..queries.len()).map(|index| pxweb::count_values(json, index, answer)).collect();
    for cells_max in [1, 4, u64::MAX] {
        let Some(plan) = Plan::with_counts(json, cells_max, &counts) else {
            return assert!(!pxweb::is_description(json), "a description gives no query");
        };
        for query in queries.iter().chain([&plan.question()]) {
            assert!(
                serde_json::from_str::<serde_json::Value>(query).is_ok(),
                "a query is not JSON"
            );
        }
        if let Some(file) = plan.file(answer, "https://a.example/en/a.px") {
            check_tables(&file, "a.px", &read(&file, Hint::default()));
        }
    }
}

/// A Parquet file.
pub fn table_parquet(data: &[u8]) {
    if data.starts_with(b"PAR1") {
        check_file(data, "a.parquet");
    }
}

/// A GeoPackage, which has no checksums.
pub fn table_geopackage(data: &[u8]) {
    if data.starts_with(b"SQLite format 3") {
        check_file(data, "a.gpkg");
    }
}

/// The parts of a shapefile: shapes, attributes, projection and encoding.
pub fn table_shape(data: &[u8]) {
    let names = ["a.shp", "a.dbf", "a.prj", "a.cpg"].map(str::as_bytes);
    check_file(&stored_zip(names.into_iter().zip(split_input(data))), "a.zip");
}

/// HTML tables, and the XML workbooks of Excel 2003.
pub fn table_markup(data: &[u8]) {
    if data.starts_with(b"<") {
        check_file(data, "a.xls");
    }
}

/// A binary workbook with its container, which has no checksums.
pub fn table_xls(data: &[u8]) {
    if data.starts_with(b"\xd0\xcf\x11\xe0") {
        check_file(data, "a.xls");
    }
}

/// The parts of an xlsx file: a sheet, the strings, the styles, the workbook and its relationships.
pub fn table_xlsx(data: &[u8]) {
    const RELATIONS: &str = r#"<Relationship Id="1" Type="/worksheet" Target="sheet.xml"/>
        <Relationship Id="2" Type="/sharedStrings" Target="strings.xml"/>
        <Relationship Id="3" Type="/styles" Target="styles.xml"/>"#;
    let mut parts = split_input(data);
    let members = [
        ("xl/sheet.xml", ""),
        ("xl/strings.xml", ""),
        ("xl/styles.xml", ""),
        ("xl/workbook.xml", r#"<workbook><sheet name="Blad1" id="1"/></workbook>"#),
        ("xl/_rels/workbook.xml.rels", RELATIONS),
    ];
    let members =
        members.map(|(name, usual)| (name.as_bytes(), parts.next().unwrap_or(usual.as_bytes())));
    check_file(&stored_zip(members), "a.xlsx");
}

/// The content and the styles of an OpenDocument spreadsheet.
pub fn table_ods(data: &[u8]) {
    let names = ["content.xml", "styles.xml"].map(str::as_bytes);
    check_file(&stored_zip(names.into_iter().zip(split_input(data))), "a.ods");
}

/// A zip or gzip file, or else names and contents in turn, which are packed with valid checksums.
pub fn table_archive(data: &[u8]) {
    if data.starts_with(b"PK") || data.starts_with(b"\x1f\x8b") {
        return check_file(data, "a.zip");
    }
    let mut parts = split_input(data);
    check_file(&stored_zip(core::iter::from_fn(|| parts.next().zip(parts.next()))), "a.zip");
}

/// An encoded table, or a file and changes to its encoding. Each change is a distance of two
/// bytes from the end and a new value, so the corpus survives changes to the format.
pub fn table_packed(data: &[u8]) {
    let mut parts = split_input(data);
    let file = parts.next().unwrap_or_default();
    let changes = parts.next().unwrap_or_default();
    let tables = read(file, Hint::default()).unwrap_or_default();
    let mut changed = tables.first().map_or_default(Table::encode);
    for &[low, high, value] in changes.as_chunks::<3>().0 {
        if let Some(byte) = changed.iter_mut().nth_back(u16::from_le_bytes([low, high]).into()) {
            *byte = value;
        }
    }
    for table in [data, &changed].into_iter().filter_map(|bytes| Table::decode(bytes).ok()) {
        check_table(&table);
    }
    let range = 0..changed.len() as u64;
    if let Ok(file) = TableFile::open(Arc::new(changed), range) {
        query_stored(&file);
    }
}

/// Runs each kind of request. A damaged table may refuse any of them.
fn query_stored(file: &TableFile) {
    for field in file.fields().iter().take(4) {
        let words = ["sort", "groupby", "count", "sum", "avg", "min", "isnotnull", "greater"];
        for (word, value) in words.into_iter().map(|word| (word, "1")).chain([("groupby", "year")])
        {
            let name = format!("{}__{word}", field.key());
            let request = file.request([(&*name, value), ("_search", "1")]).unwrap_or_default();
            drop(file.run(&request).and_then(|mut cursor| cursor.next_batch()));
        }
    }
}

/// A Table Schema, a CSVW file or a signed schema, and the file that is read by it.
pub fn table_schema(data: &[u8]) {
    const FILE: &[u8] = b"Kod;Dag;Antal\n0164;3/4/2024;1,250\n0020;5/6/2024;-999\n";
    let mut parts = split_input(data);
    let schema = parts.next().unwrap_or_default();
    let file = parts.next().unwrap_or(FILE);
    let imported = exchange::import(schema).map(|imported| imported.tables).ok();
    let signed = serde_json::from_slice::<TableSchema>(schema).map(|one| vec![one]).ok();
    for schemas in imported.into_iter().chain(signed) {
        check_tables(file, "a.csv", &read_with(file, Hint::default(), &schemas));
    }
}

/// A specification as a schema file or in its signed form, a data file, and files of aliases.
pub fn table_specification(data: &[u8]) {
    let mut parts = split_input(data);
    let schema = parts.next().unwrap_or_default();
    let file = parts.next().unwrap_or_default();
    let aliases: Vec<&[u8]> = parts.collect();
    let imported = Definition::import(schema, &aliases).map(|(definition, _)| definition);
    for definition in imported.into_iter().chain(Definition::decode(schema)) {
        let decoded = Definition::decode(&definition.encode());
        assert_eq!(decoded.as_ref(), Ok(&definition), "the signed form gives another definition");
        assert!(definition.to_table_schema().is_object(), "the export is no schema");
        for table in read(file, Hint::default()).unwrap_or_default() {
            let Ok(conformed) = definition.conform(&TableFile::of(&table)) else { continue };
            assert_eq!(conformed.part.rows(), table.rows(), "a row is lost or doubled");
            let stored = Table::decode(&conformed.part.encode()).expect("a part can be stored");
            for column in stored.columns() {
                let distinct: BTreeSet<&str> = column.different().collect();
                assert_eq!(distinct.len(), column.different().count(), "a value is stored twice");
            }
        }
    }
}

/// A byte that selects the size of the pieces, and rows of delimited text. Reading them in pieces
/// gives the same table as reading them whole.
pub fn table_pieces(data: &[u8]) {
    let Some((size, rows)) = data.split_first() else { return };
    let file = [b"nr;belopp;text\n", &*b"1;2,50;a\n".repeat(10), rows].concat();
    // The dialect is stated, because such small pieces are too short to infer it from.
    let mut schema = TableSchema::default();
    schema.dialect.delimiter = Some(';');
    schema.dialect.backslash_escapes = Some(size % 2 == 1);
    let schemas = [schema];
    let Ok(whole) = read_input(&file.as_slice().into(), Hint::default(), &schemas) else { return };
    let input = Input::new(&file, file.len()).with_piece_bytes(32 + usize::from(size / 4));
    assert_eq!(read_input(&input, Hint::default(), &schemas), Ok(whole));
}

/// Lines with a cell range, a coordinate system or a period. Each survives a round trip.
pub fn table_notation(data: &[u8]) {
    let Ok(text) = str::from_utf8(data) else { return };
    let mut periods = Vec::new();
    for line in text.lines().take(8) {
        if let Some(range) = CellRange::parse(line) {
            assert!(range.contains(range.first_row, *range.columns.start()), "an empty range");
            assert_eq!(CellRange::parse(&range.to_string()), Some(range));
        }
        if let Some(crs) = Crs::parse(line) {
            assert_eq!(Crs::parse(&crs.to_string()), Some(crs));
        }
        assert!(Dated::parse(line).is_none_or(|name| !name.period.is_empty()));
        periods.extend(
            [false, true].into_iter().filter_map(|month_first| DayRange::parse(line, month_first)),
        );
    }

    for period in &periods {
        assert!((1..=366).contains(&period.length()), "empty, or longer than a year");
        assert_eq!(period.widened(3).overlap(*period), Some(*period), "widening loses days");
        for (text, day) in period.iso_days().iter().zip([period.first, period.last]) {
            assert!(
                DayRange::parse(text, false).is_none_or(|range| range == DayRange::new(day, day))
            );
        }
    }

    let days = DaySet::from_iter(periods);
    let json = serde_json::to_vec(&days).expect("a set can be stored");
    assert_eq!(serde_json::from_slice(&json).ok().as_ref(), Some(&days));
    assert_eq!(days.complement().complement(), days);
    assert!(days.holes().intersection(&days).is_empty(), "a day is also a hole");
}

/// Lines of `name=value` with the parameters of a request, and a file. The result has as many rows
/// as it announces, and no name or value gets out of its quotes in the request's SQL.
pub fn table_request(data: &[u8]) {
    let mut parts = split_input(data);
    let Ok(parameters) = str::from_utf8(parts.next().unwrap_or_default()) else { return };
    for table in read(parts.next().unwrap_or(LEDGER), Hint::default()).unwrap_or_default() {
        let file = TableFile::of(&table);
        let parameters = parameters.lines().filter_map(|line| line.split_once('='));
        let Ok(request) = file.request(parameters) else { continue };
        assert_quoted(&sql::statement(&file, "t", &request));
        let Ok(mut cursor) = file.run(&request) else { continue };
        assert!(cursor.matching_rows() <= table.rows(), "more rows match than there are");
        let announced = cursor.remaining();
        let mut rows = 0;
        while let Some(batch) = cursor.next_batch().expect("the table is not damaged") {
            rows += batch.table().rows();
        }
        assert_eq!(rows, announced);
    }
}

/// Checks that every quote is closed, and that only the first line can be a comment.
fn assert_quoted(statement: &str) {
    let (_, mut rest) = statement.split_once("SELECT ").expect("the statement is a query");
    loop {
        let (bare, quoted) = rest.split_at(rest.find(['"', '\'']).unwrap_or(rest.len()));
        let has_mark = [";", "--", "/*", "\\", "$", "`"].iter().any(|mark| bare.contains(mark));
        assert!(bare.is_ascii() && !has_mark, "text outside quotes: {statement}");
        let Some((quote, quoted)) = quoted.split_at_checked(1) else { return };
        (_, rest) = quoted.split_once(quote).expect("every quote is closed");
    }
}

/// Editions of a file. Their contract can be stored, and then gives the same results.
pub fn table_contract(data: &[u8]) {
    let mut contract = Contract::default();
    for (day, bytes) in (20_000..).zip(split_input(data).take(6)) {
        let tables = read(bytes, Hint::default()).unwrap_or_default();
        let files: Vec<_> = tables.iter().map(TableFile::of).collect();
        let edition = Profile::measure(&files, &findings(&tables), bytes, day)
            .expect("the tables are not damaged");
        let deviations = contract.check(&edition);
        assert!(contract.has_table() || deviations.is_empty(), "a first edition deviates");
        let approval = if deviations.is_empty() { Approval::Automatic } else { Approval::Reviewed };
        contract.learn(&edition, approval);
        let json = serde_json::to_vec(&contract).expect("a contract can be stored");
        let stored: Contract = serde_json::from_slice(&json).expect("a contract can be read");
        assert_eq!(stored.terms(), contract.terms(), "other terms after a restart");
        assert_eq!(stored.check(&edition), contract.check(&edition));
    }
}

/// Redaction rules as JSON, the name of the new file, and the original.
pub fn table_redaction(data: &[u8]) {
    let mut parts = split_input(data);
    let rules = serde_json::from_slice::<Vec<Rule>>(parts.next().unwrap_or_default());
    let name = String::from_utf8_lossy(parts.next().unwrap_or(b"a.csv")).into_owned();
    let original = parts.next().unwrap_or(LEDGER);
    let mut task = redaction::Task { name, ..redaction::Task::default() };
    if !rules.is_ok_and(|rules| task.redaction.add(&rules).is_ok()) {
        return;
    }
    let run = |task: &redaction::Task| {
        let mut file = Vec::new();
        redaction::redact(&original.into(), task, &mut file).ok().map(|report| (report, file))
    };
    let Some((report, file)) = run(&task) else { return };
    if report.misfit.is_some() {
        return assert!(file.is_empty(), "a file was written although a rule does not fit");
    }

    task.redaction.rules.reverse();
    assert!(run(&task).is_some_and(|(_, other)| other == file), "the order of the rules matters");
    let state = serde_json::to_vec(&report.next).expect("the state can be stored");
    assert_eq!(serde_json::from_slice(&state).ok(), Some(report.next));

    let hint = Hint { name: Some(&task.name), media_type: None };
    if let Ok([before]) = read(original, hint).as_deref()
        && let Ok([after]) = read_with(&file, hint, &report.schemas).as_deref()
    {
        check_redacted(before, after, &task.redaction.rules);
    }
}

/// Checks that a redacted table has no new row, and no cell that only left-out columns had.
fn check_redacted(before: &Table, after: &Table, rules: &[Rule]) {
    assert!(after.rows() <= before.rows(), "the redacted file has more rows");
    let dropping = rules.iter().filter(|rule| rule.action == Action::DropColumns);
    let names: Vec<&str> = dropping.flat_map(|rule| &rule.columns).map(String::as_str).collect();
    let (dropped, kept): (Vec<_>, Vec<_>) =
        before.columns().iter().partition(|column| names.contains(&column.key()));
    let private: BTreeSet<&str> = dropped.iter().flat_map(|column| column.different()).collect();
    let public: String = kept.iter().flat_map(|column| column.different()).chain([MASK]).collect();
    for cell in after.columns().iter().flat_map(Column::different) {
        assert!(!private.contains(cell) || public.contains(cell), "{cell:?} was published");
    }
}

/// Checks a file's tables, and that their own schemas give the same cells again.
fn check_file(bytes: &[u8], name: &str) {
    let hint = Hint { name: Some(name), media_type: None };
    let tables = read(bytes, hint);
    check_tables(bytes, name, &tables);
    let Ok(tables) = tables else { return };
    let schemas: Vec<TableSchema> = tables.iter().map(Table::schema).collect();
    let reread = read_with(bytes, hint, &schemas).expect("a file can be read by its own schemas");
    assert_eq!(reread.len(), tables.len(), "the schemas give other tables");
    for (table, reread) in tables.iter().zip(&reread) {
        let size = |table: &Table| (table.rows(), table.columns().len());
        assert_eq!(size(table), size(reread), "the schema gives another size");
        for (column, reread) in table.columns().iter().zip(reread.columns()) {
            let mut rows = 0..column.codes.len().max(reread.codes.len());
            assert_eq!(column.key(), reread.key(), "the schema gives another column");
            assert!(rows.all(|row| column.value(row) == reread.value(row)), "the cells differ");
        }
    }
}

fn check_tables(bytes: &[u8], name: &str, tables: &Result<Vec<Table>, Unreadable>) {
    check_privacy(bytes, name, tables);
    let mut sources = BTreeSet::new();
    for table in tables.iter().flatten() {
        assert!(sources.insert(&table.source), "two tables have the source {:?}", table.source);
        check_table(table);
    }
}

/// Checks that a table survives encoding, and that its first page can be written.
fn check_table(table: &Table) {
    assert!(Table::decode(&table.encode()).as_ref() == Ok(table), "decoding gives another table");
    let query = Query::parse([("_size", "5")]).expect("the query is valid");
    let page = table.query(&query).expect("a query without columns fits every table");
    write_csv(&page, Csv::Comma, &mut std::io::sink()).expect("a sink accepts everything");
}

fn split_input(data: &[u8]) -> impl Iterator<Item = &[u8]> {
    const SEPARATOR: &[u8] = b"\n--\n";
    let mut rest = Some(data);
    core::iter::from_fn(move || {
        let data = rest?;
        let end = data.windows(SEPARATOR.len()).position(|window| window == SEPARATOR);
        rest = end.and_then(|end| data.get(end + SEPARATOR.len()..));
        data.get(..end.unwrap_or(data.len()))
    })
}

/// Packs names and contents without compression.
fn stored_zip<'a>(members: impl IntoIterator<Item = (&'a [u8], &'a [u8])>) -> Vec<u8> {
    let le_u16 = |number: usize| u16::try_from(number).unwrap_or(u16::MAX).to_le_bytes();
    let le_u32 = |number: usize| u32::try_from(number).unwrap_or(u32::MAX).to_le_bytes();
    let mut bytes = Vec::new();
    let mut directory = Vec::new();
    let mut count = 0;
    for (name, content) in members {
        let mut checksum = Crc::new();
        checksum.update(content);
        let sizes = [checksum.sum().to_le_bytes(), le_u32(content.len()), le_u32(content.len())];
        let shared_header =
            [&[0; 10][..], sizes.as_flattened(), &le_u16(name.len()), &[0; 2]].concat();
        let offset = le_u32(bytes.len());
        bytes.extend([b"PK\x03\x04", &*shared_header, name, content].concat());
        directory.extend([b"PK\x01\x02\0\0", &*shared_header, &[0; 10], &offset, name].concat());
        count += 1;
    }
    let count = le_u16(count);
    let directory_size_and_offset = [le_u32(directory.len()), le_u32(bytes.len())];
    let end_record = [
        b"PK\x05\x06\0\0\0\0",
        &count[..],
        &count,
        directory_size_and_offset.as_flattened(),
        &[0; 2],
    ]
    .concat();
    [bytes, directory, end_record].concat()
}
