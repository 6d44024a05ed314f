//! Tables that fit into the terminal.

use comfy_table::{CellAlignment, ColumnConstraint, ContentArrangement, Table, Width, presets};

use super::printable::printable;

/// A table with these headings. A leading `#` marks a column of numbers, which is right-aligned.
pub(in crate::cli) fn table(
    headings: &[&str],
    rows: impl IntoIterator<Item = Vec<String>>,
) -> String {
    let rows = rows.into_iter().map(|row| row.iter().map(|cell| printable(cell)).collect());
    let rows: Vec<Vec<String>> = rows.collect();
    // Some terminals do not know their width, and report 0.
    let width = Table::new().width().filter(|width| *width > 0);
    table_within(width, headings, &rows)
}

/// A table of at most `width` characters. In a narrow one, texts break between words. If the words
/// are too long for that, rows and columns are swapped.
fn table_within(width: Option<u16>, headings: &[&str], rows: &[Vec<String>]) -> String {
    let names: Vec<&str> = headings.iter().map(|name| name.trim_start_matches('#')).collect();
    let mut table = Table::new();
    table.load_style(presets::UTF8_FULL_CONDENSED).set_header(&names).add_rows(rows);
    for (column, heading) in table.column_iter_mut().zip(headings) {
        if heading.starts_with('#') {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    let fits = width.is_none_or(|width| fit(&mut table, width));
    match width {
        Some(width) if !fits && !rows.is_empty() => swapped(width, &names, rows),
        _ => table.to_string(),
    }
}

/// Tables in which each row is a column. Each table has as many of them as fit, at least one.
fn swapped(width: u16, names: &[&str], mut rows: &[Vec<String>]) -> String {
    let with = |rows: &[Vec<String>]| {
        let mut table = Table::new();
        table.load_style(presets::UTF8_FULL_CONDENSED);
        for (place, name) in names.iter().enumerate() {
            let cells = rows.iter().map(|row| row.get(place).map_or("", String::as_str));
            table.add_row(std::iter::once(*name).chain(cells));
        }
        let fits = fit(&mut table, width);
        (table, fits)
    };
    let mut tables = Vec::new();
    while !rows.is_empty() {
        let (mut widest, _) = with(&rows[..1]);
        let mut count = 1;
        while let Some(more) = rows.get(..=count)
            && let (table, true) = with(more)
        {
            widest = table;
            count += 1;
        }
        tables.push(widest.to_string());
        rows = &rows[count..];
    }
    tables.join("\n")
}

/// Breaks texts between words if the table is wider than `width`. Returns whether that is enough.
fn fit(table: &mut Table, width: u16) -> bool {
    // A column has a border and two spaces besides its text.
    let total = |texts: &[u16]| texts.iter().map(|text| usize::from(*text) + 3).sum::<usize>() + 1;
    if total(&table.column_max_content_widths()) <= usize::from(width) {
        return true;
    }
    table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
    let mut words = Table::new();
    for row in table.header().into_iter().chain(table.row_iter()) {
        words.add_row(row.cell_iter().map(|cell| cell.content().replace(' ', "\n")));
    }
    let words = words.column_max_content_widths();
    let fits = total(&words) <= usize::from(width);
    if fits {
        let least = |word: &u16| ColumnConstraint::LowerBoundary(Width::Fixed(*word + 2));
        table.set_constraints(words.iter().map(least));
    }
    fits
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEADINGS: [&str; 4] = ["#order", "title", "status", "placed at"];

    fn rows() -> Vec<Vec<String>> {
        let row = |row: [&str; 4]| row.map(str::to_owned).to_vec();
        vec![
            row(["1", "How to finish Project 3 on time", "cancelled", "2026-12-23 12:53:48Z"]),
            row(["2", "RPCs for Dummies", "placed", "2026-12-23 12:53:49Z"]),
        ]
    }

    #[test]
    fn wide_table_has_line_for_each_row() {
        let expected = "\
┌───────┬─────────────────────────────────┬───────────┬──────────────────────┐
│ order ┆ title                           ┆ status    ┆ placed at            │
╞═══════╪═════════════════════════════════╪═══════════╪══════════════════════╡
│     1 ┆ How to finish Project 3 on time ┆ cancelled ┆ 2026-12-23 12:53:48Z │
│     2 ┆ RPCs for Dummies                ┆ placed    ┆ 2026-12-23 12:53:49Z │
└───────┴─────────────────────────────────┴───────────┴──────────────────────┘";
        for width in [None, Some(78)] {
            assert_eq!(table_within(width, &HEADINGS, &rows()), expected, "{width:?}");
        }
    }

    #[test]
    fn narrow_table_keeps_words_whole() {
        for width in 44..78 {
            let table = table_within(Some(width), &HEADINGS, &rows());
            let mut lines = table.lines();
            assert!(lines.all(|line| line.chars().count() <= usize::from(width)), "{table}");
            for word in ["order", "Project", "Dummies", "cancelled", "2026-12-23", "12:53:49Z"] {
                assert!(table.contains(word), "{width}: {word} is not in\n{table}");
            }
            assert!(table.contains('═'), "{width}: the header is missing in\n{table}");
        }
    }

    #[test]
    fn rows_become_columns_if_words_do_not_fit() {
        let both = table_within(Some(40), &HEADINGS, &rows());
        assert!(both.contains("│ order     ┆ 1          ┆ 2          │\n"), "{both}");
        let single = table_within(Some(30), &HEADINGS, &rows());
        for order in ["│ order     ┆ 1          │\n", "│ order     ┆ 2          │\n"] {
            assert!(single.contains(order), "{single}");
        }
        // Nothing is left out if even one row is too wide.
        assert!(table_within(Some(3), &HEADINGS, &rows()).lines().count() > 20);
        assert!(table_within(Some(3), &HEADINGS, &[]).contains('═'));
    }
}
