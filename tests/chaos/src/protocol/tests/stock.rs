//! Replies to changes of stock.

use super::*;
use crate::history::StockOutcome;

#[test]
fn stock_change_is_interpreted() {
    let change = |reply: &Reply| {
        let mut inspector = Inspector::default();
        let outcome = inspector.stock_change(Ok(reply), "s1", 3);
        (outcome, violated(inspector))
    };
    let applied = StockOutcome::Applied { index: 10, stock: 7 };
    assert_eq!(change(&reply(200, &item(7))), (applied, vec![]));
    let refused = StockOutcome::Refused { index: 10 };
    assert_eq!(change(&reply(409, &out_of_stock())), (refused, vec![]));
    let leadership_lost = problem(503, "leadership_lost", Some("unknown"));
    assert_eq!(change(&reply(503, &leadership_lost)), (StockOutcome::Unknown, vec![]));
    let mut other_index = reply(200, &item(7));
    other_index.index = Some(9);
    assert_eq!(change(&other_index).1, ["Pygmy-Index is not the index of the write"]);
}
