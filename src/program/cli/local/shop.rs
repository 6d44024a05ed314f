//! `pygmy shop`: an interactive menu to search, look up and buy items.
//!
//! Input comes line by line from a terminal or a pipe. Each purchase has an idempotency key, which
//! is kept until the outcome is known or the customer stops asking. So a repeated request never
//! buys twice.

use std::{
    fmt,
    io::{self, BufRead, Read, Write},
};

use tokio::runtime::Handle;

use crate::{
    api::{Consistency, NewOrderBody, NewOrderLineBody},
    cli::text::{printable::printable, show::money},
    client::{
        Client, ClientError, ItemFilter, ItemQuery,
        request::{ListItems, ListTopics, PlaceOrder, Request},
    },
};

/// Maximum length of an input line in bytes; the rest of a longer line is dropped.
const LINE_BYTES_MAX: u64 = 4096;

const WELCOME: &str = "Welcome to Pygmy.com, the world's smallest book store!";
const MENU: &str = "
Please select one of the following indices:
 1. Search for a topic
 2. Lookup a title with its item number
 3. Buy a title
If you wish to leave press q";
const SEARCH: &str =
    "Please enter a topic you wish to search for, its number, or words of a title:";
/// Maximum number of topics in the list. The others are found by their names.
const LISTED_TOPICS_MAX: usize = 20;
const BACK: &str = "If you wish to go to the main menu press b";
const UNREACHABLE: &str = "The store cannot be reached right now";

/// Source of input lines.
pub(crate) trait Input {
    /// Shows `prompt` and returns the next line without its line break; `None` at the end of the
    /// input.
    fn line(&mut self, prompt: &str) -> io::Result<Option<String>>;
}

/// A terminal with line editing and a history that is not stored.
pub(crate) struct Terminal(rustyline::DefaultEditor);

impl Terminal {
    /// Uses the terminal of this process.
    pub(crate) fn new() -> io::Result<Self> {
        rustyline::DefaultEditor::new().map(Self).map_err(io::Error::other)
    }
}

impl Input for Terminal {
    fn line(&mut self, prompt: &str) -> io::Result<Option<String>> {
        use rustyline::error::ReadlineError;
        match self.0.readline(prompt) {
            Ok(line) => {
                if !line.trim().is_empty() {
                    self.0.add_history_entry(&line).map_err(io::Error::other)?;
                }
                Ok(Some(line))
            }
            Err(ReadlineError::Eof | ReadlineError::Interrupted) => Ok(None),
            Err(error) => Err(io::Error::other(error)),
        }
    }
}

/// A pipe or a file. The output contains each prompt with its input line, like a terminal session.
pub(crate) struct Pipe<R, W> {
    reader: R,
    writer: W,
}

impl<R: BufRead, W: Write> Pipe<R, W> {
    /// Reads lines from `reader` and writes prompts to `writer`.
    pub(crate) fn new(reader: R, writer: W) -> Self {
        Self { reader, writer }
    }
}

impl<R: BufRead, W: Write> Input for Pipe<R, W> {
    fn line(&mut self, prompt: &str) -> io::Result<Option<String>> {
        let mut bytes = Vec::new();
        (&mut self.reader).take(LINE_BYTES_MAX).read_until(b'\n', &mut bytes)?;
        if !bytes.ends_with(b"\n") && bytes.len() as u64 == LINE_BYTES_MAX {
            self.reader.skip_until(b'\n')?;
        }
        let line = String::from_utf8_lossy(&bytes).trim_end().to_owned();
        writeln!(self.writer, "{prompt}{line}")?;
        Ok((!bytes.is_empty()).then_some(line))
    }
}

/// The menu and its connection to the store.
pub(crate) struct Shop<I, W> {
    client: Client,
    runtime: Handle,
    input: I,
    output: W,
}

/// The next step after an action.
enum Next {
    /// Return to the main menu.
    Menu,
    /// End the program.
    Leave,
}

