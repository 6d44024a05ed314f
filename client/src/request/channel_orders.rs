//! Requests about an order that another system keeps.

use reqwest::Method;

use super::{Parts, Request, items::escaped_sku};
use crate::api::{
    ChannelHold, ChannelHoldResult, ChannelList, ChannelOrder, ChannelOrderPage, ChannelReport,
    DismissedSales, Stock,
};

requests! {
    /// Reads what a hold would get of up to 200 SKUs. Any replica answers, also without a majority.
    GetStock<'a>(skus: &'a [&'a str]) -> Stock {
        let skus = Vec::from_iter(skus.iter().map(|sku| escaped_sku(sku))).join(",");
        Parts::new(Method::GET, &["stock"]).query("skus", Some(skus)).default_consistency()
    }

    /// Reads a page of the stock that has changed after a `next_since`, or else of all items.
    ListStockChanges<'a>(since: Option<&'a str>) -> Stock {
        Parts::new(Method::GET, &["stock"]).query("since", since).default_consistency()
    }

    /// Reads a page of the caller's orders that have changed after a `next_since`, or else of all.
    ListChannelOrders<'a>(since: Option<&'a str>) -> ChannelOrderPage {
        Parts::new(Method::GET, &["channel-orders"]).query("since", since)
    }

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
