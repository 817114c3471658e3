//! Every limit of this crate, each with its reason.
//!
//! Invariant: the memory and time spent on a file are proportional to its length and never exceed
//! these limits.

/// The longest file that is read: a large city's supplier ledger for ten years.
pub const FILE_BYTES_MAX: usize = 1024 * 1024 * 1024;

/// The most columns, which is the limit of an Excel sheet.
pub const COLUMNS_MAX: usize = 16_384;

/// The most cells in the tables of a file, up to the last value of each column. They take up to 4
/// bytes each while the file is read, which is as much as the longest file.
pub const CELLS_MAX: usize = 256 * 1024 * 1024;

/// The most bytes of distinct values in the tables of a file. It leaves room for legacy encodings
/// and geometries, which grow when they are read, and keeps offsets within 32 bits.
pub const VALUE_BYTES_MAX: usize = 2 * FILE_BYTES_MAX;

/// The most cells of a table for each byte of its file, beyond a free allowance of a million. A
/// cell takes at least its delimiter, so only crafted rows of very uneven length have more.
pub const CELLS_PER_BYTE_MAX: usize = 4;

/// The text that any download may have, whatever its file and its number of cells. A whole
/// catalogue may be as large.
pub const EXPORT_BYTES_MIN: u64 = 64 * 1024 * 1024;

/// The text that a download may have for each byte of its file. Compression explains this much.
pub const EXPORT_BYTES_PER_FILE_BYTE: u64 = 16;

/// The text that a download may have for each of its cells; a ledger has 12 bytes. Only a result
/// that exceeds all three limits is refused: a small file that repeats a long value in many rows.
pub const EXPORT_BYTES_PER_CELL: u64 = 512;

/// The memory for the rows of a Parquet row group, which is written one column at a time. It holds
/// over 100,000 rows of a ledger.
pub const EXPORT_ROW_GROUP_BYTES: usize = 16 * 1024 * 1024;

/// The most column chunks (columns times row groups) of a Parquet download. Their metadata, about
/// 600 bytes each, stays in memory until the footer is written.
pub const EXPORT_COLUMN_CHUNKS_MAX: u64 = 65_536;

/// The most tables that are read from one file. Workbooks with a sheet for each
/// municipality have 290.
pub const TABLES_MAX: usize = 400;

/// The maximum compression ratio of a file. Sheets with only zeros reach 60; the format itself
/// would allow 1,000.
pub const INFLATION_MAX: u64 = 100;

/// The unpacked size that any compressed file may have, however short it is.
pub const INFLATED_BYTES_MIN: u64 = 16 * 1024 * 1024;

/// The most bytes that are unpacked into memory from one file: as much as the longest file.
pub const INFLATED_BYTES_MAX: u64 = FILE_BYTES_MAX as u64;

/// The most bytes of XML in a workbook, which is parsed while it is unpacked. A full sheet of
/// 1,048,576 rows takes 45 MB for each column in xlsx, and 130 MB in OpenDocument.
pub const WORKBOOK_XML_BYTES_MAX: u64 = 4 * INFLATED_BYTES_MAX;

/// How many bytes of XML a workbook may have for each of its own. OpenDocument cells have long
/// tags and no references, so a repetitive sheet is compressed far more than other files.
pub const WORKBOOK_INFLATION_MAX: u64 = 400;

/// The most XML that the privacy check holds without reaching the end of a row. A row with a value
/// in every column takes 2 MB.
pub const PRIVACY_ROW_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The most members of an archive that are read.
pub const ENTRIES_MAX: usize = 4_096;

/// The most unreadable members of an archive that are named in warnings. Others are counted, so
/// that there is room for the warnings about the table itself.
pub const UNREAD_MEMBERS_NAMED_MAX: usize = 10;

/// The most rows of a table that is taken for notes or field descriptions. Surveys have a few
/// hundred fields.
pub const DOCUMENTATION_ROWS_MAX: usize = 1_000;

/// The longest number format that pads a code, since it is repeated in every cell. An IBAN with
/// spaces has 42 characters.
pub const CODE_PATTERN_CHARS_MAX: usize = 48;

/// The longest format code that is made of an OpenDocument number style. It is Excel's limit.
pub const FORMAT_CODE_BYTES_MAX: usize = 255;

