//! Requests about an order that another system keeps.

use reqwest::Method;

use super::{Parts, Request};
use crate::api::{
    ChannelHold, ChannelHoldResult, ChannelList, ChannelOrder, ChannelReport, DismissedSales,
};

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

    /// Drops the sales that wait for an item with a SKU, or with a SKU that begins with the text
    /// before a last `*`: those of all tokens, or of one.
    DismissUnknownSkus<'a>(sku: &'a str, token: Option<&'a str>) -> DismissedSales {
        Parts::new(Method::DELETE, &["unknown-skus"]).query("sku", Some(sku)).query("token", token)
    }
}
