//! The subcommands, their arguments and their help.

mod catalog;
mod cluster_settings;
mod facts;
mod first_store;
mod flag_names;
mod guess;
mod item_name;
mod join;
mod local;
mod locations;
mod operate;
mod order_changes;
mod order_history;
mod orders;
mod overview;
mod prices;
mod relay;
mod stock_sheets;
mod target;
mod tls;
mod tokens;
mod values;

use std::{ops::RangeInclusive, time::Duration};

use clap::{Args, Parser, Subcommand, builder::RangedU64ValueParser, value_parser};

pub(super) use self::{
    catalog::{
        Channels, CreateItem, DeleteItem, Export, FileForm, Import, Item, Items, Ledger, Load,
        PatchItem, PutItem, ReadItem, Search, Stock,
    },
    cluster_settings::Settings,
    facts::parse_happened_at,
    first_store::{FirstStore, Publish},
    flag_names::FlagNames,
    item_name::ItemName,
    join::{Init, Invitation, JoinCommand, MachineFlags, NewMember, StartMember, UpdateMember},
    local::{Down, Local, LocalProcess, PROFILES, Start, Up},
    locations::{LocationCommand, SetLocation},
    operate::{
        Backup, Bench, ChangeMember, Cluster, ClusterCommand, Completions, Facade, Maintenance,
        MaintenanceCommand, Manual, Own, Policy, PolicyCommand, Purge, RaiseLevel, Restart,
        Restore, Serve, SetPolicy, Verify, Wait,
    },
    order_changes::{Cancel, EditOrder, PatchOrder, Refund, Return, Ship, Unship},
    order_history::ImportOrders,
    orders::{
        Amounts, Buy, Conditional, Confirm, EraseCustomer, EraseOrder, Extend, Journal, Losses,
        OrderBatch, Orders, Release, ReplaceLines, Reservations, Reserve, Sales, ShowOrder,
    },
    prices::RestorePrices,
    relay::Relay,
    stock_sheets::{Correction, Count, Listing, Receive, Sheet, ShelfSetting, Transfer},
    target::{Given, Remote, Target, URL_DEFAULT},
    tls::{CaFile, CertsCommand, InitCerts, IssueCert, MemberScheme},
    tokens::{Admin, Token, TokenCommand, TokenSource},
    values::DAYS_AGO,
};
use crate::client::is_key;

/// The heading of the flags that say how to reach a store.
const CONNECTION: &str = "Connection";

const EXIT_CODES: &str = "\
Exit codes:
  0  success
  1  the answer is no: out of stock, not found, verification failed; or a server ended with an error
  2  the command or the configuration is invalid
  3  the store is unreachable or cannot reply now; nothing was changed
  4  the outcome of a write is unknown; the message says how to find out

To try Pygmy with an invented business: pygmy up --demo";

/// Parses a duration of at most a day; a longer one is probably a typing error.
fn seconds() -> RangedU64ValueParser {
    value_parser!(u64).range(1..=86_400)
}

/// Parses a time with its unit, such as `90s` or `30d`.
fn parse_duration(text: &str, seconds: RangeInclusive<u64>) -> Option<Duration> {
    let span = text.parse::<jiff::Span>().ok()?;
    let duration = span.to_duration(jiff::SpanRelativeTo::days_are_24_hours()).ok()?;
    Duration::try_from(duration).ok().filter(|duration| seconds.contains(&duration.as_secs()))
}

