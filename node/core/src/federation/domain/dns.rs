//! DNS lookups of TXT records, with a timeout.

use core::time::Duration;

use hickory_resolver::TokioResolver;
use hickory_resolver::proto::rr::{RData, RecordType};

/// The timeout of a lookup, regardless of the system's settings, because a person is waiting.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(10);

/// A resolver of TXT records.
pub trait TxtResolver {
    /// Returns the TXT records of a name, or none if the name does not exist. Blocks.
    ///
    /// # Errors
    ///
    /// Returns the reason if the lookup fails.
    fn texts(&self, name: &str) -> Result<Vec<String>, String>;
}

/// A resolver that uses the system's name servers.
#[derive(Debug, Clone, Copy, Default)]
pub struct Dns;

impl TxtResolver for Dns {
    fn texts(&self, name: &str) -> Result<Vec<String>, String> {
        let resolver = TokioResolver::builder_tokio()
            .and_then(hickory_resolver::ResolverBuilder::build)
            .map_err(|error| error.to_string())?;
        texts(&resolver, name, LOOKUP_TIMEOUT)
    }
}

/// Looks up TXT records on a temporary runtime, because the caller's thread may have none.
pub(super) fn texts(
    resolver: &TokioResolver,
    name: &str,
    within: Duration,
) -> Result<Vec<String>, String> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.map_err(|error| error.to_string())?;

    let query =
        async { tokio::time::timeout(within, resolver.lookup(name, RecordType::TXT)).await };
    let lookup = match runtime.block_on(query) {
        Ok(Ok(lookup)) => lookup,
        Ok(Err(error)) if error.is_no_records_found() => return Ok(Vec::new()),
        Ok(Err(error)) => return Err(error.to_string()),
        Err(_) => return Err(format!("the DNS query timed out after {within:?}")),
    };

    let texts = lookup.answers().iter().filter_map(|record| match &record.data {
        RData::TXT(text) => {
            let whole: Vec<u8> = text.txt_data.concat();
            Some(String::from_utf8_lossy(&whole).into_owned())
        }
        _ => None,
    });
    Ok(texts.collect())
}
