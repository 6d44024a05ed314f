//! Gives an item its SKU and its codes. No write gives it a text that means another item, because
//! that would redirect the sales of other channels, unless the write *takes* that text on purpose.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    apply::stock::update_item,
    disk::level::{ONE_MEANING, REMEMBERED_SKUS},
    model::{
        CODES_MAX, Event, Item, ItemCodes, ItemId, NameKind, NewAttributes, NewCodes, Rejection,
        StockroomRefusal, barcode, code_key, padded,
    },
    state::State,
};

/// The texts that a command gives to an item.
#[derive(Clone, Copy)]
pub(super) struct NewNames<'a> {
    sku: Option<&'a str>,
    codes: Option<&'a NewCodes>,
    takes: bool,
}

impl<'a> NewNames<'a> {
    pub(super) fn of(attributes: &NewAttributes<'a>) -> Self {
        Self { sku: attributes.sku.flatten(), codes: attributes.codes, takes: attributes.takes }
    }

    /// Checks the SKU of the copy of an item, and sets its codes.
    pub(super) fn give(self, state: &State, item: &mut Item) -> Result<(), Rejection> {
        if let Some(sku) = self.sku.filter(|_| state.level() >= ONE_MEANING) {
            check_sku(state, item.id, sku, self.takes)?;
        }
        let Some(new) = self.codes else { return Ok(()) };
        match (change_codes(state, item, new, self.takes).into_iter().next(), new) {
            (None, _) | (_, NewCodes::Offered(_)) => Ok(()),
            (Some(why), _) => Err(why.into()),
        }
    }

    /// Removes the texts that an item has taken from the items that have had them.
    pub(super) fn take_from_others(self, state: &mut State, taker: ItemId) {
        if !self.takes {
            return;
        }
        let codes = self.codes.filter(|new| !matches!(new, NewCodes::Offered(_)));
        let codes = codes.into_iter().flat_map(NewCodes::texts).map(String::as_str);
        let texts = Vec::from_iter(self.sku.into_iter().chain(codes));
        let keys = BTreeSet::from_iter(texts.iter().map(|text| code_key(text)));
        let names = texts.iter().flat_map(|text| state.names_like(text));
        let others = BTreeSet::from_iter(names.map(|name| name.item.id).filter(|id| *id != taker));
        for id in others {
            let before = state.item(id).expect("it has a name");
            let mut other = Item::clone(before);
            ItemCodes::change(&mut other.codes, |codes| {
                codes.give_up(|text| keys.contains(&code_key(text)))
            });
            remember_lost(state, before, &mut other);
            update_item(state, other, Event::Edited);
        }
    }
}

/// Refuses a SKU that means another item. An item can always keep the SKU that it has.
pub(crate) fn check_sku(
    state: &State,
    item: ItemId,
    sku: &str,
    takes: bool,
) -> Result<(), Rejection> {
    match state.catalog.skus().get(sku) {
        Some(&owner) if owner != item => Err(Rejection::SkuTaken { item: owner, sku: sku.into() }),
        Some(_) if !takes => Ok(()),
        _ if state.level() < ONE_MEANING => Ok(()),
        _ => {
            check_owner(state, item, sku, takes)?;
            if takes { Ok(()) } else { Ok(check_capitals(state, item, sku)?) }
        }
    }
}

/// Two systems that write one SKU in different capitals would each bring the product's stock, and
/// its units would be sold twice. An item can always take one of its own texts as its SKU.
fn check_capitals(state: &State, item: ItemId, sku: &str) -> Result<(), StockroomRefusal> {
    let names = state.names_in_any_capitals(sku);
    let is_own = names.iter().any(|name| name.item.id == item);
    match names.first().filter(|_| !is_own) {
        Some(twin) => Err(StockroomRefusal::OtherCapitals {
            sku: sku.to_owned(),
            item: twin.item.id,
            name: twin.item.name(),
            kind: twin.kind,
            written: twin.text.to_string(),
        }),
        None => Ok(()),
    }
}

/// No write takes the present SKU of another item, which would be left without one.
fn check_owner(
    state: &State,
    item: ItemId,
    text: &str,
    takes: bool,
) -> Result<(), StockroomRefusal> {
    match state.rival_name(item, text) {
        Some(rival) if !takes || rival.kind == NameKind::Sku => Err(StockroomRefusal::NameTaken {
            text: text.to_owned(),
            item: rival.item.id,
            name: rival.item.name(),
            kind: rival.kind,
            written: rival.text.to_string(),
        }),
        _ => Ok(()),
    }
}

