//! The types of the records in a workbook's streams, named as in Excel's file format, BIFF.

/// The beginning and the end of the global records, of a sheet or of a chart.
pub(super) const BOF: u64 = 0x0809;
pub(super) const EOF: u64 = 0x000a;
/// The rest of the record before it.
pub(super) const CONTINUE: u64 = 0x003c;

/// The workbook is encrypted.
pub(super) const FILE_PASS: u64 = 0x002f;
/// The year from which dates are counted.
pub(super) const DATE_MODE: u64 = 0x0022;
/// A custom number format.
pub(super) const FORMAT: u64 = 0x041e;
/// A cell style, which refers to a number format.
pub(super) const XF: u64 = 0x00e0;
pub(super) const BOUND_SHEET: u64 = 0x0085;
/// The shared strings, and their index.
pub(super) const SST: u64 = 0x00fc;
pub(super) const EXT_SST: u64 = 0x00ff;
/// The drawing group, which holds the images.
pub(super) const DRAWING_GROUP: u64 = 0x00eb;

pub(super) const ROW: u64 = 0x0208;
pub(super) const COL_INFO: u64 = 0x007d;
/// A comment.
pub(super) const NOTE: u64 = 0x001c;
pub(super) const MERGED_CELLS: u64 = 0x00e5;

/// A cell with a shared string.
pub(super) const LABEL_SST: u64 = 0x00fd;
/// A cell with its own text, without and with formatting runs after it.
pub(super) const LABEL: u64 = 0x0204;
pub(super) const RICH_LABEL: u64 = 0x00d6;
pub(super) const NUMBER: u64 = 0x0203;
/// A number that is packed into four bytes, and several adjacent ones.
pub(super) const RK: u64 = 0x027e;
pub(super) const MUL_RK: u64 = 0x00bd;
pub(super) const BOOL_ERR: u64 = 0x0205;
pub(super) const FORMULA: u64 = 0x0006;
/// The text result of the formula before it.
pub(super) const STRING: u64 = 0x0207;

/// A field of a pivot cache, and a number in it.
pub(super) const PIVOT_FIELD: u64 = 0x00c7;
pub(super) const PIVOT_NUMBER: u64 = 0x00c9;
/// A row of cached values from a linked workbook.
pub(super) const LINKED_CELLS: u64 = 0x005a;