/// Pygmy: one replicated catalog, stock and order store for your web shops, tills and marketplaces.
#[derive(Debug, Parser)]
#[command(name = "pygmy", version, after_help = EXIT_CODES, max_term_width = 100)]
#[command(help_template = overview::daily())]
pub struct Cli {
    #[command(subcommand)]
    pub(super) command: Command,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Start three nodes and a facade in the background of this machine
    #[command(after_help = "Examples:
  pygmy up --demo
  pygmy up --example
  pygmy up --dir shop --catalog items.csv
  pygmy up --dir copy --restore store.backup
The first start writes the configuration files. A later one starts the missing processes.")]
    Up(Up),
    /// Stop the processes of `pygmy up`; the data stays
    #[command(after_help = "Examples:
  pygmy down
  pygmy down --delete")]
    Down(Down),
    /// Show the processes of `pygmy up`, and the members
    #[command(after_help = "Example:
  pygmy status")]
    Status(Local),
    /// Kill a process of `pygmy up` with SIGKILL
    #[command(after_help = "Examples:
  pygmy kill node2
  pygmy kill leader")]
    Kill(LocalProcess),
    /// Start one process of `pygmy up` again
    #[command(after_help = "Example:
  pygmy start node2")]
    Start(Start),
    /// Run a node
    #[command(after_help = "Examples:
  pygmy serve --single --data shop-data
  pygmy serve --config config/cluster/node1.toml
  pygmy serve --config config/cluster/node2.toml --join
  pygmy serve --config config/cluster/node1.toml --set raft.heartbeat_ms=50")]
    Serve(Serve),
    /// Run a facade in front of a cluster
    #[command(after_help = "Example:
  pygmy facade --config config/cluster/facade.toml")]
    Facade(Facade),
    /// Post the changes of a store to other systems, as webhooks
    #[command(after_help = "Examples:
  pygmy relay --config relay.toml
  pygmy relay --config relay.toml --set-position shop=4711")]
    Relay(Relay),
    /// Search, look up and buy items in a menu
    #[command(after_help = "Examples:
  pygmy shop
  printf '2\\n5\\n' | pygmy shop --url http://127.0.0.1:8101")]
    Shop(Remote),
    /// List the titles of a topic, or else those with these words
    #[command(after_help = "Example:
  pygmy search DistributedSystems")]
    Search(Search),
    /// Show an item in the format of the legacy API
    #[command(after_help = "Example:
  pygmy lookup 5 --json")]
    Lookup(ReadItem),
    /// Buy items
    #[command(after_help = "Examples:
  pygmy buy 5
  pygmy buy 5:2 7 sku:RR-1:3
  pygmy buy 5 --quantity 2 --customer ada --key order-4711-try-1
  pygmy buy 5 --price 8.99 --shipping 4.90 --included-tax 2.21
  pygmy buy 5:2 5 --separate-lines --line-price 1=0 --line-tax 0=1.40
  pygmy buy sku:RR-1 --already-sold --handed-over --reference till-17
  pygmy buy 5 --already-sold --channel town --happened-at '2026-12-18 09:30'
If the command is repeated with the same key, the order is still placed only once.")]
    Buy(Buy),
    /// Place a batch of orders
    #[command(after_help = "Examples:
  pygmy order-batch orders.jsonl
  pygmy order-batch orders.csv
  pygmy order-batch till.csv --already-sold --handed-over
  pygmy order-batch orders.json --atomic --key batch-4711
  echo '{\"lines\":[{\"item\":5,\"quantity\":1}]}' | pygmy order-batch -
The file contains one order per line or an array of orders, in the format of POST /v1/orders/batch.
A CSV file has the columns item or sku, and optionally quantity, unit_price, customer, reference,
channel, location, happened_at, already_sold, handed_over and unique_reference; rows with the same
reference are one order. Without --atomic, a large file is sent in several requests.
Exits with 1 if an order was not placed, also if its unique reference was booked before.")]
    OrderBatch(OrderBatch),
    /// List or search items
    #[command(after_help = "Examples:
  pygmy items --topic GraduateSchool --limit 20
  pygmy items --reorder
  pygmy items --q 'distr sys' --in-stock --sort -price")]
    Items(Items),
    /// Show items with all their fields
    #[command(after_help = "Examples:
  pygmy item 5 --json
  pygmy item 5 6 7
  pygmy item sku:RR-1 sku:RR-2
Several items are read at one point in time; --json prints them as `pygmy items` does.
Exits with 1 if one of them does not exist.")]
    Item(Item),
    /// List topics
    #[command(after_help = "Example:
  pygmy topics")]
    Topics(Reading),
    /// List the orders of all channels, or those that are open
    #[command(after_help = "Examples:
  pygmy orders --limit 20 --json
  pygmy orders --open --channel web
  pygmy orders --to-ship --fulfillment-location main --pick-list
  pygmy orders --reference web-17
  pygmy orders --waiting --sku RR-1
  pygmy orders --customer ada --item 5 --newest
  pygmy orders --from 2025-01-01 --to 2025-02-01
  pygmy orders --from 2025-01-31T09:30:00Z")]
    Orders(Orders),
    /// Show the last report, the refusals and the unknown SKUs of each shop and till
    #[command(after_help = "Example:
  pygmy channels
  pygmy channels --dismiss 'GIFT-*'
It has a row for each token that has a channel or has reported channel orders.")]
    Channels(Channels),
    /// List the stock changes of an item, including sales, newest first
    #[command(after_help = "Example:
  pygmy ledger 5 --limit 20")]
    Ledger(Ledger),
    /// Show an order
    #[command(after_help = "Examples:
  pygmy order 1
  pygmy order web:1050
  pygmy order '#1050'")]
    Order(ShowOrder),
    /// Ship units of an order: they leave the shelf
    #[command(after_help = "Examples:
  pygmy ship 1 --reference DE-4711
  pygmy ship 1 5:2 sku:RR-1 --line 3:2
Without lines it ships all that is left. Exits with 1 if the units wait for stock.")]
    Ship(Ship),
    /// Take a shipment back: its units are on the shelf again, and still to ship
    #[command(after_help = "Example:
  pygmy unship 1 97
Exits with 1 if the order is cancelled, or the customer has returned these units.")]
    Unship(Unship),
    /// Record a refund without goods
    #[command(after_help = "Examples:
  pygmy refund 1 4.90 --reason 'late delivery'
  pygmy refund 1 --shipping
  pygmy refund 1 --item sku:RR-1:2 --reference refund-17
A later return or cancellation does not refund named units again.
The store pays nothing itself. All refunds of an order together are at most its total.")]
    Refund(Refund),
    /// List sales and refunds by their own dates, or their sums by day
    #[command(after_help = "Examples:
  pygmy journal --from 2025-01-31
  pygmy journal --days --from 2025-01-01 --to 2025-02-01 --time-zone Europe/Berlin
Refunds are negative. Rows are only added, so the sums of a past day never change.")]
    Journal(Journal),
    /// Show the sold units and their money by item, channel, location or day
    #[command(after_help = "Examples:
  pygmy sales --from today
  pygmy sales --from 2025-01-20 --to 2025-01-27
  pygmy sales --by channel,day --time-zone Europe/Berlin
Each sale and refund counts at the time at which it has happened. The totals include all pages.
`pygmy export --what sales` writes all rows as CSV.")]
    Sales(Sales),
    /// Show the units that were written off, by reason and location
    #[command(after_help = "Example:
  pygmy losses --from 2025-01-01 --to 2025-02-01
`pygmy stock 5 --delta -1 --reason stolen --location main` writes a unit off.")]
    Losses(Losses),
    /// Cancel an order or a part of it, and return the unshipped units to stock
    #[command(after_help = "Examples:
  pygmy cancel 1
  pygmy cancel 1 --only 5:2 sku:RR-1
  pygmy cancel 1 --reason 'sent back' --key cancel-4711
Exits with 1 if the order is already cancelled, or completely shipped.")]
    Cancel(Cancel),
    /// Record units that a customer has returned
    #[command(after_help = "Examples:
  pygmy return 1 5
  pygmy return 1 sku:RR-1:2 --line 3
  pygmy return 1 5:2 7 --damaged --refund 5.00 --reason 'torn cover'
  pygmy return --without-order sku:RR-1 --refund 12.50 --reference till-18
An order can have several returns. Exits with 1 if more units are returned than were sold.")]
    Return(Return),
    /// Add units to an order and remove unshipped ones, all or nothing
    #[command(after_help = "Examples:
  pygmy edit-order 1 --remove sku:SHIRT-M --add sku:SHIRT-L
  pygmy edit-order 1 --add 5:2 --price 9.90
Without amounts, a swap keeps the discount and the tax of the removed units.
It shows what the customer owes or gets back. The store moves no money itself.")]
    EditOrder(EditOrder),
    /// Change the label, metadata, customer, reference or pickup of an order
    #[command(after_help = "Examples:
  pygmy patch-order 1 --label shipped --metadata parcel=DE-4711
  pygmy patch-order 1 --label ''
  pygmy patch-order 1 --pickup-location town
  pygmy patch-order 1 --customer grace --if-version 97
`pygmy orders --label shipped` lists the orders with a label.")]
    PatchOrder(PatchOrder),
    /// Erase a customer's personal data from all orders and reservations
    #[command(after_help = "Examples:
  pygmy erase-customer ada --reference --metadata
  pygmy erase-customer ada --name-only
Lines, amounts and times stay. So do references and metadata that are not erased, but they cannot be
found by the customer afterwards. Nothing restores the data, except for a backup.
Exits with 1 if no order and no reservation has this customer.")]
    EraseCustomer(EraseCustomer),
    /// Erase personal data from one order and its reservation
    #[command(after_help = "Example:
  pygmy erase-order 1 --reference --metadata --reasons
The customer is always erased. Lines, amounts and times stay.")]
    EraseOrder(EraseOrder),
    /// Reserve units for a limited time, until they are sold or released
    #[command(after_help = "Examples:
  pygmy reserve 5
  pygmy reserve 5:2 7 sku:RR-1 --ttl 600 --customer ada
  pygmy reserve sku:RR-1 --pickup-location town --ttl 3d
Reserves all units or none. Other customers cannot buy them until the reservation ends.")]
    Reserve(Reserve),
    /// Confirm a reservation: sell its units
    #[command(after_help = "Examples:
  pygmy confirm 1 --key confirm-4711
  pygmy confirm 1 --shipping 4.90 --total 24.88
  pygmy confirm 1 --customer ada --reference payment-17 --line-tax 0=1.40
  pygmy confirm 1 --after-expiry --metadata payment=17
Exits with 1 if the reservation has ended. The message names the order of an earlier confirmation.
With --after-expiry, it says if the units are gone and the payment must be refunded.")]
    Confirm(Confirm),
    /// Prolong a reservation
    #[command(after_help = "Example:
  pygmy extend 1 --ttl 600
It never expires earlier than before. Exits with 1 if it has ended.")]
    Extend(Extend),
    /// Replace the lines of a reservation, at the current prices
    #[command(after_help = "Example:
  pygmy replace-lines 1 5:2 6
Exits with 1 if a line is refused. The reservation then keeps its old lines.")]
    ReplaceLines(ReplaceLines),
    /// Release the units of a reservation
    #[command(after_help = "Example:
  pygmy release 1")]
    Release(Release),
    /// Print --key and --since for one write, to store before its first attempt
    #[command(after_help = "Example:
  pygmy prepare
A command with these flags takes effect once, however often and however late it is repeated.")]
    Prepare(Reading),
    /// Show a reservation
    #[command(after_help = "Example:
  pygmy reservation 1 --json")]
    Reservation(ReadNumber),
    /// List reservations
    #[command(after_help = "Examples:
  pygmy reservations --status held
  pygmy reservations --reference cart-17
  pygmy reservations --short")]
    Reservations(Reservations),
    /// List the changes of items and orders, in the order of the log
    #[command(after_help = "Examples:
  pygmy changes
  pygmy changes --after 0
  pygmy changes --after 1200 --kinds order --json
  pygmy changes --follow
  pygmy changes --follow --after 1200 --json
With --follow, it prints a line for each new change until it is interrupted, and reconnects when the
store restarts. Exits with 3 when it is unreachable or leaderless for longer than --timeout.")]
    Changes(Changes),
    /// Create or replace an item
    #[command(after_help = "Examples:
  pygmy put-item 8 --title 'Raft in Rhymes' --topic Misc --price 12.50 --stock 40
  pygmy put-item 8 --title 'Raft in Rhyme' --topic Misc --price 12.50 --if-version 97")]
    PutItem(PutItem),
    /// Change the stock of an item
    #[command(after_help = "Examples:
  pygmy stock 5 --delta 20
  pygmy stock sku:RR-1 --delta -1 --reason damaged --location town
  pygmy stock 5 --set 50 --reason count --reference inventory-7")]
    Stock(Stock),
    /// Add the units of a delivery to the stock, from a file
    #[command(after_help = "Examples:
  pygmy receive delivery.csv --dry-run
  pygmy receive delivery.csv --reference DN-4711
  pygmy receive note.xlsx --reference DN-4712 --map 'Code=sku,Shipped=quantity'
  pygmy receive corrected.csv --reference DN-4711 --replace
  pygmy receive order.csv --reference PO-7 --expected
  pygmy receive --list
The file is a table with SKUs or barcodes and quantities, or a scanner's list. Rows of one item add
up. Expected goods arrive with the reference of their order, or in parts as PO-7/1 and PO-7/2.
Only the stock changes, and an unknown SKU or a doubtful column stops the whole file. Each item is
booked once for the reference, so you can repeat an interrupted command.")]
    Receive(Receive),
    /// Set the units on hand to those that were counted, from a file
    #[command(after_help = "Examples:
  pygmy count shelf.csv --dry-run
  pygmy count shelf.csv --happened-at '2026-12-18 09:30' --reference december
  pygmy count aisle-1.csv window.csv --location town --full
  pygmy count aisle-1.csv --location town --reference december --part aisle-1
  pygmy count --location town --reference december --finish --full
The file is read as by `pygmy receive`. Without --full, items that it does not name keep their
stock. A file counts as of its saving, and a pipe as of now, unless --happened-at has another time
or `now`. Later sales are kept. Count sold, unshipped units too, unless the store reports no
shipments. The same file changes nothing a second time, and a copy of it is refused.")]
    Count(Count),
    /// List, add, change or remove the places at which goods lie
    #[command(subcommand)]
    Location(LocationCommand),
    /// Move units from one location to another
    #[command(after_help = "Examples:
  pygmy transfer --from main --to town --reference T-1 --sku RR-1:3 --sku RR-2:1
  pygmy transfer --from van --to town --reference T-2 --already-moved scanned.csv
  pygmy transfer --reference T-1 --undo
The file is read as by `pygmy receive`. Without --already-moved or --happened-at, it exits with 1 if
the units are missing, or if a customer would have to wait.")]
    Transfer(Transfer),
    /// Keep the last units of a location back from orders and reservations
    #[command(after_help = "Examples:
  pygmy safety-stock --location town --sku RR-1:1
  pygmy safety-stock stock.csv
The file has the columns sku, safety_stock and optionally location, like that of
`pygmy export --what stock`. 0 removes a safety stock.")]
    SafetyStock(ShelfSetting),
    /// Set the units that a location should have, for the list of what to refill
    #[command(after_help = "Examples:
  pygmy minimum --location town --sku RR-1:3
  pygmy minimum minimums.csv
  pygmy items --location town --reorder --refill-from main
The file has the columns sku, minimum and optionally location. 0 removes a minimum.")]
    Minimum(ShelfSetting),
    /// Create an item; the store assigns its number
    #[command(after_help = "Example:
  pygmy create-item --title 'Raft in Rhymes' --topic Misc --price 12.50 --stock 40")]
    CreateItem(CreateItem),
    /// Change some fields of an item
    #[command(after_help = "Examples:
  pygmy patch-item 8 --price 9.99
  pygmy patch-item 8 --active false
  pygmy patch-item sku:RR-1 --track-stock false --requires-shipping true
  pygmy patch-item 8 --title 'Raft in Rhyme' --if-version 97")]
    PatchItem(PatchItem),
    /// Delete an item; existing orders keep their copy of it
    #[command(after_help = "Examples:
  pygmy delete-item 8
  pygmy delete-item 8 --if-version 97
Exits with 1 if the item does not exist, or if units of it are reserved.")]
    DeleteItem(DeleteItem),
    /// Show the price history of an item, and its lowest price of the last 30 days
    #[command(after_help = "Example:
  pygmy prices 5")]
    Prices(ReadItem),
    /// Show or change the policy: settings that all replicas share
    Policy(Policy),
    /// Start or end maintenance: the cluster refuses writes and still answers reads
    Maintenance(Maintenance),
    /// Set a cluster up, show its status, change its members and settings, or upgrade it
    Cluster(Cluster),
    /// Remove erased data from the files of all members
    #[command(after_help = "Examples:
  pygmy erase-customer ada --reference --metadata && pygmy purge
  pygmy purge --status
Waits until every running member has finished; orders are accepted meanwhile. A member that is down
purges its files when it is back. Backups do not change.
Exits with 1 if a member is down or has not finished.")]
    Purge(Purge),
    /// Create certificates for TLS
    #[command(subcommand)]
    Certs(CertsCommand),
    /// Create, list or revoke access tokens
    Token(Token),
    /// Verify every replica, and compare the replicas with each other
    #[command(after_help = "Example:
  pygmy verify && echo all replicas agree
The verification fails if a member does not reply.")]
    Verify(Verify),
    /// Create the items of a catalog file; existing items stay unchanged
    #[command(after_help = "Example:
  pygmy load config/catalog.csv
The columns are ItemNumber,Title,Topic,Cost,Stock, with a cost like 19.99. All files that `import`
accepts are read. The whole file is checked first.")]
    Load(Load),
    /// Create or replace items from a file of any size
    #[command(after_help = "Examples:
  pygmy import items.csv --dry-run
  pygmy import items.csv --stock set
  pygmy import prices.xlsx --map 'Artikel=title,Gruppe=topic,Notiz='
A table has a header line with the columns id,title,topic,price,stock,sku in any order. The price is
an amount like 19.99; price_cents in its place has cents. Stock, and either id or sku, are optional.
A table without titles or prices, such as sku,price, changes existing items only.
The exports of Shopify, WooCommerce, Magento, Square, Lightspeed, Loyverse, Wix, Etsy, eBay, Vendure
and BigCommerce are recognized by their header. Other tables can have the usual names in English,
German, French, Spanish and Dutch; about unclear ones it asks, with the --map to add. Files are CSV,
xlsx, JSON with an object on each line or in an array, and packed with gzip. A text that is not
UTF-8 needs --encoding. For a delivery use `pygmy receive`, and for a count `pygmy count`.
Invalid rows are shown and skipped; then it exits with 1. To continue an interrupted import, repeat
it with the flags from its message: then no row is stored twice.")]
    Import(Import),
    /// Import orders from the time before this store, with their own dates
    #[command(after_help = "Examples:
  pygmy import-orders orders.csv --dry-run
  pygmy import-orders sales.xlsx --map 'Discount=discount_rate' --time-zone Europe/Berlin
A table has a row for each order line, with the columns order,date,sku,quantity,unit_price in any
order. Exports of Pygmy, Shopify and Etsy need no flags. The orders move no stock, and their items
need not exist. They cannot be removed, so begin with --dry-run. A second run adds nothing, and
continues an interrupted one. Invalid orders are shown and skipped; then it exits with 1.")]
    ImportOrders(ImportOrders),
    /// Give items the prices of an earlier time, as after a wrong import
    #[command(after_help = "Examples:
  pygmy restore-prices --at 2025-01-31T09:30:00Z --dry-run
  pygmy restore-prices --at 2025-01-31T09:30:00Z --until 2025-01-31T09:35:00Z
Only prices change, and the shop sells meanwhile. `pygmy prices 5` shows when a price has changed.
Exits with 1 if the price history of an item is too short, and names it.")]
    RestorePrices(RestorePrices),
    /// Write all items, all orders, the stock, journal, ledger or sales to a file
    #[command(after_help = "Examples:
  pygmy export -o items.csv
  pygmy export --what orders --format ndjson | head
  pygmy export --what orders --from 2025-01-01 --to 2025-02-01 -o january.csv
  pygmy export --what orders --for spreadsheet --decimal comma -o orders.csv
  pygmy export --what journal --from 2025-01-01 --to 2025-02-01 --time-zone Europe/Berlin
  pygmy export --what ledger --from 2025-01-01 --to 2025-02-01 -o movements.csv
  pygmy export --what sales --by item,channel --from 2025-01-01 -o sales.csv
  pygmy export --what stock --location town -o shelf.csv
The export shows the store at one point in time. Exported items can be imported again. An existing
file is replaced once the new one is complete. A table for spreadsheets has amounts in place of
cents, and ' before texts that a spreadsheet would change, such as 00042. Its columns can be added
up: the amounts of an order stand on its first line only, and a cancelled order has only its
refund. Times are in UTC. For the books use the journal, which has each refund at its own date.")]
    Export(Export),
    /// Write a backup of the whole store to a file
    #[command(after_help = "Examples:
  pygmy backup store.backup
  pygmy backup store.backup --force --url http://127.0.0.1:8101
  pygmy backup --check store.backup
  pygmy backup --data run/node1/data store.backup
  pygmy backup - | gzip > store.backup.gz
The backup shows the store at one point in time; orders are accepted meanwhile. The file appears
after it is complete and checked. An existing file is replaced only with --force.
Exits with 1 if the file exists or the backup is damaged.")]
    Backup(Backup),
    /// Restore a backup or an archive into the empty data directory of a node
    #[command(
        after_help = "Example, for a cluster of three stopped nodes with empty data directories:
  pygmy restore --config node1.toml store.backup
  pygmy serve --config node1.toml
  pygmy serve --config node2.toml --join
  pygmy serve --config node3.toml --join
The node becomes the only member of a new cluster, and serves the data of the backup. The other
nodes join with empty directories and copy the data from it. Writes after the backup are lost.
Restore on one node only. An interrupted restore can be repeated.
With a configuration of `pygmy up`, the data goes into that cluster, and `pygmy up` starts it.
To a point in time, from the archive:
  pygmy restore --config node1.toml s3://shop/archive --time 2025-01-31T14:02:00Z --dry-run
Exits with 1 if the directory is not empty, or the source is damaged or has a gap, and with 3 if it
is unreachable; nothing was changed then. Exits with 4 if the store was restored, but later parts of
the archive are lost, so that their erasures are missing."
    )]
    Restore(Restore),
    /// Wait until the store answers linearizable reads
    #[command(after_help = "Examples:
  pygmy wait --timeout 60
  pygmy wait --ready --url http://127.0.0.1:8101