impl<I: Input, W: Write> Shop<I, W> {
    /// Creates a menu that sends requests with `client` on `runtime`. [`visit`](Self::visit) blocks
    /// its thread.
    pub(crate) fn new(client: Client, runtime: Handle, input: I, output: W) -> Self {
        // Reads need no leader, and still reflect the customer's own purchases.
        Self { client: client.with_consistency(Consistency::Session), runtime, input, output }
    }

    /// Runs the menu until the customer quits or the input ends. Returns only errors of input and
    /// output; errors of the store are shown to the customer.
    pub(crate) fn visit(mut self) -> io::Result<()> {
        self.say(format_args!("{WELCOME}"))?;
        loop {
            self.say(format_args!("{MENU}"))?;
            let Some(line) = self.input.line("> ")? else { break };
            let next = match line.trim() {
                "1" => self.search()?,
                "2" => {
                    self.repeat("Please enter an item number you wish to lookup:", Self::lookup)?
                }
                "3" => self.repeat("Please enter an item number you wish to buy:", Self::buy)?,
                "q" | "quit" | "exit" => break,
                "" | "b" => Next::Menu,
                other => {
                    self.say(format_args!(
                        "{other:?} is not on the menu; please press 1, 2, 3 or q."
                    ))?;
                    Next::Menu
                }
            };
            if let Next::Leave = next {
                break;
            }
        }
        self.say(format_args!("Thank you for your visit."))
    }

    /// Shows a line. Texts of the store are made safe for the terminal.
    fn say(&mut self, line: fmt::Arguments<'_>) -> io::Result<()> {
        writeln!(self.output, "{}", printable(&line.to_string()))
    }

    /// Repeats a question until the customer returns to the main menu.
    fn repeat(
        &mut self,
        question: &str,
        act: impl Fn(&mut Self, &str) -> io::Result<Next>,
    ) -> io::Result<Next> {
        loop {
            self.say(format_args!("{question}\n{BACK}"))?;
            let Some(line) = self.input.line("> ")? else { return Ok(Next::Leave) };
            match line.trim() {
                "" => {}
                "b" => return Ok(Next::Menu),
                "q" => return Ok(Next::Leave),
                input => {
                    if let Next::Leave = act(self, input)? {
                        return Ok(Next::Leave);
                    }
                }
            }
        }
    }

    /// Lists the topics, and searches until the customer returns to the main menu.
    fn search(&mut self) -> io::Result<Next> {
        let topics: Vec<String> =
            match self.runtime.block_on(self.client.execute(ListTopics::new())) {
                Ok(found) => found.topics.into_iter().map(|row| row.topic).collect(),
                Err(error) => {
                    self.show_error(&error.into())?;
                    return Ok(Next::Menu);
                }
            };
        let mut question = SEARCH.to_owned();
        for (number, topic) in (1..).zip(topics.iter().take(LISTED_TOPICS_MAX)) {
            question += &format!("\n{number:>2}. {topic}");
        }
        if let Some(more @ 1..) = topics.len().checked_sub(LISTED_TOPICS_MAX) {
            question += &format!("\n    and {more} more topics");
        }
        self.repeat(&question, |shop, input| shop.find(input, &topics))
    }

    /// Shows the items of a topic, which is given by name or number, or those with the given words.
    fn find(&mut self, input: &str, topics: &[String]) -> io::Result<Next> {
        let named = topics.iter().find(|topic| *topic == input);
        let mut listed = topics.iter().take(LISTED_TOPICS_MAX);
        let numbered = || listed.nth(input.parse::<usize>().ok()?.checked_sub(1)?);
        let found = match named.or_else(numbered) {
            Some(topic) => {
                let found = self.runtime.block_on(self.client.items_of_topic(topic));
                found.map(|items| (items, false))
            }
            None => {
                let query = ItemQuery { q: Some(input.to_owned()), ..ItemQuery::default() };
                let filter = ItemFilter::from(query);
                let found = self.runtime.block_on(self.client.execute(ListItems::new(&filter)));
                found.map(|page| (page.items, page.next_cursor.is_some()))
            }
        };
        match found {
            Ok((items, _)) if items.is_empty() => {
                self.say(format_args!("There are no titles with {input:?}."))?;
            }
            Ok((items, has_more)) => {
                for item in items {
                    self.say(format_args!("{:>6}  {}", item.id, item.title))?;
                }
                if has_more {
                    self.say(format_args!("There are more titles; another word finds fewer."))?;
                }
            }
            Err(error) => self.show_error(&error.into())?,
        }
        Ok(Next::Menu)
    }

