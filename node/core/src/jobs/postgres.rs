//! Copies the result of one query from PostgreSQL, with its column types as a declared schema.
//!
//! Invariants: the query runs in a read-only transaction, by an account that cannot read the server's
//! files. A URL from staff reaches only networks that the operator has listed.

mod tls;
mod url;

use std::collections::BTreeSet;
use std::error::Error as _;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use dela_tables::Kind;
use dela_tables::collect::{Cell, Collected, FileFormat, RowWriter};
use dela_tables::schema::{ColumnSchema, Status, TableSchema};
use futures::TryStreamExt as _;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::{Client, Column, Config};

use self::url::Connection;
pub(super) use self::url::DatabaseUrl;
use super::settings::Database;
use super::{JobAccess, JobError, Reason};
use crate::fetch::spool::Spool;

/// The size limit of a row, which is in the node's memory. A detailed coastline has a few megabytes.
const ROW_BYTES_MAX: u32 = 16 * 1024 * 1024;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(20);

const IS_PRIVILEGED: &str = "SELECT bool_or(rolsuper OR rolname IN ('pg_read_server_files', \
    'pg_write_server_files', 'pg_execute_server_program')) FROM pg_catalog.pg_roles \
    WHERE pg_catalog.pg_has_role(session_user, oid, 'MEMBER')";

/// A server often runs in UTC although its users do not. A zone that was set for the account or the
/// database is kept.
const SET_ZONE: &str = "SELECT pg_catalog.set_config('TimeZone', 'Europe/Stockholm', true) \
    FROM pg_catalog.pg_settings WHERE name = 'TimeZone' AND setting ~ '^(Etc/)?(UTC|GMT)$' \
    AND source NOT IN ('user', 'database', 'database user')";

impl From<tokio_postgres::Error> for JobError {
    fn from(error: tokio_postgres::Error) -> Self {
        let Some(error) = error.as_db_error() else {
            let cause = error.source().map_or_default(|cause| format!(": {cause}"));
            return Reason::Database.because(format!("{error}{cause}"));
        };

        let code = error.code().code();
        let message = error.message();
        // A message about bad data quotes the cell, which may not be public.
        let is_data_exception = code.starts_with("22");
        let message = if is_data_exception {
            message.split(['"', ':']).next().unwrap_or(message)
        } else {
            message
        };

        // These classes of SQLSTATE codes blame the query, and not the server or the account.
        let is_query = ["0A", "21", "22", "25", "42"].iter().any(|class| code.starts_with(class));
        let reason = if is_query { Reason::Query } else { Reason::Database };
        reason.because(format!("PostgreSQL error {code}: {message}"))
    }
}

/// Connects, and begins the transaction.
pub(super) async fn connect(
    database: &Database,
    is_operator_defined: bool,
    access: &JobAccess,
) -> Result<Client, JobError> {
    let Connection { mut config, trust, has_mode } =
        database.url.parse().map_err(|error| Reason::Source.because(error))?;
    let addresses = resolve_host(&config).await?;

    // A URL from staff reaches only the networks that the operator has listed.
    if !is_operator_defined {
        if trust.roots.is_some() {
            return Err(Reason::Forbidden.because("only the operator can give `sslrootcert`"));
        }
        config.hostaddr(allowed_address(&addresses, access)?);
    }

    if let Some(file) = &database.password_file {
        config.password(&*access.secret(file)?);
    }
    if !has_mode {
        config.ssl_mode(default_ssl_mode(database, &addresses));
    }

    let connecting = config.application_name("dela").connect(tls::connector(&trust, access)?);
    let connected = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await;
    let (client, mut connection) =
        connected.map_err(|_| Reason::Database.because("the connection timed out"))??;
    // It ends with the run's own runtime. The server's notices are dropped instead of logged.
    tokio::spawn(async move {
        while let Some(Ok(_)) =
            std::future::poll_fn(|context| connection.poll_message(context)).await
        {}
    });

    begin_read_only(&client, access.settings.timeout_seconds).await?;
    Ok(client)
}