On a machine of a cluster, it also waits until the store accepts the token of that machine.")]
    Wait(Wait),
    /// Measure the throughput and the latency of a store
    #[command(after_help = "Examples:
  pygmy bench --mix buy --clients 64 --seconds 10
  pygmy bench --mix shop --rate 2000 --seconds 30
  pygmy bench --direct --url http://127.0.0.1:8101 --mix get-stale --json
By default, each client sends its next request after a reply (closed loop). With --rate, operations
are due at fixed times, and latency counts from the time at which an operation was due (open loop).
The benchmark creates its own items, numbered from 1000000001, and its orders stay in the store, so
use a store for tests. Other items are not changed.
Exits with 1 if operations failed or the rate was not reached, and with 3 if the store became
unreachable; the results until then are shown.")]
    Bench(Bench),
    /// Print a completion script for a shell
    #[command(after_help = "Examples:
  pygmy completions bash > ~/.local/share/bash-completion/completions/pygmy
  pygmy completions zsh > ~/.zfunc/_pygmy
  pygmy completions fish > ~/.config/fish/completions/pygmy.fish
zsh reads ~/.zfunc if .zshrc has fpath+=~/.zfunc before compinit.")]
    Completions(Completions),
    /// Write a man page for each command
    #[command(after_help = "Example:
  pygmy manual ~/.local/share/man/man1")]
    Manual(Manual),
}