/// Gives the copy of an item the codes that it can have. Returns the reasons against the others.
pub(crate) fn change_codes(
    state: &State,
    item: &mut Item,
    new: &NewCodes,
    takes: bool,
) -> Vec<StockroomRefusal> {
    let is_offered = matches!(new, NewCodes::Offered(_));
    let kept = if matches!(new, NewCodes::Only(_)) { &[] } else { item.further_codes() };
    let (mut codes, mut refusals) = (kept.to_vec(), Vec::new());
    for code in new.texts() {
        // A receiver of stock hears the codes as they are written, so an item can have two forms.
        let is_same = |own: &Arc<str>| match (state.level() >= ONE_MEANING, is_offered) {
            (true, true) => code_key(own) == code_key(code),
            (true, false) => **own == **code,
            (false, _) => padded(own) == padded(code),
        };
        let is_new = !codes.iter().any(is_same);
        // An item can take a code that it has, from an item that has it too.
        if !is_new && !takes {
            continue;
        }
        match check_code(state, item, code, new, takes && !is_offered) {
            Err(why) => refusals.push(why),
            Ok(()) if !is_new => {}
            Ok(()) if codes.len() >= CODES_MAX => {
                refusals.push(StockroomRefusal::TooManyCodes(code.clone()));
            }
            Ok(()) => codes.push(Arc::from(code.as_str())),
        }
    }
    ItemCodes::change(&mut item.codes, |all| all.codes = codes);
    refusals
}

/// Refuses one of the new codes. An item can always keep a code that it has.
fn check_code(
    state: &State,
    item: &Item,
    code: &str,
    new: &NewCodes,
    takes: bool,
) -> Result<(), StockroomRefusal> {
    if state.level() < ONE_MEANING {
        let owner = state.code_owner(code).or_else(|| state.item_with_code(code));
        return owner.filter(|owner| owner.id != item.id).map_or(Ok(()), |other| {
            let (code, item, name) = (code.to_owned(), other.id, other.name());
            Err(StockroomRefusal::CodeTaken { code, item, name })
        });
    }
    if !takes && item.further_codes().iter().any(|own| **own == *code) {
        return Ok(());
    }
    check_owner(state, item.id, code, takes)?;
    match case_among(item, code, new).filter(|_| !takes) {
        Some(case) => Err(StockroomRefusal::CodeOfCase(case.to_owned())),
        None => Ok(()),
    }
}

/// The barcode of a case that an item would have beside that of its units, if it got this one of
/// the new codes. Each scan of the case would be booked as one unit.
fn case_among<'a>(item: &'a Item, code: &'a str, new: &NewCodes) -> Option<&'a str> {
    let contains = |case: &str, unit: &str| {
        barcode::content_of_case(case).is_some_and(|content| code_key(&content) == code_key(unit))
    };
    let stays = |kind: NameKind, text: &str| match new {
        NewCodes::Only(all) if kind == NameKind::Code => all.iter().any(|one| one == text),
        _ => true,
    };
    let kept = || item.names().filter(|(kind, text)| stays(*kind, text)).map(|(_, text)| &**text);
    let is_case = kept().any(|unit| contains(code, unit))
        || new.texts().iter().any(|unit| contains(code, unit));
    is_case.then_some(code).or_else(|| kept().find(|case| contains(case, code)))
}

/// Makes an item that is about to be stored remember the SKU that it loses.
pub(super) fn hand_over_skus(state: &mut State, item: &mut Item, lost: Option<&str>) {
    if let Some(sku) = item.sku.clone()
        && let Some(owner) = state.item_with_former_sku(&sku)
    {
        // The version of that owner stays, because no reader of such a level sees a change.
        if state.level() < ONE_MEANING {
            let mut owner = Item::clone(owner);
            ItemCodes::change(&mut owner.codes, |codes| codes.forget_sku(&sku));
            state.catalog.update(&Arc::new(owner), 0);
        }
        ItemCodes::change(&mut item.codes, |codes| codes.forget_sku(&sku));
    }
    // A SKU that another item has as a code is left to that item.
    let is_own = |sku: &&str| {
        state.level() < ONE_MEANING
            || state.names_like(sku).iter().all(|name| name.item.id == item.id)
    };
    if let Some(sku) = lost.filter(is_own).filter(|_| state.level() >= REMEMBERED_SKUS) {
        ItemCodes::change(&mut item.codes, |codes| codes.remember_sku(sku));
    }
}

/// Makes an item that is about to be stored remember the texts that no longer mean it.
pub(super) fn remember_lost(state: &State, before: &Item, item: &mut Item) {
    if state.level() < ONE_MEANING || (&before.sku, &before.codes) == (&item.sku, &item.codes) {
        return;
    }
    for (_, text) in before.names() {
        let key = code_key(text);
        if item.names().all(|(_, kept)| code_key(kept) != key) {
            ItemCodes::change(&mut item.codes, |codes| codes.remember_lost(text, state.index()));
        }
    }
}
