//! Requests for locations and transfers.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{Location, Locations, PutLocation, StockReport, Transfer};

requests! {
    /// Reads all locations.
    ListLocations() -> Locations { Parts::new(Method::GET, &["locations"]) }

    /// Creates or replaces a location.
    SetLocation<'a>(name: &'a str, location: &'a PutLocation) -> Location {
        Parts::new(Method::PUT, &["locations", name]).body(location)
    }

    /// Removes a location. Refused while it holds goods, or a token has it.
    DeleteLocation<'a>(name: &'a str) -> () {
        Parts::new(Method::DELETE, &["locations", name]).without_reply()
    }

    /// Moves units between two locations: all lines or none.
    BookTransfer<'a>(transfer: &'a Transfer, dry_run: bool) -> StockReport {
        let parts = Parts::new(Method::POST, &["transfers"]);
        parts.query("dry_run", dry_run.then_some(true)).body(transfer)
    }
}
