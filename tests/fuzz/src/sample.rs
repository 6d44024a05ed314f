//! A small store with records of every kind.

use std::sync::Arc;

use pygmy_raft::{
    read_view::encode_raft,
    types::alias::{LeaderId, LogId, StoredMembership},
};
use pygmy_storage::{
    apply::{ApplyState, apply},
    disk::{Level, MemoryVolume},
    model::{
        AmendOrder, Applied, BatchOrder, CancelOrder, ChangeStock, Charges, Command, Currency,
        DeleteItem, KeyClaim, LineCharge, OrderCharge, PersonalFields, PlaceOrder, PlaceOrderLine,
        PlaceOrders, Policy, Precondition, Proposal, PutItem, Reserve, ReturnUnits, Sold,
        StockChange, StockReason,
    },
    persist::{snapshot, store::StateStore},
    query::View,
    state::Effects,
};

/// A state, and the log entries that it results from, with their outcomes.
pub(crate) struct Sample {
    pub(crate) view: View,
    pub(crate) entries: Vec<(Proposal, Applied)>,
}

impl Sample {
    /// Applies commands of nearly every kind.
    pub(crate) fn new() -> Self {
        let (_, view, _) =
            StateStore::open(Arc::new(MemoryVolume::new())).expect("an empty volume can be opened");
        let View { state, history } = view;
        let mut target = ApplyState::new(state);
        let mut entries = Vec::new();
        let mut run = |command: Command| {
            let index = entries.len() as u64;
            let key =
                index.is_multiple_of(2).then(|| KeyClaim::new(&format!("key {index}"), &command));
            let proposal = Proposal {
                stamp_ms: 1_700_000_000_000 + index,
                key,
                command,
                author: Default::default(),
            };
            let applied = apply(&mut target, index, &proposal, &mut Effects::default());
            entries.push((proposal, applied));
            target.state().clone()
        };
        run(Command::RaiseLevel(Level::LATEST));
        run(put(1, 1000, None));
        run(put(2, 2500, Some("SKU-2")));
        run(put(2, 2400, None));
        run(put(40, 1, None));
        run(Command::ChangeStock(ChangeStock {
            item: 1,
            change: StockChange::Delta(5),
            reason: StockReason::Received,
            reference: Some("delivery".to_owned()),
            precondition: Precondition::Exists,
            fact: Default::default(),
        }));
        run(Command::PlaceOrder(order(1)));
        run(Command::PlaceOrder(order(9_000_000)));
        let orders = vec![BatchOrder { key: None, order: order(2) }; 2];
        let state = run(Command::PlaceOrders(PlaceOrders { orders }));
        let view = View { state, history: history.clone() };
        let placed = view.order(2).expect("the order is in memory").expect("the order exists");
        run(Command::CancelOrder(CancelOrder::of(&placed, Some("too late".to_owned()))));
        for _ in 0..3 {
            run(Command::Reserve(reserve()));
        }
        run(Command::ConfirmReservation { id: 1 });
        run(Command::ReleaseReservation { id: 2 });
        run(Command::SetCurrency(Currency::parse("EUR")));
        let amounts = LineCharge {
            unit_price_cents: Some(900),
            discount_cents: 10,
            tax_cents: None,
            total_cents: None,
        };
        let charges = Charges { lines: vec![amounts; 2], order: OrderCharge::default() };
        let metadata = [("gift", "yes")].into_iter().collect();
        run(Command::PlaceOrder(PlaceOrder { charges: Some(charges), metadata, ..order(1) }));
        let (label, sold) = (Some(Some("shipped".to_owned())), Sold::of(&placed));
        run(Command::AmendOrder(AmendOrder { order: 1, label, ..AmendOrder::default() }));
        let lines = vec![(1, 1)];
        run(Command::ReturnUnits(ReturnUnits { order: 3, lines, sold, ..ReturnUnits::default() }));
        run(Command::ExtendReservation { id: 3, ttl_ms: 90_000 });
        let fields =
            PersonalFields { customer: true, reference: true, metadata: true, reasons: false };
        let state = run(Command::Tick);
        let view = View { state, history: history.clone() };
        let (erase, _) = view.plan_erasure("ada", fields, None).expect("the orders are in memory");
        run(Command::Erase(erase));
        run(Command::SetPolicy(Policy { price_history: 7, ..Policy::default() }));
        run(Command::DeleteItem(DeleteItem { id: 40, precondition: Precondition::None }));
        let mut state = run(Command::Tick);
        let last = LogId::new(LeaderId { term: 3, node_id: 1 }, entries.len() as u64 - 1);
        state.set_raft(encode_raft(Some(last), &StoredMembership::default()));
        Self { view: View { state, history }, entries }
    }

    /// The state as a backup.
    pub(crate) fn backup(&self) -> Vec<u8> {
        export(&self.view)
    }
}

/// The snapshot of a view.
pub(crate) fn export(view: &View) -> Vec<u8> {
    let mut file = Vec::new();
    snapshot::export(view, &mut file).expect("a Vec accepts every write");
    file
}

fn put(id: u64, price_cents: u64, sku: Option<&str>) -> Command {
    Command::PutItem(PutItem {
        id,
        title: format!("Title {id}"),
        topic: "Topic".to_owned(),
        price_cents,
        stock: Some(1_000_000),
        sku: sku.map(str::to_owned),
        ..PutItem::default()
    })
}

fn lines(quantity: u64) -> Vec<PlaceOrderLine> {
    [1, 2].map(|item| PlaceOrderLine { item, quantity, ..PlaceOrderLine::default() }).into()
}

fn order(quantity: u64) -> PlaceOrder {
    let customer = Some("ada".to_owned());
    PlaceOrder { lines: lines(quantity), customer, ..PlaceOrder::default() }
}

fn reserve() -> Reserve {
    let reference = Some("cart".to_owned());
    Reserve { lines: lines(3), ttl_ms: 60_000, reference, ..Reserve::default() }
}