/// Returns the addresses of a database's host. A Unix socket has none.
async fn resolve_host(config: &Config) -> Result<Vec<SocketAddr>, JobError> {
    let Some(Host::Tcp(host)) = config.get_hosts().first() else { return Ok(Vec::new()) };
    let resolved = tokio::net::lookup_host((&**host, 0)).await;
    Ok(resolved.map_err(|error| Reason::Database.because(error.to_string()))?.collect())
}

/// Returns the lowest of the addresses that are in the operator's networks.
fn allowed_address(addresses: &[SocketAddr], access: &JobAccess) -> Result<IpAddr, JobError> {
    let allowed = addresses.iter().map(SocketAddr::ip).filter(|ip| access.networks.contains(*ip));
    allowed.min().ok_or_else(|| {
        Reason::Forbidden
            .because("the database is not in `link_networks`, or under `[jobs.databases]`")
    })
}

fn default_ssl_mode(database: &Database, addresses: &[SocketAddr]) -> SslMode {
    if addresses.iter().all(|address| address.ip().is_loopback()) {
        SslMode::Disable
    } else if database.password_file.is_some() {
        SslMode::Require
    } else {
        SslMode::Prefer
    }
}

/// Begins the transaction, and refuses an account that could read the server's files.
async fn begin_read_only(client: &Client, seconds: u32) -> Result<(), JobError> {
    let begin = format!(
        "BEGIN READ ONLY; SET LOCAL statement_timeout = '{seconds}s'; SET LOCAL DateStyle = ISO; \
         SET LOCAL extra_float_digits = 1; {SET_ZONE}"
    );
    client.batch_execute(&begin).await?;
    if client.query_one(IS_PRIVILEGED, &[]).await?.try_get(0)? {
        return Err(Reason::Database.because(
            "the account is a superuser or can use the server's files; use one with only SELECT",
        ));
    }
    Ok(())
}

/// Returns the SQL for a column as text, and the type of that text.
fn as_text(column: &Column, value: &str, format: FileFormat) -> (String, Kind) {
    let schema = format!("\"{}\"", column.type_().schema().replace('"', "\"\""));
    // A table has no infinite dates, and the word would turn the column into text.
    let finite = format!("(CASE WHEN isfinite({value}) THEN {value} END)");
    match column.type_().name() {
        "int2" | "int4" | "int8" | "float4" | "float8" | "numeric" => {
            (format!("{value}::text"), Kind::Number)
        }
        "money" => (format!("{value}::numeric::text"), Kind::Number),
        "bool" => (format!("{value}::text"), Kind::Boolean),
        "date" => (format!("{finite}::text"), Kind::Date),
        "timestamp" | "timestamptz" => (format!("to_json({finite}) #>> '{{}}'"), Kind::Date),
        "geometry" | "geography" if format == FileFormat::Csv => {
            (format!("{schema}.ST_AsEWKT({value})"), Kind::Geometry)
        }
        "geometry" | "geography" => {
            let straight = format!("{schema}.ST_CurveToLine({value}::{schema}.geometry)");
            (
                format!("{schema}.ST_AsGeoJSON({schema}.ST_Transform({straight}, 4326))"),
                Kind::Geometry,
            )
        }
        _ => (format!("{value}::text"), Kind::Text),
    }
}

/// Removes a final semicolon, and the comments after it.
fn without_terminator(query: &str) -> &str {
    let is_blank = |line: &str| line.trim().is_empty() || line.trim().starts_with("--");
    query
        .rsplit_once(';')
        .filter(|(_, rest)| rest.lines().all(is_blank))
        .map_or(query, |(start, _)| start)
}

