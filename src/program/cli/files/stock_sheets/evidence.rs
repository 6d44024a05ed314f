//! Lets the store compare a file with its catalog.
//!
//! The command reads a file itself, and sends only its SKUs and units. A barcode that contradicts a
//! SKU, or a better column of SKUs, shows only to the store. So a file with further columns is
//! first sent as it is, in a dry run.

use std::io::Write;

use flate2::{Compression, write::GzEncoder};
use pygmy_table::stock::{BYTES_MAX, CATALOG_ADVICE, Purpose};

use crate::{
    cli::{CommandError, Exit, args::FileForm},
    client::{Client, ClientError, request::CheckStockFile},
};

/// The limit of a request.
const BODY_BYTES_MAX: usize = 2 << 20;
/// The status of a file that is beyond a limit of its route.
const TOO_LARGE: u16 = 413;

/// What the store says about a file.
pub(super) enum Verdict {
    /// The catalog has nothing against it. Any other refusal is left to the booking.
    Accepted,
    /// The question that the catalog raises.
    Refused(String),
    TooLarge,
}

pub(super) const NOT_COMPARED: &str = "The file is too large for the store to compare its barcodes \
                                       and titles with the catalog. For that check, split it.";

pub(super) async fn compare(
    client: &Client,
    (purpose, is_order): (Purpose, bool),
    form: &FileForm,
    file: Vec<u8>,
) -> Result<Verdict, CommandError> {
    let Some(file) = fitted(file) else { return Ok(Verdict::TooLarge) };
    let collection = match purpose {
        Purpose::Delivery => "deliveries",
        Purpose::Count => "counts",
        Purpose::Transfer => "transfers",
        Purpose::Safety => "safety-stocks",
        Purpose::Minimum => "minimums",
    };
    let query = [
        ("map", (!form.map.is_empty()).then(|| form.map.join(","))),
        ("encoding", form.encoding.map(|encoding| encoding.name().to_owned())),
        ("decimal", form.decimal.clone()),
        ("expected", is_order.then(|| true.to_string())),
    ];
    let query = query.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();
    let checked = client.execute(CheckStockFile { collection, query, file }).await;
    match checked.map_err(ClientError::from) {
        Ok(_) => Ok(Verdict::Accepted),
        Err(ClientError::Refused(problem)) => Ok(match problem.status {
            TOO_LARGE => Verdict::TooLarge,
            _ if problem.advice.iter().any(|advice| advice.code == CATALOG_ADVICE) => {
                Verdict::Refused(problem.detail)
            }
            _ => Verdict::Accepted,
        }),
        Err(ClientError::OutcomeUnknown { last, .. }) => Err(unchecked(&last)),
        Err(error) => Err(error.into()),
    }
}

/// The error for a dry run without an answer.
pub(super) fn unchecked(last: &impl std::fmt::Display) -> CommandError {
    let message = format!("cannot check the file ({last}); nothing was changed. Retry");
    CommandError { message, exit: Exit::Unavailable }
}

/// The file as the body of a request, packed if it must be.
fn fitted(file: Vec<u8>) -> Option<Vec<u8>> {
    if file.len() <= BODY_BYTES_MAX {
        return Some(file);
    }
    if file.len() as u64 > BYTES_MAX {
        return None;
    }
    let mut packer = GzEncoder::new(Vec::new(), Compression::default());
    let packed = packer.write_all(&file).and_then(|()| packer.finish());
    Some(packed.expect("a Vec accepts every write")).filter(|it| it.len() <= BODY_BYTES_MAX)
}
