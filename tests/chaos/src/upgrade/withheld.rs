//! An item whose units the old build withholds, and that is counted again after the upgrade.

use anyhow::{Result, ensure};
use serde_json::json;

use super::fleet::Fleet;
use crate::history::{ItemId, SCENE_ITEM_MIN};

/// No scene gets this number.
const ITEM: ItemId = 2 * SCENE_ITEM_MIN;

async fn run(fleet: &Fleet<'_>, line: &str) -> Result<()> {
    let output = fleet.cli(&fleet.facade_url(), &Vec::from_iter(line.split(' '))).await?;
    ensure!(output.status.success(), "pygmy {line}: {}", String::from_utf8_lossy(&output.stderr));
    Ok(())
}

async fn expect_offer(fleet: &Fleet<'_>, available: u64, withheld: u64) -> Result<()> {
    let item = fleet.get(0, &format!("/v1/items/{ITEM}")).await?;
    let is_withheld = item["withheld"].as_u64().unwrap_or(0) == withheld;
    ensure!(item["available"] == available && is_withheld, "{withheld} are not withheld: {item}");
    Ok(())
}

/// The depot has 5 lamps and the mall 3. The mall sells 5 and counts 0, so 2 are withheld.
pub(super) async fn prepare(fleet: &Fleet<'_>) -> Result<()> {
    for line in [
        "location set mall",
        &format!("put-item {ITEM} --sku HELD --title Lamp --topic Scenes --price 1 --stock 5"),
        "receive --sku HELD:3 --location mall --reference first",
        "buy sku:HELD:5 --already-sold --handed-over --location mall",
        "count --sku HELD:0 --location mall --reference before",
    ] {
        run(fleet, line).await?;
    }
    expect_offer(fleet, 3, 2).await
}

/// The units are still withheld, the step that the item names releases them, and the store now
/// withholds what a count finds.
pub(super) async fn check(fleet: &Fleet<'_>) -> Result<()> {
    expect_offer(fleet, 3, 2).await?;
    let sum = fleet.get(0, &format!("/v1/items/{ITEM}/availability")).await?;
    ensure!(sum["deductions"][0]["count_at"] == json!(["main"]), "another step is named: {sum}");
    run(fleet, "count --sku HELD:5 --location main --reference after").await?;
    expect_offer(fleet, 5, 0).await?;
    let locations = fleet.get(0, "/v1/locations").await?;
    ensure!(
        locations["locations"][0]["withhold_found"] == true,
        "counts are believed: {locations}"
    );
    fleet.say("the withheld units were kept, and the count that the item names has released them");
    Ok(())
}