    fn lookup(&mut self, input: &str) -> io::Result<Next> {
        let Some(number) = self.item_number(input)? else { return Ok(Next::Menu) };
        match self.runtime.block_on(self.client.lookup(number)) {
            Ok(Some(item)) => {
                for (name, value) in [
                    ("Cost", &item.cost),
                    ("ItemNumber", &item.item_number),
                    ("Stock", &item.stock),
                    ("Time", &item.time),
                    ("Title", &item.title),
                    ("Topic", &item.topic),
                ] {
                    self.say(format_args!("{name} : {value}"))?;
                }
            }
            Ok(None) => self.say(format_args!("There is no item {number}."))?,
            Err(error) => self.show_error(&error)?,
        }
        Ok(Next::Menu)
    }

    fn buy(&mut self, input: &str) -> io::Result<Next> {
        let Some(number) = self.item_number(input)? else { return Ok(Next::Menu) };
        let order = NewOrderBody::new([NewOrderLineBody::of_item(number, 1)]);
        let key = self.client.unused_key();
        loop {
            let placed = self.client.execute(PlaceOrder::new(&order).with_key(&key));
            match self.runtime.block_on(placed).map_err(ClientError::from) {
                Ok(order) => {
                    let title = order.lines.first().map_or("it", |line| line.title.as_str());
                    let price = money(order.total_cents, order.currency_decimals);
                    self.say(format_args!(
                        "Bought {title} for {price}. Your order number is {}.",
                        order.id
                    ))?;
                }
                Err(ClientError::Refused(problem)) if problem.code == "out_of_stock" => {
                    self.say(format_args!(
                        "Sorry, item {number} is sold out. Nothing was bought."
                    ))?;
                }
                Err(ClientError::Refused(problem)) if problem.code == "not_found" => {
                    self.say(format_args!("There is no item {number}. Nothing was bought."))?;
                }
                Err(ClientError::OutcomeUnknown { .. }) => {
                    self.say(format_args!(
                        "The store did not confirm whether it placed your order. Press Enter to \
                         ask again, which never buys twice, or b to stop."
                    ))?;
                    let reply = self.input.line("> ")?;
                    if reply.as_deref().map(str::trim) == Some("") {
                        continue;
                    }
                    let flags = crate::cli::prepare::pending_write::retry_flags(&self.client, &key);
                    self.say(format_args!(
                        "It is unknown whether item {number} was bought. To find out later, and to \
                         buy it if it was not: pygmy buy {number} {flags}"
                    ))?;
                    if reply.is_none() {
                        return Ok(Next::Leave);
                    }
                }
                Err(error @ ClientError::Unavailable { .. }) => {
                    self.say(format_args!(
                        "{UNREACHABLE}, so nothing was bought. Please try again in a moment. ({})",
                        reason(&error)
                    ))?;
                }
                Err(error) => self.show_error(&error)?,
            }
            return Ok(Next::Menu);
        }
    }

    fn item_number(&mut self, input: &str) -> io::Result<Option<u64>> {
        let number = input.parse().ok();
        if number.is_none() {
            self.say(format_args!(
                "{input:?} is not an item number; please enter digits, such as 5."
            ))?;
        }
        Ok(number)
    }

    fn show_error(&mut self, error: &ClientError) -> io::Result<()> {
        match error {
            ClientError::Unavailable { .. } => self.say(format_args!(
                "{UNREACHABLE}. Please try again in a moment. ({})",
                reason(error)
            )),
            ClientError::Refused(problem) => {
                self.say(format_args!("The store refused the request: {}", problem.detail))
            }
            other => self.say(format_args!("The request failed: {other}")),
        }
    }
}

/// The error of the last attempt, for the operator of the store.
fn reason(error: &ClientError) -> String {
    std::error::Error::source(error).map_or_else(|| error.to_string(), ToString::to_string)
}

#[cfg(test)]
mod tests;