/// The longest chain of cell styles that inherit a number format. Real chains have three.
pub const STYLE_DEPTH_MAX: usize = 8;

/// The most archives and documents inside each other that the privacy check opens. A workbook
/// embedded in a document in a compressed tar archive in a zip file has five levels.
pub const PRIVACY_DEPTH_MAX: usize = 8;

/// The most files that the privacy check opens in all archives of one file: four full archives.
pub const PRIVACY_PARTS_MAX: usize = 4 * ENTRIES_MAX;

/// The most distinct numbers that the privacy check compares at a time, which take 50 MB.
/// Further numbers form a new sample.
pub const PRIVACY_SAMPLE_MAX: usize = 900_000;

/// The most groups of similar numbers that the privacy check keeps apart: one for each column of
/// the widest sheet. Further numbers share a group.
pub const PRIVACY_GROUPS_MAX: usize = COLUMNS_MAX;

/// The length of the sample from which a delimiter is detected. It holds thousands of rows, and
/// every delimiter is tried on them.
pub const SAMPLE_BYTES: usize = 1024 * 1024;

/// The number of rows after any comments that are searched for the header. The titles above a table
/// fit on a page.
pub const HEAD_ROWS: usize = 60;

/// How many rows at the end may be notes. Exports of official statistics can have over a hundred.
pub const FOOT_ROWS: usize = 200;

/// The most rows that together name the columns. Printed tables have up to four levels.
pub const HEADER_ROWS_MAX: usize = 8;

/// The number of rows that are compared with a possible header or note, enough to show the typical
/// row.
pub const LAYOUT_SAMPLE_ROWS: usize = 200;

/// How many columns are examined to find the header and the notes. More add time, not evidence.
pub const LAYOUT_SAMPLE_COLUMNS: usize = 128;

/// How many of a file's first rows are kept for choosing a header: those that are searched for
/// one, and some data below them.
pub const HEAD_PREVIEW_ROWS: usize = HEAD_ROWS + 10;

/// How many cells of each such row are kept: as many as fit on a page.
pub const HEAD_PREVIEW_CELLS: usize = 26;

/// How many characters of each such cell are kept: enough to recognise a column name.
pub const HEAD_PREVIEW_CHARS: usize = 60;

/// How much non-ASCII text is given to the encoding detector, which tries 27 encodings on it.
pub const ENCODING_SAMPLE_BYTES: usize = 32 * 1024;

/// The most lines in one quoted cell. A longer cell is assumed to begin with an unclosed quotation
/// mark.
pub const CELL_LINES_MAX: usize = 2_000;

/// How deep a Parquet schema or a geometry may be nested. Real ones have under ten levels, and
/// both are read by recursion.
pub const NESTING_MAX: usize = 32;

/// The longest footer of a Parquet file: enough for 100,000 column chunks.
pub const PARQUET_FOOTER_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The longest decimal number in a Parquet file: 76 digits, the most that Arrow has.
pub const PARQUET_DECIMAL_BYTES_MAX: usize = 32;

/// How many cells and bytes may be read from a GeoPackage for each of its own bytes. Stored values
/// take at most two; the rest is for the default values of columns that were added later.
pub const SQLITE_WORK_PER_BYTE_MAX: usize = 8;

/// The most tables, indexes and triggers in a GeoPackage, and the most rows in one of its metadata
/// tables. A layer with a spatial index has some 15 objects, and rarely describes 50 columns.
pub const SQLITE_OBJECTS_MAX: usize = 50 * TABLES_MAX;

/// The longest SQL statement in the schema of a GeoPackage: 500 bytes for each of the 2,000 columns
/// that SQLite allows in a table.
pub const SQLITE_STATEMENT_BYTES_MAX: usize = 1_000_000;

/// How many keys deep in a JSON file tables are looked for. Each level parses its text again.
pub const JSON_DEPTH_MAX: usize = 8;

/// A sparse JSON-stat dataset with at most this many cells gets a row for each, so that missing
/// values show as gaps.
pub const SPARSE_CELLS_MIN: usize = 10_000;

