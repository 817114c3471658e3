//! Parts that several pages share: the layout, data tables, charts, maps and icons.

pub(crate) mod aggregate;
pub(crate) mod chart;
pub(crate) mod data_table;
pub(crate) mod drill;
pub(crate) mod external_link;
pub(crate) mod file_pages;
pub(crate) mod headings;
pub(crate) mod html_source;
pub(crate) mod layout;
pub(crate) mod map;
pub(crate) mod ranking;
pub(crate) mod text;
pub(crate) mod theme_icon;
pub(crate) mod time;
pub(crate) mod visualisation;
