//! Placing an order: planned first, then applied as a whole.

use std::sync::Arc;

use crate::{
    apply::{
        checks::{
            customer_limits::{BatchCounts, Buyer, NewCounts},
            refused_lines::RefusedLines,
        },
        stock::{self, Movement, OfOrder},
    },
    disk::level::{CHECKED_TAX, LINE_SKUS, STOCK_AND_MONEY},
    model::{
        Amendment, ChangeKind, Charged, ChargedLine, Charges, Event, Held, Item, ItemId, LineSku,
        Order, OrderCharge, OrderId, OrderLine, Outcome, Pickup, PlaceOrder, PlaceOrderLine, Queue,
        RecordedSale, RefusedLine, Rejection, Room, SaleTerms, check_total, text_bytes,
        title_bytes, units_of,
    },
    state::{Owner, State},
};

/// An order with more lines than `SHORT_LINES_MAX` has at most `TEXT_BYTES_MAX` in their titles and
/// SKUs, as a shorter one has. Otherwise its chunk could exceed the limit of a record.
pub(crate) const SHORT_LINES_MAX: usize = 100;
const TEXT_BYTES_MAX: usize = 120_000;

/// The lines of a request for an order or a reservation.
#[derive(Clone, Copy)]
pub(crate) struct WantedLines<'a> {
    pub(crate) lines: &'a [PlaceOrderLine],
    /// Otherwise the lines of one item become one.
    pub(crate) stay_apart: bool,
}

/// The lines of an order for the same item, merged into one.
struct MergedLine {
    sum: OrderLine,
    /// The amounts that the shop charges for them.
    charged: ChargedLine,
    /// Position of the first of these lines in the order.
    line: u32,
    /// Units that can be sold now, with those that may be back-ordered.
    available: u64,
    /// See [`Item::customer_limit`].
    customer_limit: u64,
    /// Whether the item has back-orders, or allows them.
    may_wait: bool,
}

/// The lines and the total of an order that can be placed.
pub(crate) struct Plan {
    /// The merged lines, with current titles and prices.
    pub(crate) lines: Vec<OrderLine>,
    pub(crate) total_cents: u64,
    /// The amounts that the shop gives, if it does.
    pub(crate) charged: Option<Box<Charged>>,
    pub(crate) counts: NewCounts,
    /// Whether all units are certain to be on the shelf.
    pub(crate) is_in_stock: bool,
}

/// The units of each item that sales have not found in stock.
pub(crate) struct Shortfall {
    /// The location to which these sales are bound.
    pickup: Option<Arc<str>>,
    units: Vec<(ItemId, u64)>,
}

impl Shortfall {
    pub(crate) fn at(pickup: Option<&Arc<str>>) -> Self {
        Self { pickup: pickup.cloned(), units: Vec::new() }
    }

    /// Sells units of an item, of which some are `reserved`.
    pub(crate) fn sell(
        &mut self,
        state: &mut State,
        terms: SaleTerms,
        id: ItemId,
        units: u64,
        reserved: Held,
    ) {
        let waiting =
            stock::sell(state, &Queue::of(id, self.pickup.as_ref()), units, reserved, terms);
        self.add(terms, id, waiting);
    }

    /// Sells units that are sold already, even if others have counted on them.
    fn record(&mut self, state: &mut State, terms: SaleTerms, line: &OrderLine, how: RecordedSale) {
        let order = OfOrder { id: state.next_order_number(), pickup: self.pickup.as_ref() };
        let sale = Movement::sale(order, line.quantity, terms, how, state.source().spot());
        self.add(terms, line.item, stock::book(state, line.item, &sale, Event::Sold));
    }

    fn add(&mut self, terms: SaleTerms, id: ItemId, waiting: u64) {
        if waiting > 0 && (terms.is_queued || self.pickup.is_some()) {
            self.units.push((id, waiting));
        }
    }

    /// Takes the waiting units of each line, beginning with the last one; see
    /// [`Order::backordered`].
    pub(crate) fn take(&mut self, lines: &[OrderLine]) -> Option<Box<[u64]>> {
        if self.units.is_empty() {
            return None;
        }
        let mut waiting = vec![0; lines.len()];
        for (line, waiting) in
            lines.iter().zip(&mut waiting).rev().filter(|(line, _)| !line.is_untracked)
        {
            for (_, owed) in self.units.iter_mut().filter(|(id, _)| *id == line.item) {
                let units = (*owed).min(line.quantity - *waiting);
                *waiting += units;
                *owed -= units;
            }
        }
        waiting.iter().any(|units| *units > 0).then(|| waiting.into())
    }
}