/// [`Remote`] for commands with output.
#[derive(Debug, Args)]
pub(super) struct Reading {
    #[command(flatten)]
    pub(super) remote: Remote,
    /// Print a JSON document on one line
    #[arg(long)]
    pub(super) json: bool,
}

/// [`Reading`] for commands that write.
#[derive(Debug, Args)]
pub(super) struct Writing {
    #[command(flatten)]
    pub(super) reading: Reading,
    /// Idempotency key: a command that is repeated with its key takes effect only once, while the
    /// store keeps the key. Use a new key for each attempt of the customer, and the same key for
    /// each retry of your program
    #[arg(long, value_parser = parse_key)]
    pub(super) key: Option<String>,
    /// Retry a command, with the value from its first message or from `pygmy prepare`. Then it
    /// takes effect only once even if the store has forgotten the key, and not in a restored store
    #[arg(long, requires = "key", value_name = "INDEX[@CLUSTER]", value_parser = parse_since)]
    pub(super) since: Option<(u64, Option<String>)>,
}

fn parse_since(text: &str) -> Result<(u64, Option<String>), &'static str> {
    let (index, cluster) = text.split_once('@').map_or((text, None), |(at, id)| (at, Some(id)));
    match index.parse() {
        Ok(index) if cluster.is_none_or(is_key) => Ok((index, cluster.map(str::to_owned))),
        _ => Err("copy the value from the message of the command, or from `pygmy prepare`"),
    }
}