/// A larger sparse dataset gets a row for each cell only if it has at most this many cells for
/// each stated one. Otherwise the empty rows would take most of the memory.
pub const SPARSE_FILL_MAX: usize = 4;

/// The most bytes of mandatory notes that are shown with one table: five pages of text. They are
/// signed with its schema.
pub const MANDATORY_NOTE_BYTES_MAX: usize = 16 * 1024;

/// The most holes of one shape whose outer ring is searched for. Each search visits every point of
/// the shape. Further holes belong to the preceding outer ring, as most programs write them.
pub const HOLE_SEARCHES_MAX: usize = 64;

/// The most notes about one table, and findings of one kind. People would not read more.
pub const NOTES_MAX: usize = 30;

/// The most columns that get a warning of their own, for each cause. The others are counted in one
/// further warning, so that the warnings about a wide table fit within [`NOTES_MAX`].
pub const WARNED_COLUMNS_MAX: usize = 5;

/// The most characters of a file that are repeated in a note.
pub const EXCERPT_CHARS: usize = 200;

/// The most lines of a chart: more cannot be told apart.
pub const CHART_LINES_MAX: usize = 6;

/// The number of bars that a chart shows of a longer list: they fit a screen.
pub const CHART_BARS_MAX: usize = 20;

/// The most bars of a chart that then leaves none out: Sweden's 21 counties, and a few more.
pub const CHART_ALL_BARS_MAX: usize = 25;

/// The most positions with rows on a line, which is about one for each pixel. Earlier ones are
/// left out.
pub const CHART_STEPS_MAX: usize = 1_000;

/// The most points on all lines of a chart, which keeps a page below 100 kB.
pub const CHART_POINTS_MAX: usize = 2_400;

/// The most positions of a [`Summary`](crate::Summary), which lists empty ones too: the days of
/// 27 years.
pub const SUMMARY_STEPS_MAX: usize = 10_000;

/// The longest label of a position on a line. A date with a time has 16 bytes.
pub const CHART_STEP_BYTES_MAX: usize = 32;

/// The longest name, unit or value in a chart: an excerpt of four-byte characters fits.
pub const CHART_TEXT_BYTES_MAX: usize = 1_024;

/// The most columns that a chart fixes, and the most totals that it names. Official statistics
/// rarely have more than six variables.
pub const CHART_FIXED_MAX: usize = 16;

/// The most columns that are examined for a chart. The first ones show a table's subject.
pub const CHART_COLUMNS_EXAMINED: usize = 200;

/// The most groups that a chart of a stored table keeps apart, such as distinct timestamps or the
/// bars from which the largest are chosen. Each takes about 130 bytes.
pub(crate) const CHART_GROUPS_MAX: usize = 1_000_000;

/// The most cells that are examined for one axis of a default chart, which takes a tenth of a
/// second.
pub const CHART_CELLS_EXAMINED: usize = 40_000_000;

/// The most columns that are tried as the axis of a default chart.
pub const CHART_AXES_TRIED: usize = 4;

/// The most distinct values of a column that are searched for totals: all districts of Sweden.
pub const TOTALS_SEARCHED_MAX: u32 = 10_000;

/// The longest schema file that is imported. A described column takes some 300 bytes, so this
/// holds thousands.
pub const SCHEMA_BYTES_MAX: usize = 1024 * 1024;

/// The most bytes that the tables and columns of a schema file may inherit in all. A property at
/// the top of the file is copied to each column, which would otherwise multiply its size.
pub const SCHEMA_INHERITED_BYTES_MAX: usize = 4 * SCHEMA_BYTES_MAX;

/// The largest encoded specification, which is half a record. England's brownfield schema with
/// 450 aliases takes a tenth.
pub const DEFINITION_BYTES_MAX: usize = 256 * 1024;

/// The most columns of a specification. Each is stored for every publisher's rows.
pub const TERMS_MAX: usize = 256;

/// The most columns of a multi-file table. Each has a cell for every row, even if few files have it.
pub(crate) const MULTI_FILE_COLUMNS_MAX: usize = 1_024;

/// The longest name of a specification's column. Each deviating row repeats it.
pub const TERM_NAME_BYTES_MAX: usize = 200;

/// The longest allowed value, unit or replacement. It may take the place of every short cell.
pub const TERM_VALUE_BYTES_MAX: usize = 500;