/// The terms of the next sale. Back-orders are not refused at the limit of open orders unless the
/// policy commits stock: they are owed to no known order then.
pub(crate) fn sale_terms(state: &State) -> SaleTerms {
    let (commits, has_level) = (state.stock_policy().commits, state.level() >= STOCK_AND_MONEY);
    let is_queued = commits || has_level && !is_full(state);
    SaleTerms { commits, is_queued, spares_reserved: has_level, missing: 0 }
}

fn is_full(state: &State) -> bool {
    let own = || state.orders.amendments().open_count_of(&state.source().channel) + 1;
    let (limit, total) = (state.stock_policy().open_order_limit, state.open_order_count() + 1);
    !Room::admits_channel(limit, state.level(), total, own)
}

/// Refuses a further open order at their limit.
pub(crate) fn check_open_orders(state: &State) -> Result<(), Rejection> {
    match is_full(state) {
        true => Err(Rejection::TooManyOpenOrders { limit: state.stock_policy().open_order_limit }),
        false => Ok(()),
    }
}

/// Whether the units of a new order stay on hand until they are shipped.
fn commits(state: &State, recorded: Option<RecordedSale>) -> bool {
    state.stock_policy().commits && recorded != Some(RecordedSale::HandedOver)
}

/// Where a new order is bound. Goods that the customer has are bound nowhere.
pub(crate) fn pickup_of(state: &State, order: &PlaceOrder) -> Result<Option<Pickup>, Rejection> {
    let has_left = order.recorded == Some(RecordedSale::HandedOver) || order.credit.is_some();
    let name = order.pickup_location.as_deref().filter(|_| !has_left);
    Ok(state.locations().find_any(name)?.map(Pickup::at))
}

pub(crate) fn place_order(state: &mut State, order: &PlaceOrder) -> Result<Outcome, Rejection> {
    let pickup = pickup_of(state, order)?;
    let sellable = |item: &Item| match order.recorded {
        Some(_) => item.countable(),
        None => item.sellable_at(pickup.as_ref()),
    };
    let plan = plan_order(state, order, None, sellable)?;
    // Nothing is refused from here on.
    let mut shortfall = Shortfall::at(pickup.as_ref().map(|pickup| &pickup.location));
    let sale = sale_terms(state);
    for line in plan.lines.iter().filter(|line| !line.is_untracked) {
        let terms = sale.with_shipping(line.requires_shipping);
        match order.recorded {
            None => shortfall.sell(state, terms, line.item, line.quantity, Held::default()),
            Some(how) => shortfall.record(state, terms, line, how),
        }
    }
    let backordered = shortfall.take(&plan.lines);
    Ok(Outcome::Ordered(add_order(state, order, plan, backordered)))
}

/// Checks an order: its lines against the stock, and its amounts. `batch` has the counts of the
/// earlier orders of the same batch.
pub(crate) fn plan_order(
    state: &State,
    order: &PlaceOrder,
    batch: Option<&BatchCounts>,
    sellable: impl Fn(&Item) -> u64,
) -> Result<Plan, Rejection> {
    let (customer, recorded) = (order.customer.as_deref(), order.recorded);
    let buyer = Buyer { customer, batch, recorded, ..Buyer::default() };
    let lines = WantedLines { lines: &order.lines, stay_apart: order.separate_lines };
    let plan = plan(state, lines, order.charges.as_ref(), buyer, sellable)?;
    let total_cents = plan.charged.as_ref().map_or(plan.total_cents, |charged| charged.total_cents);
    check_total(order.expected_total_cents, total_cents)?;
    Ok(plan)
}

