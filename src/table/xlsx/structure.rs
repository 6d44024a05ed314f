//! Finds the sheets of a workbook, through the relationships between its parts.

use std::collections::{HashMap, HashSet};

use jiff::civil::{Date, date};

use super::{
    archive::{Archive, Part},
    memory::{Budget, ENTRY_BYTES},
    unreadable,
    xml::{Token, Xml},
};
use crate::{Refusal, short};

/// The longest name of the workbook's folder. The path of each sheet repeats it.
const FOLDER_BYTES_MAX: usize = 256;

pub(super) struct Structure {
    /// The folder of the workbook's parts, such as `xl/`.
    pub(super) folder: String,
    /// The visible worksheets, with their names. No part is listed twice.
    pub(super) sheets: Vec<(String, Part)>,
    /// Whether the program that wrote the workbook left the formulas to the next spreadsheet. Until
    /// then, their results are missing or 0.
    pub(super) are_uncalculated: bool,
    /// The day 0 of its dates.
    pub(super) epoch: Date,
}

/// What a relationship of the workbook refers to.
enum Target {
    /// With its part, unless that is missing.
    Worksheet(Option<Part>),
    Other,
}

impl Structure {
    pub(super) fn read(archive: &mut Archive<'_>, kept: &mut Budget) -> Result<Self, Refusal> {
        // Every xlsx file has this part, and no other kind of zip archive.
        let root = archive.find("_rels/.rels").ok_or_else(|| {
            Refusal::malformed(
                "The file is a zip archive and no xlsx workbook. If another program has saved a \
                 table in it, save that as xlsx or as \"CSV UTF-8\". Otherwise unpack it, and \
                 import its files.",
            )
        })?;
        let folder = folder(archive.xml(root)?)?;
        let targets = targets(archive, &folder, kept)?;
        let mut structure =
            Self { folder, sheets: Vec::new(), are_uncalculated: false, epoch: date(1899, 12, 30) };
        if let Some(part) = archive.find(&format!("{}workbook.xml", structure.folder)) {
            structure.read_sheets(archive.xml(part)?, &targets, kept)?;
        }
        Ok(structure)
    }

    fn read_sheets(
        &mut self,
        mut xml: Xml<'_>,
        targets: &HashMap<String, Target>,
        kept: &mut Budget,
    ) -> Result<(), Refusal> {
        let mut listed = HashSet::new();
        loop {
            match xml.next()? {
                Token::Start(properties) if properties.name() == "workbookPr" => {
                    let flag = properties.attribute("date1904")?;
                    if matches!(flag.as_deref(), Some("1" | "true")) {
                        self.epoch = date(1904, 1, 1);
                    }
                }
                Token::Start(sheet) if sheet.name() == "sheet" => {
                    if sheet.attribute("state")?.is_some_and(|state| state != "visible") {
                        continue;
                    }
                    let name = short(&sheet.attribute("name")?.unwrap_or_default());
                    match targets.get(&*sheet.attribute("id")?.unwrap_or_default()) {
                        Some(Target::Worksheet(Some(part))) if listed.insert(*part) => {
                            kept.spend(ENTRY_BYTES + name.len())?;
                            self.sheets.push((name, *part));
                        }
                        Some(Target::Worksheet(Some(_)) | Target::Other) => {}
                        Some(Target::Worksheet(None)) | None => {
                            return Err(unreadable(format_args!("the sheet {name} is missing")));
                        }
                    }
                }
                Token::Start(settings) if settings.name() == "calcPr" => {
                    let value = settings.attribute("fullCalcOnLoad")?;
                    self.are_uncalculated |= matches!(value.as_deref(), Some("1" | "true"));
                }
                token if token.ends("workbook") => return Ok(()),
                _ => {}
            }
        }
    }
}

/// The folder of the main document, from the relationships of the archive.
fn folder(xml: Xml<'_>) -> Result<String, Refusal> {
    let mut folder = None;
    relationships(xml, |_, kind, target| {
        if kind == "officeDocument" {
            let path = target.strip_prefix('/').unwrap_or(target);
            let path = path.rfind('/').map_or("", |last| &path[..=last]);
            folder = (path.len() <= FOLDER_BYTES_MAX).then(|| path.to_owned());
        }
        Ok(())
    })?;
    folder.ok_or_else(|| unreadable("its main part is missing"))
}

/// The relationships of the workbook, by id.
fn targets(
    archive: &mut Archive<'_>,
    folder: &str,
    kept: &mut Budget,
) -> Result<HashMap<String, Target>, Refusal> {
    let name = format!("{folder}_rels/workbook.xml.rels");
    let part = archive.find(&name).ok_or_else(|| unreadable(format_args!("{name} is missing")))?;
    let mut paths = Vec::new();
    relationships(archive.xml(part)?, |id, kind, target| {
        let path = (kind == "worksheet").then(|| match target.strip_prefix('/') {
            Some(absolute) => absolute.to_owned(),
            None => [folder, target].concat(),
        });
        kept.spend(2 * ENTRY_BYTES + id.len() + path.as_ref().map_or(0, String::len))?;
        paths.push((id.to_owned(), path));
        Ok(())
    })?;
    let target = |path: String| Target::Worksheet(archive.find(&path));
    Ok(paths.into_iter().map(|(id, path)| (id, path.map_or(Target::Other, target))).collect())
}

/// Calls `each` with the id, the last segment of the type, and the target of each relationship.
fn relationships(
    mut xml: Xml<'_>,
    mut each: impl FnMut(&str, &str, &str) -> Result<(), Refusal>,
) -> Result<(), Refusal> {
    loop {
        match xml.next()? {
            Token::Start(element) if element.name() == "Relationship" => {
                let value = |name: &str| element.attribute(name).map(Option::unwrap_or_default);
                let kind = value("Type")?;
                let kind = kind.rsplit('/').next().unwrap_or_default();
                each(&value("Id")?, kind, &value("Target")?)?;
            }
            token if token.ends("Relationships") => return Ok(()),
            _ => {}
        }
    }
}
