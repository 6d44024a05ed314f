//! Divides the rows with one number into orders, because a till may count from 1 each day.

use std::collections::HashMap;

use jiff::{SignedDuration, Timestamp};
use pygmy_client::api::{PastNamesake, PastOrder};

use super::{
    Numbers, OrderRow,
    cells::{Form, Row},
    fields::Field,
    line::SALE_DURATION_MAX,
    refunds::total_cents,
};

/// A row of the next day still belongs to a sale if it is at most this much later than the row
/// before it.
const PAUSE_MAX: SignedDuration = SignedDuration::from_hours(4);

/// The rows of an order, by their places among those with its number.
struct Group {
    places: Vec<usize>,
    /// The time of its last line.
    last: Timestamp,
}

/// The rows of each order, in the order of the file. `misses_total`: whether rows have a total that
/// they do not reach by themselves.
pub(super) fn split(
    form: &Form,
    given: Vec<OrderRow>,
    misses_total: impl Fn(&[OrderRow]) -> bool,
) -> Vec<Vec<OrderRow>> {
    let rows: Vec<_> = given.iter().map(|row| Row::new(form, row)).collect();
    let Some(mut dated) = times(&rows) else { return vec![given] };
    dated.sort_unstable();
    let (zone, numbers) = (&form.options.time_zone, form.options.numbers);
    let is_same_day = |one: Timestamp, other: Timestamp| {
        one.duration_since(other).abs() <= PAUSE_MAX
            || zone.to_datetime(one).date() == zone.to_datetime(other).date()
    };
    let copied = |places: &[usize]| places.iter().map(|at| given[*at].clone()).collect::<Vec<_>>();
    let add = |groups: &mut Vec<Group>, at, place: usize| {
        let continues = |group: &&mut Group| {
            let misses_total = || misses_total(&copied(&group.places));
            is_same_day(group.last, at)
                || numbers != Numbers::Repeat
                    && shares_amounts(
                        &group.places.iter().map(|at| &rows[*at]).collect::<Vec<_>>(),
                        &rows[place],
                        misses_total,
                    )
        };
        match groups.last_mut().filter(continues) {
            Some(group) => {
                group.places.push(place);
                group.last = at;
            }
            None => groups.push(Group { places: vec![place], last: at }),
        }
    };
    let (mut sales, mut notes, mut sold_in) = (Vec::new(), Vec::new(), HashMap::new());
    for (at, is_credit, place) in dated {
        let row = &rows[place];
        let item = [Field::Sku, Field::Item, Field::Title].iter().find_map(|name| row.text(*name));
        let customer = row.text(Field::Customer);
        if !is_credit {
            add(&mut sales, at, place);
            // A voucher can have an earlier time than the goods that it pays for.
            let voucher = notes.pop_if(|note: &mut Group| is_same_day(note.last, at));
            let last = sales.len() - 1;
            sales[last].places.extend(voucher.into_iter().flat_map(|note| note.places));
            sold_in.extend([((item, customer), last), ((item, None), last)]);
            continue;
        }
        let sale = sold_in.get(&(item, customer)).or(sold_in.get(&(item, None)));
        let returned_to = sale.copied().filter(|_| row.is_negative(Field::Quantity));
        let last = sales.len().checked_sub(1);
        let last =
            last.filter(|last| numbers != Numbers::Repeat || is_same_day(sales[*last].last, at));
        match returned_to.or(last) {
            Some(sale) => sales[sale].places.push(place),
            None => add(&mut notes, at, place),
        }
    }
    let groups = notes.into_iter().chain(sales).map(|Group { mut places, .. }| {
        places.sort_unstable();
        copied(&places)
    });
    groups.collect()
}

/// Whether the amounts of the whole order show that a row of a later day belongs to the first one.
/// As an order of its own, it would book them twice.
fn shares_amounts(earlier: &[&Row<'_>], later: &Row<'_>, misses_total: impl Fn() -> bool) -> bool {
    let customer = earlier.iter().find_map(|row| row.text(Field::Customer));
    let amount = |field| earlier.iter().find(|row| row.has_amount(field))?.text(field);
    let is_repeated = |field| later.has_amount(field) && amount(field) == later.text(field);
    if customer.zip(later.text(Field::Customer)).is_some_and(|(one, other)| one != other) {
        false
    } else if amount(Field::Total).is_some() {
        (is_repeated(Field::Total) || !later.has_amount(Field::Total)) && misses_total()
    } else {
        [Field::Shipping, Field::Discount, Field::Tax, Field::Refunded].into_iter().any(is_repeated)
    }
}

/// The time of each row, whether it is negative, and its place. A row without a date has that of
/// the row above it. `None` if a time is invalid, because that row could belong to any order.
fn times(rows: &[Row<'_>]) -> Option<Vec<(Timestamp, bool, usize)>> {
    let mut above = None;
    let times = rows.iter().enumerate().map(|(place, row)| {
        above = row.time(Field::PlacedAt).ok()?.map(|(at, _)| at).or(above);
        let signed = [Field::Quantity, Field::UnitPrice, Field::LineTotal];
        Some((above?, signed.into_iter().any(|field| row.is_negative(field)), place))
    });
    times.collect()
}

/// Tells each order about those that the store could take it for. The file shows that they are
/// different orders, and they may reach the store in different requests.
pub(super) fn add_namesakes(orders: &mut [&mut PastOrder]) {
    let time = |text: &String| text.parse::<Timestamp>().ok();
    let all = orders.iter().filter_map(|order| {
        let cents = match order.credit_note {
            true => order.refunds.first()?.refund_cents?,
            false => total_cents(order).try_into().ok()?,
        };
        Some((time(&order.placed_at)?, order.credit_note, cents))
    });
    let mut all: Vec<_> = all.collect();
    all.sort_unstable();
    for order in orders {
        let own = time(&order.placed_at);
        let near = |date: Timestamp| {
            let first = all.partition_point(|one| date.duration_since(one.0) > SALE_DURATION_MAX);
            all[first..]
                .iter()
                .take_while(move |one| one.0.duration_since(date) <= SALE_DURATION_MAX)
        };
        let dates = own.into_iter().chain(order.misread_at.as_ref().and_then(time));
        let others =
            dates.flat_map(near).filter(|one| Some(one.0) != own && one.1 == order.credit_note);
        let others = others.map(|(at, _, cents)| PastNamesake::new(at.to_string(), *cents));
        order.namesakes = others.take(PastNamesake::COUNT_MAX).collect();
    }
}