/// The most files of aliases for one specification. Two are usual: columns and values.
pub const ALIAS_FILES_MAX: usize = 8;

/// The most regular expressions of a specification. Each is compiled for every file.
pub const PATTERNS_MAX: usize = 100;

/// The longest regular expression of a specification, which bounds the time to parse it.
pub const PATTERN_BYTES_MAX: usize = 1_000;

/// How large such an expression may become: ten Unicode classes such as `\w`.
pub const PATTERN_COMPILED_BYTES_MAX: usize = 512 * 1024;

/// The longest cell that an alias with a regular expression replaces. Longer ones are prose.
pub const PATTERN_CELL_BYTES_MAX: usize = 1_000;

/// The most steps of a specification's regular expressions for one table, which is some seconds.
/// A step is a byte of a distinct value, times the states where no automaton can be used.
pub const PATTERN_WORK_MAX: u64 = 1 << 31;

/// The most deviations that are named in one row, so that the text stays short.
pub const ROW_DEVIATIONS_MAX: usize = 20;

/// The most examples of one deviation, enough to show the problem.
pub const DEVIATION_EXAMPLES_MAX: usize = 5;

/// The most rows that are listed in the difference between two editions. People would not read
/// more. The counts cover all rows.
pub const DIFFERENCE_ROWS_MAX: usize = 200;

/// The most bytes of the cells that are listed in a difference, so that it fits on a page however
/// wide the table is.
pub const DIFFERENCE_BYTES_MAX: usize = 256 * 1024;

/// The most filters in one query, each of which scans all rows. It allows two for every column that
/// a page can filter by, with a margin.
pub const FILTERS_MAX: usize = 64;

/// The most entries of a list that are joined into one value without quotes. An address has five.
pub(crate) const LIST_ENTRIES_JOINED_MAX: usize = 16;

/// The most words in one search. Each takes one bit of an integer, and people type fewer.
pub const SEARCH_WORDS_MAX: usize = 16;

/// The maximum compiled size of a regular expression. A generated expression for a range of numbers
/// takes a tenth.
pub const EXPRESSION_BYTES_MAX: usize = 64 * 1024;

/// The limit on the sizes of a query's regular expressions, each multiplied by the bytes that it is
/// run on. In the worst case every state is tried at every character, which takes a few seconds.
pub const EXPRESSION_WORK_MAX: usize = 1 << 34;

/// The most memory of a table that is loaded whole, for a difference: 600,000 rows of a ledger.
/// Queries and charts have no such limit.
pub const LOADED_BYTES_MAX: u64 = 72 * 1024 * 1024;

/// The most files in a combined table: four and a half years of monthly files from each of 290
/// municipalities.
pub const COMBINED_PARTS_MAX: usize = 16_000;

/// The most rows of a combined table. A year of all municipalities' ledgers has 150 million.
pub const COMBINED_ROWS_MAX: u64 = 200_000_000;

/// The most cells of a combined table, with the columns that it adds.
pub(crate) const COMBINED_CELLS_MAX: u64 = 32 * COMBINED_ROWS_MAX;

/// The most rows of one publisher in a combined table. Merging takes up to 20 bytes of memory for each.
pub(crate) const COMBINED_PUBLISHER_ROWS_MAX: u64 = 20_000_000;

/// The most bytes in the longest cell of each file of a combined table, added up over the files.
/// Merging holds at least one cell of every file.
pub const COMBINED_LONGEST_BYTES_MAX: u64 = 48 * 1024 * 1024;

/// The longest head of a stored table: 2 kB for each of the most columns.
pub const STORED_HEAD_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The most points and vertices that are read for a map: 24 MB. A row without any counts as one.
pub const MAP_VERTICES_MAX: usize = 1_000_000;

/// The most text of geometries that is read for a map: all municipal borders in detail, four times.
pub const MAP_GEOMETRY_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The most rows that decide the order and the system of a table's coordinates. They are read for
/// every map, however few rows it shows.
pub const MAP_SAMPLE_ROWS: usize = 20_000;

/// The longest cell or row that a query reads. A detailed outline of Sweden takes a third.
pub const CELL_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The most text in a batch of rows, unless one row has more.
pub const BATCH_BYTES: usize = 8 * 1024 * 1024;