/// Checks the lines of an order or a reservation against the stock and the limits for each
/// customer. `sellable` gives the units of an item that it may take.
pub(crate) fn plan(
    state: &State,
    lines: WantedLines<'_>,
    charges: Option<&Charges>,
    buyer: Buyer<'_>,
    sellable: impl Fn(&Item) -> u64,
) -> Result<Plan, Rejection> {
    if commits(state, buyer.recorded) {
        check_open_orders(state)?;
    }
    let mut refused = RefusedLines::default();
    let merged = merge_lines(state, lines, charges, &buyer, sellable, &mut refused)?;
    let (mut total_cents, mut counts) = (0u64, NewCounts::default());
    for &MergedLine { ref sum, line, available, customer_limit, .. } in &merged {
        counts.add(line, sum, customer_limit);
        if sum.quantity > available {
            let (item, requested) = (sum.item, sum.quantity);
            refused.add(state, RefusedLine::OutOfStock { line, item, requested, available })?;
            continue;
        }
        total_cents = sum
            .quantity
            .checked_mul(sum.unit_price_cents)
            .and_then(|cents| cents.checked_add(total_cents))
            .ok_or(Rejection::Overflow)?;
    }
    let counts = counts.check(state, buyer, refused)?;
    let is_in_stock = !merged.iter().any(|merged| merged.may_wait);
    let charged = charges.map(|_| merged.iter().map(|merged| merged.charged).collect());
    // `collect` would shrink the larger allocation, which costs more than a new one.
    let mut lines = Vec::with_capacity(merged.len());
    lines.extend(merged.into_iter().map(|merged| merged.sum));
    let charged = match (charges, charged) {
        (Some(charges), Some(charged)) => Some(charge(state, &lines, charged, charges.order)?),
        _ => None,
    };
    if state.level() >= LINE_SKUS {
        check_text_bytes(&lines)?;
    }
    Ok(Plan { lines, total_cents, charged, counts, is_in_stock })
}

/// Refuses many lines with long texts.
#[inline]
pub(crate) fn check_text_bytes(lines: &[OrderLine]) -> Result<(), Rejection> {
    let bytes = if lines.len() > SHORT_LINES_MAX { lines.iter().map(text_bytes).sum() } else { 0 };
    match bytes <= TEXT_BYTES_MAX {
        true => Ok(()),
        false => Err(Rejection::LinesTooLong { bytes: bytes as u64, limit: TEXT_BYTES_MAX as u64 }),
    }
}

/// Adds up and checks the amounts of an order.
pub(crate) fn charge(
    state: &State,
    sold: &[OrderLine],
    lines: Vec<ChargedLine>,
    order: OrderCharge,
) -> Result<Box<Charged>, Rejection> {
    let charged = Charged::new(sold, lines, order)?;
    if state.level() >= CHECKED_TAX {
        charged.check_tax(sold)?;
    }
    Ok(Box::new(charged))
}

/// Adds a planned order and returns its number.
pub(crate) fn add_order(
    state: &mut State,
    order: &PlaceOrder,
    plan: Plan,
    backordered: Option<Box<[u64]>>,
) -> OrderId {
    let id = state.next_order_number();
    plan.counts.store(state, Owner::order(id));
    // Each order of an atomic batch can have its own channel.
    let mut source = state.source().clone();
    if let Some(name) = order.channel.as_deref()
        && source.channel.as_deref() != Some(name)
    {
        source.channel = Some(name.into());
    }
    push_order(
        state,
        Order {
            id,
            total_cents: plan.total_cents,
            lines: plan.lines,
            customer: order.customer.as_deref().map(Arc::from),
            reference: order.reference.as_deref().map(Arc::from),
            index: state.index(),
            placed_ms: state.log_time_ms(),
            reservation: None,
            charged: plan.charged,
            currency: state.policy().currency,
            metadata: order.metadata.clone(),
            commits: commits(state, order.recorded),
            backordered,
            imported: None,
            is_recorded: order.recorded.is_some(),
            source,
            credit: order.credit.clone(),
            is_stock_only: false,
            pickup_location: pickup_of(state, order).expect("it was planned").map(|it| it.location),
            leaves_at_booking: order.recorded == Some(RecordedSale::Promised)
                && order.happened_ms.is_some()
                && !state.stock_policy().commits,
        },
    );
    id
}

pub(crate) fn push_order(state: &mut State, order: Order) {
    let event = if order.credit.is_some() { Event::Credited } else { Event::Placed };
    state.push_change_in(&order.source.channel, (ChangeKind::Order, order.id), event);
    if let Some(amendment) = Amendment::of_sale(&order) {
        state.amend(amendment);
    }
    let bytes = title_bytes(&order.lines);
    state.orders.push(Arc::new(order), bytes);
}

