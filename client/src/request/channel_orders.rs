//! Requests about an order that another system keeps.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{ChannelHold, ChannelHoldResult, ChannelList, ChannelOrder, ChannelReport};

requests! {
    /// Reserves the units that an order lacks, before the customer pays.
    HoldChannelOrder<'a>(reference: &'a str, hold: &'a ChannelHold) -> ChannelHoldResult {
        Parts::new(Method::PUT, &["channel-orders", reference, "hold"]).body(hold)
    }

    /// Reports the present state of an order. The store books the difference.
    ReportChannelOrder<'a>(reference: &'a str, report: &'a ChannelReport) -> ChannelOrder {
        Parts::new(Method::PUT, &["channel-orders", reference]).body(report)
    }

    /// Reads the state of an order that was reported.
    GetChannelOrder<'a>(reference: &'a str) -> ChannelOrder {
        Parts::new(Method::GET, &["channel-orders", reference])
    }

    /// Reads the last report, the refusals and the unknown SKUs of each token that sells.
    ListChannels() -> ChannelList { Parts::new(Method::GET, &["channels"]) }
}