/// The most cells in a batch of rows. Each takes up to 24 bytes while it is read.
pub const BATCH_CELLS: usize = 512 * 1024;

/// The most distinct numbers that a sum parses, which takes under a millisecond. A column with more
/// stores the number in each row.
pub const PARSED_NUMBERS_MAX: u32 = 16 * 1024;

/// The most digits of numbers that are summed exactly, with as many decimals as the column's
/// longest. The sum of the most rows then fits the 38 digits of 128 bits.
pub const EXACT_DIGITS_MAX: u8 = 29;

/// The most groups of a result: 6,000 suppliers by month for three years.
pub const GROUPS_MAX: usize = 250_000;

/// The most rows that remain when duplicates are removed. Finding them takes 30 MB.
pub const DISTINCT_ROWS_MAX: usize = 1_500_000;

/// The most distinct numbers among which spellings such as `1.5` and `1.50` are found equal when a
/// set of rows is sorted. Each takes four bytes.
pub const SPELLINGS_MAX: u32 = 1024 * 1024;

/// The numbers of distinct texts with which a nearly unique column is stored unsorted. Fewer are
/// quick to sort. The order of more, at four bytes each, would not fit a node's cache of tables.
pub(crate) const UNSORTED_VALUES: core::ops::RangeInclusive<u32> =
    if cfg!(test) { 32 } else { 32 * 1024 }..=5_800_000;

/// The longest text of an unsorted column. It bounds the memory of a query that sorts them.
pub(crate) const UNSORTED_VALUE_BYTES_MAX: u32 = 1_024;

/// The most texts of unsorted columns that the minimums and maximums of one query put in order: a
/// minimum and a maximum of each of three of the largest columns. Each takes four bytes.
pub(crate) const RANKED_VALUES_MAX: usize = 6 * *UNSORTED_VALUES.end() as usize;

/// The most cells of a grouped result, which is held in memory.
pub const GROUP_CELLS_MAX: usize = 1_000_000;

/// The most text in the names of the groups of a result, and in its minima and maxima.
pub const GROUP_TEXT_BYTES_MAX: u64 = 16 * 1024 * 1024;

/// The most values that the medians and distinct counts of one request hold, in about 64 MB.
pub(crate) const LISTED_VALUES_MAX: usize = 8_000_000;

/// The most cells of a table whose periods are joined or unpivoted for a chart, which takes a copy.
pub(crate) const CHART_RESHAPED_CELLS_MAX: usize = 2_000_000;

/// The most values of a ranking: more than there are municipalities.
pub(crate) const RANKED_MAX: usize = 400;

/// The most rows that are searched for unlabelled totals and for labels that are written once.
/// Larger tables come from systems, which write neither.
pub(crate) const HANDMADE_ROWS_MAX: usize = 100_000;

/// The most columns whose labels are filled down. Each takes memory for every row.
pub(crate) const FILLED_COLUMNS_MAX: usize = 8;

/// The most editions whose figures a contract remembers: over a month of nights, in about 100 kB.
pub const REMEMBERED_EDITIONS_MAX: usize = 40;

/// The most columns of a file whose magnitudes, values and dates a contract follows. Each takes about
/// 700 bytes. The other rules cover all columns.
pub const PROFILED_COLUMNS_MAX: usize = 1_000;

/// The most distinct values of a table whose hashes are in memory while it is measured: 32 MB. In a
/// larger table, an old edition may be recognised only by its dates, or if it is identical.
pub const PROFILED_VALUES_MAX: usize = 8_000_000;

/// The most identity numbers in an edition that a contract remembers as accepted, in about 200 kB.
/// With more, every edition needs a review.
pub const ACCEPTED_FINDINGS_MAX: usize = 10_000;

/// The most redaction rules of one file. Each left-out column is a rule.
pub const REDACTION_RULES_MAX: usize = 200;

/// The most bytes of those rules as JSON.
pub const REDACTION_BYTES_MAX: usize = 16_000;

/// The most damaged rows that a redaction remembers as reviewed. With as many, every edition is held.
pub(crate) const BROKEN_ROWS_MAX: usize = 1_000;
