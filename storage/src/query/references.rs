//! Finds orders by their references: for a reader, and for the proposer of a write.

use super::{AmendmentReader, View};
use crate::{
    Result,
    model::{Author, Command, FullOrder, ReferenceSearch},
    state::Namesakes,
};

impl View {
    /// Searches all orders for the [unique reference](Command::unique_reference) of a command, and
    /// adds the result to it. May wait for the disk.
    pub fn search_reference(&self, command: &mut Command) -> Result<()> {
        self.search_facts(std::slice::from_mut(command), &Author::default())
    }

    /// Searches the history for all commands of a request that [need it](Command::needs_search).
    pub fn search_facts(&self, commands: &mut [Command], author: &Author) -> Result<()> {
        let searched =
            ReferenceSearch { rows: self.state.order_count(), ..ReferenceSearch::default() };
        let mut searches = vec![searched; commands.len()];
        self.with_namesakes(|mut all| all.search(commands, author, &mut searches))?;
        for (command, found) in commands.iter_mut().zip(searches) {
            match command.reference_search() {
                Some(search) => *search = found,
                None => self.search_stock(command, author)?,
            }
        }
        Ok(())
    }

    /// The channel order with a reference. May wait for the disk.
    pub fn channel_order(&self, reference: &str) -> Result<Option<FullOrder>> {
        let mut found = None;
        self.with_namesakes(|mut all| {
            all.find(vec![(reference, 0)], &mut |_, order| {
                found = found.or(order.is_stock_only.then_some(order.id));
            })
        })?;
        found.map_or(Ok(None), |id| self.full_order(id))
    }

    pub(super) fn with_namesakes<R>(&self, search: impl FnOnce(Namesakes<'_>) -> R) -> R {
        let mut amendments = AmendmentReader::new(self);
        search(Namesakes {
            state: &self.state,
            history: Some(&self.history),
            first: 0,
            skips_imports: false,
            amendment_of: &mut |order| amendments.get(order),
        })
    }
}