fn parse_key(text: &str) -> Result<String, String> {
    if is_key(text) {
        Ok(text.into())
    } else {
        Err("a key has 1 to 255 visible ASCII characters".into())
    }
}

#[derive(Debug, Args)]
pub(super) struct ReadNumber {
    /// Its number
    pub(super) number: u64,
    #[command(flatten)]
    pub(super) reading: Reading,
}

#[derive(Debug, Args)]
pub(super) struct Changes {
    /// Only changes after this log index [default: the last ones; with --follow from now on]
    #[arg(long, value_name = "INDEX")]
    pub(super) after: Option<u64>,
    /// Only changes of these kinds, for example item,order [default: all]
    #[arg(long, value_delimiter = ',')]
    pub(super) kinds: Vec<String>,
    #[command(flatten)]
    pub(super) source: facts::Source,
    /// Wait for new changes and print them
    #[arg(long)]
    pub(super) follow: bool,
    /// Maximum number of rows; all rows of a log index are on the same page
    #[arg(long, default_value_t = 100, value_parser = value_parser!(u16).range(1..=1000))]
    #[arg(conflicts_with = "follow")]
    pub(super) limit: u16,
    #[command(flatten)]
    pub(super) reading: Reading,
}

#[derive(Debug, Args)]
pub(super) struct Page {
    /// Maximum number of rows
    #[arg(long, default_value_t = 100, value_parser = value_parser!(u16).range(1..=1000))]
    pub(super) limit: u16,
    /// Cursor from the end of the previous page
    #[arg(long)]
    pub(super) cursor: Option<String>,
}
