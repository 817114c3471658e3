//! The kinds of warning, and their codes in the API and in stored tables.
//!
//! Invariant: a released code never changes. The manual explains each of them.

macro_rules! warning_codes {
    ($($variant:ident = $code:literal,)*) => {
        /// A kind of warning about a table or a result. Kinds are ordered by their codes.
        #[doc(hidden)]
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
        #[non_exhaustive]
        pub enum WarningCode {
            $($variant,)*
        }

        impl WarningCode {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$variant,)*];

            /// Returns the code that programs see.
            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $code,)*
                }
            }
        }
    };
}

warning_codes! {
    AliasConflict = "alias-conflict",
    AliasForOneFile = "alias-for-one-file",
    AmbiguousDate = "ambiguous-date",
    AmbiguousNumber = "ambiguous-number",
    AnotherTable = "another-table",
    Approximate = "approximate",
    CellCount = "cell-count",
    CellTooLarge = "cell-too-large",
    CellsLeftOut = "cells-left-out",
    ColumnsDiffer = "columns-differ",
    ColumnsLeftOut = "columns-left-out",
    ConformanceNotChecked = "conformance-not-checked",
    CoordinateOrder = "coordinate-order",
    CoordinateSystem = "coordinate-system",
    CountedOnce = "counted-once",
    CurrencyInCells = "currency-in-cells",
    DelimiterGuessed = "delimiter-guessed",
    DuplicateKey = "duplicate-key",
    DuplicateNames = "duplicate-names",
    Duplicates = "duplicates",
    EncodingGuessed = "encoding-guessed",
    EncodingMixed = "encoding-mixed",
    FileLeftOpen = "file-left-open",
    FileWarnings = "file-warnings",
    FilesUnconfirmed = "files-unconfirmed",
    FilterUnmatched = "filter-unmatched",
    FiltersConflict = "filters-conflict",
    FooterGuessed = "footer-guessed",
    FootnoteMarks = "footnote-marks",
    FormulasWithoutResult = "formulas-without-result",
    HeaderGuessed = "header-guessed",
    HeaderMissing = "header-missing",
    IncludesTotals = "includes-totals",
    InvalidPattern = "invalid-pattern",
    ItemsLeftOut = "items-left-out",
    JoinLosesRows = "join-loses-rows",
    JoinNotChecked = "join-not-checked",
    JoinRepeatsRows = "join-repeats-rows",
    LabelsFilled = "labels-filled",
    LabelsMissing = "labels-missing",
    LinkedOnly = "linked-only",
    ListedAndPublished = "listed-and-published",
    ListingsDiffer = "listings-differ",
    MandatoryNote = "mandatory-note",
    MayCountTwice = "may-count-twice",
    MemberUnreadable = "member-unreadable",
    MissingMonths = "missing-months",
    MixedCategories = "mixed-categories",
    MixedDates = "mixed-dates",
    MixedNumbers = "mixed-numbers",
    NoLicence = "no-licence",
    NotApplied = "not-applied",
    NotOneTable = "not-one-table",
    NotShared = "not-shared",
    NumbersSplit = "numbers-split",
    OddCells = "odd-cells",
    OddCellsNull = "odd-cells-null",
    OneOfSeveral = "one-of-several",
    OppositeSigns = "opposite-signs",
    OtherMunicipalities = "other-municipalities",
    OtherTables = "other-tables",
    OtherUnit = "other-unit",
    Outdated = "outdated",
    OutdatedReader = "outdated-reader",
    OverlappingPeriods = "overlapping-periods",
    Partial = "partial",
    PartialPeriod = "partial-period",
    PartialTable = "partial-table",
    PatternsNotApplied = "patterns-not-applied",
    PopulationDoubtful = "population-doubtful",
    QuoteUnclosed = "quote-unclosed",
    QuotesIrregular = "quotes-irregular",
    ReadDifferently = "read-differently",
    Redacted = "redacted",
    RepeatedRows = "repeated-rows",
    RepresentationsDiffer = "representations-differ",
    RowsLeftOut = "rows-left-out",
    RowsRedacted = "rows-redacted",
    RowsSkipped = "rows-skipped",
    RowsUneven = "rows-uneven",
    RowsUnjudged = "rows-unjudged",
    ScaledNumbers = "scaled-numbers",
    SchemaMisfit = "schema-misfit",
    SerialDates = "serial-dates",
    SeveralLicences = "several-licences",
    SharedRows = "shared-rows",
    SheetCutOff = "sheet-cut-off",
    SumNotAllowed = "sum-not-allowed",
    SumOverPeriods = "sum-over-periods",
    SumUnconfirmed = "sum-unconfirmed",
    SummaryTable = "summary-table",
    TablesLeftOut = "tables-left-out",
    TimesLeftOut = "times-left-out",
    TotalRow = "total-row",
    TypesDiffer = "types-differ",
    UnequalPeriods = "unequal-periods",
    UnitDoubtful = "unit-doubtful",
    UnitUnchecked = "unit-unchecked",
    UnitsGuessed = "units-guessed",
    UnknownColumn = "unknown-column",
    UnnamedColumns = "unnamed-columns",
    UnusualAmounts = "unusual-amounts",
    ValuesLeftOut = "values-left-out",
}
