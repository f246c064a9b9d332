//! Standard output and standard error: tables for people, and lines or JSON for programs.

use std::io::{self, BufWriter, IsTerminal as _, Stdout, Write as _};

use clap::builder::styling::{AnsiColor, Style};
use serde_json::Value;
use unicode_width::UnicodeWidthStr as _;

use crate::failure::{Failure, Result};
use crate::{sys, text};

/// The number of characters at which a cell of a table is cut off. No escaped key needs more.
const MAX_CELL: usize = 800;

/// Prints a message to standard error. Nobody could be told if that fails.
pub(crate) fn tell(message: &str) {
    let lines: Vec<_> = message.lines().map(text::harmless).collect();
    let _ = writeln!(io::stderr(), "plasmid: {}", lines.join("\n"));
}

/// Whether the terminal, if there is one, understands escape sequences.
pub(crate) fn has_capable_terminal() -> bool {
    std::env::var_os("TERM").map_or_else(sys::enable_console_escapes, |name| name != "dumb")
}

/// Buffered standard output.
pub(crate) struct Output {
    out: BufWriter<Stdout>,
    pub(crate) is_json: bool,
    pub(crate) is_terminal: bool,
    has_color: bool,
}

impl Output {
    pub(crate) fn new(is_json: bool) -> Self {
        let is_terminal = io::stdout().is_terminal();
        let wants_color = std::env::var_os("NO_COLOR").is_none_or(|value| value.is_empty());
        let has_color = is_terminal && wants_color && has_capable_terminal();
        Output { out: BufWriter::new(io::stdout()), is_json, is_terminal, has_color }
    }

    pub(crate) fn bytes(&mut self, bytes: &[u8]) -> Result {
        self.out.write_all(bytes).map_err(Failure::output)
    }

    pub(crate) fn line(&mut self, line: &str) -> Result {
        writeln!(self.out, "{line}").map_err(Failure::output)
    }

    pub(crate) fn json(&mut self, value: &Value) -> Result {
        self.line(&text::json(value))
    }

    pub(crate) fn flush(&mut self) -> Result {
        self.out.flush().map_err(Failure::output)
    }

    /// Prints one line of tab-separated fields.
    pub(crate) fn fields(&mut self, fields: &[impl AsRef<[u8]>]) -> Result {
        let escape = |field: &[u8]| match self.is_terminal {
            true => text::escaped(field).into_bytes(),
            false => text::field(field),
        };
        let fields: Vec<_> = fields.iter().map(|field| escape(field.as_ref())).collect();
        self.bytes(&fields.join(&b'\t'))?;
        self.bytes(b"\n")
    }

    /// Prints one change of a dry run.
    pub(crate) fn change(&mut self, name: &str, key: &[u8], value: Option<&[u8]>) -> Result {
        let fields = Vec::from_iter([name.as_bytes(), key].into_iter().chain(value));
        if self.is_json {
            self.json(&text::object(["change", "key", "value"].into_iter().zip(fields)))
        } else {
            self.fields(&fields)
        }
    }

    /// Prints aligned columns on a terminal, and otherwise only the fields of the rows. The cells
    /// of a column called `STATE` are coloured.
    pub(crate) fn table<const N: usize>(
        &mut self,
        titles: [&str; N],
        rows: impl IntoIterator<Item = [Vec<u8>; N]>,
    ) -> Result {
        if !self.is_terminal {
            return rows.into_iter().try_for_each(|row| self.fields(&row));
        }
        let rows = rows.into_iter().map(|row| row.map(|bytes| cell(&bytes)));
        let rows: Vec<_> = [titles.map(str::to_owned)].into_iter().chain(rows).collect();
        let widths: [usize; N] =
            std::array::from_fn(|at| rows.iter().map(|row| row[at].width()).max().unwrap_or(0));
        for (number, row) in rows.iter().enumerate() {
            let mut line = String::new();
            for (at, cell) in row.iter().enumerate() {
                let style = match (number, titles[at]) {
                    _ if !self.has_color => Style::new(),
                    (0, _) => Style::new().bold(),
                    (_, "STATE") => style_of_state(cell),
                    _ => Style::new(),
                };
                let padding = " ".repeat(widths[at] - cell.width() + 2);
                line.push_str(&format!("{style}{cell}{style:#}{padding}"));
            }
            self.line(line.trim_end_matches(' '))?;
        }
        Ok(())
    }
}

fn cell(bytes: &[u8]) -> String {
    let mut cell = text::escaped(&bytes[..bytes.len().min(4 * MAX_CELL + 1)]);
    if let Some((end, _)) = cell.char_indices().nth(MAX_CELL) {
        cell.replace_range(end.., &format!("… ({} bytes)", bytes.len()));
    }
    cell
}

fn style_of_state(state: &str) -> Style {
    match state {
        "alive" | "ok" => AnsiColor::Green.on_default(),
        "failed" | "problem" => AnsiColor::Red.on_default(),
        _ => AnsiColor::Yellow.on_default(),
    }
}