/// The lines of an order. Those of the same item are merged, unless they are to stay apart.
fn merge_lines(
    state: &State,
    WantedLines { lines, stay_apart }: WantedLines<'_>,
    charges: Option<&Charges>,
    buyer: &Buyer<'_>,
    sellable: impl Fn(&Item) -> u64,
    refused: &mut RefusedLines,
) -> Result<Vec<MergedLine>, Rejection> {
    let mut charges = charges.into_iter().flat_map(|charges| &charges.lines);
    let mut merged: Vec<MergedLine> = Vec::with_capacity(lines.len());
    for (line, requested) in (0u32..).zip(lines) {
        // Each line has its own amounts, also a refused one.
        let charge = charges.next().copied().unwrap_or_default();
        let Some(item) = find_item(state, line, requested, buyer.recorded.is_some())? else {
            refused.add(state, RefusedLine::UnknownItem { line, item: requested.item })?;
            continue;
        };
        if item.is_inactive && !has_units(buyer, &merged, item.id, requested.quantity) {
            refused.add(state, RefusedLine::NotForSale { line, item: item.id })?;
            continue;
        }
        if let Some(expected_cents) = requested.expected_price_cents
            && expected_cents != item.price_cents
        {
            let (item, current_cents) = (item.id, item.price_cents);
            let changed = RefusedLine::PriceChanged { line, item, expected_cents, current_cents };
            refused.add(state, changed)?;
        }
        let charged = ChargedLine::new(charge, item.price_cents, requested.quantity);
        // Orders have few lines (the API limits them), so a linear search is faster than a map.
        match merged.iter_mut().rfind(|merged| merged.sum.item == item.id) {
            Some(MergedLine { sum, charged: before, .. }) if !stay_apart => {
                let added = before.add(sum.quantity, charged, requested.quantity);
                added.ok_or(Rejection::Overflow)?;
                sum.quantity =
                    sum.quantity.checked_add(requested.quantity).ok_or(Rejection::Overflow)?;
            }
            earlier => {
                let available = match earlier {
                    _ if item.is_untracked => u64::MAX,
                    Some(earlier) => earlier.available.saturating_sub(earlier.sum.quantity),
                    None => sellable(item),
                };
                // The till will use the same text for a return or a repetition.
                let other =
                    requested.sku.as_deref().filter(|text| item.sku.as_deref() != Some(text));
                let sku = other.map(Arc::from).or_else(|| item.sku.clone());
                let sum = OrderLine {
                    item: item.id,
                    title: item.title.clone(),
                    quantity: requested.quantity,
                    unit_price_cents: item.price_cents,
                    sku: sku.filter(|_| state.level() >= LINE_SKUS).map(LineSku::from),
                    is_untracked: item.is_untracked,
                    requires_shipping: item.unusual_shipping(),
                };
                let (customer_limit, may_wait) =
                    (item.customer_limit, item.backorder_limit.is_some());
                merged.push(MergedLine { sum, charged, line, available, customer_limit, may_wait });
            }
        }
    }
    Ok(merged)
}

/// Whether a buyer has further units of an item already, so that they need not be for sale.
fn has_units(buyer: &Buyer<'_>, earlier: &[MergedLine], item: ItemId, units: u64) -> bool {
    let earlier = earlier.iter().filter(|merged| merged.sum.item == item);
    let wanted = earlier.map(|merged| merged.sum.quantity).fold(units, u64::saturating_add);
    buyer.recorded.is_some() || (1..=units_of(buyer.held, item)).contains(&wanted)
}

/// The item of an order line. `None` if no item has its number.
///
/// Errors: no item has its SKU. That refuses the order at once, because an outcome with many SKUs
/// would be large, and outcomes are retained as long as their keys.
fn find_item<'a>(
    state: &'a State,
    line: u32,
    requested: &PlaceOrderLine,
    is_fact: bool,
) -> Result<Option<&'a Arc<Item>>, Rejection> {
    let Some(sku) = &requested.sku else { return Ok(state.item(requested.item)) };
    match if is_fact { state.item_of_fact(sku) } else { state.item_with_sku_or_barcode(sku) } {
        Some(item) => Ok(Some(item)),
        None => Err(Rejection::UnknownSku { line, sku: sku.as_str().into() }),
    }
}