pub(super) async fn copy(
    client: &Client,
    query: &str,
    format: FileFormat,
    spool: &mut Spool,
) -> Result<(Collected, TableSchema), JobError> {
    // The server prepares only one whole statement, which is then safe between brackets.
    let query = without_terminator(query);
    let statement = client.prepare(query).await?;
    let names: Vec<&str> = statement.columns().iter().map(Column::name).collect();
    let has_duplicate_names = names.iter().collect::<BTreeSet<_>>().len() < names.len();
    if names.is_empty() || has_duplicate_names {
        return Err(
            Reason::Query.because("the query must return columns, each with a name of its own")
        );
    }

    let (text_query, kinds) = query_as_text(query, statement.columns(), format);
    let no_parameters: [i32; 0] = [];
    let mut rows = std::pin::pin!(client.query_raw(&text_query, no_parameters).await?);

    let progress = spool.progress.clone();
    let mut writer = RowWriter::new(format, spool);
    names.iter().try_for_each(|name| writer.column(name).map(drop))?;

    while let Some(row) = rows.try_next().await? {
        let texts: Option<Vec<Option<&str>>> = row.try_get(0)?;
        let texts = texts
            .ok_or_else(|| Reason::Query.because(format!("a row exceeds {ROW_BYTES_MAX} bytes")))?;
        let cells = texts.into_iter().zip(&kinds).map(|(text, kind)| to_cell(text, *kind, format));
        writer.row(names.iter().copied().zip(cells))?;
        progress.lock().rows = writer.rows();
    }

    let table = writer.finish();
    let schema = declared_schema(&table, names.into_iter().zip(kinds).collect());
    Ok((table, schema))
}

/// Wraps a query so that each row is one array of texts, or NULL if it is too large. Also returns the
/// type of each text.
fn query_as_text(query: &str, columns: &[Column], format: FileFormat) -> (String, Vec<Kind>) {
    let aliases: Vec<String> = (0..columns.len()).map(|index| format!("c{index}")).collect();
    let (texts, kinds): (Vec<_>, Vec<_>) =
        columns.iter().zip(&aliases).map(|(column, alias)| as_text(column, alias, format)).unzip();
    let texts = texts.join(", ");
    let aliases = aliases.join(", ");
    let wrapped = format!(
        "SELECT CASE WHEN pg_column_size(cells) <= {ROW_BYTES_MAX} THEN cells END \
         FROM (SELECT ARRAY[{texts}] AS cells FROM ({query}\n) AS q ({aliases}) OFFSET 0) AS r"
    );
    (wrapped, kinds)
}

/// Converts a value, which is `None` for NULL, to a cell of the file.
fn to_cell(text: Option<&str>, kind: Kind, format: FileFormat) -> Cell<'_> {
    if format == FileFormat::Csv {
        return Cell::Text(text.unwrap_or_default());
    }
    match (text, kind) {
        (_, Kind::Geometry) => Cell::Geometry(text.unwrap_or("null"), None),
        (Some(text), Kind::Text | Kind::Date) => Cell::Text(text),
        // A number such as NaN is not valid JSON, and stays a text.
        _ => match serde_json::from_str(text.unwrap_or("null")) {
            Ok(value) => Cell::Json(value),
            Err(_) => Cell::Text(text.unwrap_or_default()),
        },
    }
}

fn declared_schema(table: &Collected, mut columns: Vec<(&str, Kind)>) -> TableSchema {
    let mut schema = table.schema();
    schema.status = Status::Declared;
    // GeoJSON gives a feature's geometry no name of its own.
    if table.media_type().contains("geo") {
        match columns.iter_mut().find(|(_, kind)| *kind == Kind::Geometry) {
            Some((name, _)) => *name = "geometry",
            None => columns.push(("geometry", Kind::Text)),
        }
    }

    schema.columns.extend(columns.into_iter().map(|(name, kind)| {
        let mut column = ColumnSchema::default();
        column.name = name.into();
        column.kind = Some(kind);
        column.decimal_comma = (kind == Kind::Number).then_some(false);
        column
    }));
    schema
}
