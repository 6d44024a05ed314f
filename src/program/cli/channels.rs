//! `pygmy channels`: the last report, the refusals and the unknown SKUs of each token that sells.

use super::{
    CommandError, CommandOutput, Exit,
    args::Channels,
    prepare::pending_write::PendingWrite,
    text::show::{self, cell, time},
};
use crate::{
    api::{ChannelList, ChannelStatus, CreateToken, UnknownSku},
    client::request::{DismissUnknownSkus, ListChannels},
};

const NONE: &str = "No token has a channel, and no channel order was reported. Connect a shop or a \
                    till with: pygmy token create NAME --scope channel --channel NAME";
const UNKNOWN: &str = "These sales have moved no stock; `pygmy orders --unknown-sku` lists them.\n\
                       To book them on an item: pygmy patch-item ITEM --add-code SKU\n\
                       A bundle is no code of one part: let its shop report the parts.\n\
                       Give a new item no stock and enter its deliveries, or what is left.\n\
                       If they are no goods: pygmy channels --dismiss SKU";
const IGNORED: &str = "An ignored report had a lower revision and other lines than its order. That \
                       is harmless if it was only late. After a restore of its shop, the change \
                       is lost until the shop reports it with a higher revision.";
const ANY: &str = "What a token with the location \"any\" hands over leaves main first, unless the \
                   sale names a location. Give the till of a branch a new token with --location.";
const FULL: &str = "So many sales wait that each channel has only its own room for further ones.";

pub(super) async fn run(args: Channels) -> Result<CommandOutput, CommandError> {
    let reading = &args.writing.reading;
    if let Some(sku) = &args.dismiss {
        let request = DismissUnknownSkus::new(sku, args.of_token.as_deref());
        let dismissed = PendingWrite::new(&args.writing)?.execute(request).await?;
        return Ok(match (reading.json, dismissed.orders) {
            (true, _) => CommandOutput::json(&dismissed, Exit::Ok),
            (false, 0) => CommandOutput::ok("No such sale is waiting. Nothing was changed."),
            (false, orders) => CommandOutput::ok(format!("Orders that no longer wait: {orders}.")),
        });
    }
    let all = reading.remote.client()?.execute(ListChannels::new()).await?;
    Ok(if reading.json {
        CommandOutput::json(&all, Exit::Ok)
    } else {
        CommandOutput::ok(text(&all))
    })
}

fn text(ChannelList { channels, unknown_skus_full, .. }: &ChannelList) -> String {
    if channels.is_empty() {
        return NONE.to_owned();
    }
    let mut texts = vec![overview(channels)];
    let is_anywhere =
        |row: &ChannelStatus| row.location.as_deref() == Some(CreateToken::ANY_LOCATION);
    texts.extend(channels.iter().any(is_anywhere).then(|| ANY.to_owned()));
    let refusals = channels.iter().flat_map(|row| row.refusals.iter().map(move |one| (row, one)));
    texts.extend(refusals.map(|(row, one)| {
        let (name, first, last) = (name(row), time(&one.first_at), time(&one.last_at));
        format!("{name}: {} refused from {first} to {last}. {}", one.count, one.detail)
    }));
    if channels.iter().any(|row| row.ignored_reports.is_some()) {
        texts.push(IGNORED.to_owned());
    }
    if channels.iter().any(|row| row.unknown_orders > 0) {
        texts.push(unknown_skus(channels));
    }
    let mut skus = channels.iter().flat_map(|row| &row.unknown_skus);
    texts.extend(skus.any(|one| remark(one).is_none()).then(|| UNKNOWN.to_owned()));
    texts.extend(channels.iter().filter_map(left_out));
    texts.extend(unknown_skus_full.then(|| FULL.to_owned()));
    texts.join("\n")
}

fn left_out(row: &ChannelStatus) -> Option<String> {
    let run = row.left_out.as_ref()?;
    Some(format!(
        "{}: the store had no room to keep the unknown SKUs of {} of the orders {} to {}. Once \
         the items exist, let it send these reports again.",
        name(row),
        run.count,
        run.first_order,
        run.last_order
    ))
}

/// Why a code would not book the sales of a SKU.
fn remark(one: &UnknownSku) -> Option<String> {
    let has_item = one.item.map(|item| format!("item {item} has it; is being booked or refused"));
    let case = |item| format!("a case of item {item}; report its units under the item's own code");
    has_item.or(one.case_of.map(case))
}

fn name(row: &ChannelStatus) -> String {
    row.token.clone().unwrap_or_else(|| "(no token)".to_owned())
}

fn overview(channels: &[ChannelStatus]) -> String {
    let if_any = |number: u64| cell((number > 0).then_some(number));
    let rows = channels.iter().map(|row| {
        vec![
            row.channel.clone().unwrap_or_else(|| "(none)".to_owned()),
            name(row) + if row.token_ended { " (revoked or expired)" } else { "" },
            row.last_report_at.as_deref().map_or_else(|| "never".to_owned(), time),
            cell(row.location.as_ref()),
            if_any(row.refusals.iter().map(|one| one.count).sum()),
            cell(row.ignored_reports.as_ref().map(|run| run.count)),
            if_any(row.unknown_orders),
        ]
    });
    let optional = ["location", "#refused", "#ignored", "#orders with unknown SKUs"];
    show::sparse_table(&["channel", "token", "last report"], &optional, rows)
}

fn unknown_skus(channels: &[ChannelStatus]) -> String {
    let rows = channels.iter().flat_map(|row| {
        row.unknown_skus.iter().map(move |one| {
            let [orders, units] = [one.orders, one.units].map(|number| number.to_string());
            vec![one.sku.clone(), name(row), orders, units, time(&one.first_at), cell(remark(one))]
        })
    });
    show::sparse_table(&["unknown sku", "token", "#orders", "#units", "since"], &["note"], rows)
}
