//! Copies the result of one query from PostgreSQL, with its column types as a declared schema.
//!
//! Invariants: the query runs in a read-only transaction, by an account that cannot read the server's
//! files. A URL from staff reaches only networks that the operator has listed.

mod tls;
mod url;

use std::collections::BTreeSet;
use std::error::Error as _;
use std::net::SocketAddr;
use std::time::Duration;

use dela_tables::Kind;
use dela_tables::collect::{Cell, Collected, FileFormat, RowWriter};
use dela_tables::schema::{ColumnSchema, Status, TableSchema};
use futures::TryStreamExt as _;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres::{Client, Column};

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

        let is_query = ["0A", "21", "22", "25", "42"].iter().any(|class| code.starts_with(class));
        let reason = if is_query { Reason::Query } else { Reason::Database };
        reason.because(format!("PostgreSQL error {code}: {message}"))
    }
}

/// Connects, and begins the transaction.
pub(super) async fn connect(
    database: &Database,
    is_defined: bool,
    access: &JobAccess,
) -> Result<Client, JobError> {
    let Connection { mut config, trust, has_mode } =
        database.url.parse().map_err(|error| Reason::Source.because(error))?;
    let mut addresses: Vec<SocketAddr> = Vec::new();
    if let Some(Host::Tcp(host)) = config.get_hosts().first() {
        let resolved = tokio::net::lookup_host((&**host, 0)).await;
        addresses.extend(resolved.map_err(|error| Reason::Database.because(error.to_string()))?);
    }

    if !is_defined {
        if trust.roots.is_some() {
            return Err(Reason::Forbidden.because("only the operator can give `sslrootcert`"));
        }
        let listed = addresses
            .iter()
            .map(SocketAddr::ip)
            .filter(|address| access.networks.contains(*address))
            .min();
        config.hostaddr(listed.ok_or_else(|| {
            Reason::Forbidden
                .because("the database is not in `link_networks`, or under `[jobs.databases]`")
        })?);
    }

    if let Some(file) = &database.password_file {
        config.password(&*access.secret(file)?);
    }
    if !has_mode {
        let remote =
            if database.password_file.is_some() { SslMode::Require } else { SslMode::Prefer };
        let is_local = addresses.iter().all(|address| address.ip().is_loopback());
        config.ssl_mode(if is_local { SslMode::Disable } else { remote });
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

    let seconds = access.settings.timeout_seconds;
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
    Ok(client)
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
    if names.is_empty() || names.iter().collect::<BTreeSet<_>>().len() < names.len() {
        return Err(
            Reason::Query.because("the query must return columns, each with a name of its own")
        );
    }

    let aliases: Vec<String> = (0..names.len()).map(|index| format!("c{index}")).collect();
    let columns = statement.columns().iter().zip(&aliases);
    let (texts, kinds): (Vec<_>, Vec<_>) =
        columns.map(|(column, alias)| as_text(column, alias, format)).unzip();
    let texts = texts.join(", ");
    let aliases = aliases.join(", ");
    let wrapped = format!(
        "SELECT CASE WHEN pg_column_size(cells) <= {ROW_BYTES_MAX} THEN cells END \
         FROM (SELECT ARRAY[{texts}] AS cells FROM ({query}\n) AS q ({aliases}) OFFSET 0) AS r"
    );
    let mut rows = std::pin::pin!(client.query_raw(&wrapped, [0_i32; 0]).await?);

    let progress = spool.progress.clone();
    let mut writer = RowWriter::new(format, spool);
    names.iter().try_for_each(|name| writer.column(name).map(drop))?;

    while let Some(row) = rows.try_next().await? {
        let texts: Option<Vec<Option<&str>>> = row.try_get(0)?;
        let texts = texts
            .ok_or_else(|| Reason::Query.because(format!("a row exceeds {ROW_BYTES_MAX} bytes")))?;
        let cells = texts.into_iter().zip(&kinds).map(|(text, kind)| match (text, kind) {
            _ if format == FileFormat::Csv => Cell::Text(text.unwrap_or_default()),
            (_, Kind::Geometry) => Cell::Geometry(text.unwrap_or("null"), None),
            (Some(text), Kind::Text | Kind::Date) => Cell::Text(text),
            _ => serde_json::from_str(text.unwrap_or("null"))
                .map_or(Cell::Text(text.unwrap_or_default()), Cell::Json),
        });
        writer.row(names.iter().copied().zip(cells))?;
        progress.lock().rows = writer.rows();
    }

    let table = writer.finish();
    let schema = declared(&table, names.into_iter().zip(kinds).collect());
    Ok((table, schema))
}

fn declared(table: &Collected, mut columns: Vec<(&str, Kind)>) -> TableSchema {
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
