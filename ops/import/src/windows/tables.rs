//! The tables that `Export-Csv` makes of the objects of a server. Their columns have the names of
//! the values in XML.

use super::element::Element;
use crate::ImportError;
use crate::report::{FileLine, ImportReport};
use ops_tables::{Problem, Table};
use std::collections::BTreeMap;

/// The list for the rows of a table, and the columns that tell it from those after it.
const LISTS: [(&str, &[&str]); 6] = [
    ("leases", &["ipaddress", "clientid", "leaseexpirytime"]),
    ("reservations", &["ipaddress", "clientid"]),
    ("scopes", &["scopeid", "subnetmask", "startrange", "endrange"]),
    ("exclusionranges", &["scopeid", "startrange", "endrange"]),
    ("optionvalues", &["optionid", "value"]),
    ("filters", &["macaddress", "list"]),
];

/// Gives each row to `on_row`. Its name is that of its list.
///
/// # Errors
/// The file is no such table.
pub(super) fn read(
    file: &str,
    text: &str,
    mut on_row: impl FnMut(Element),
) -> Result<(), ImportError> {
    let start = FileLine { file: file.into(), line: 1 };
    let place = |line: u64| FileLine { line: line as u32, ..start.clone() };
    let syntax = |problem: Problem| ImportError::Syntax {
        place: place(problem.line),
        reason: problem.cause,
    };
    let knows = |key: &str| LISTS.iter().any(|(_, columns)| columns.contains(&key));
    let table = Table::open(text.as_bytes(), knows).map_err(syntax)?;
    let keys: Vec<String> = table.heading.iter().map(|name| Table::key(name)).collect();
    let fits =
        |(_, columns): &&(&str, &[&str])| columns.iter().all(|key| table.column(key).is_some());
    let Some((list, _)) = LISTS.iter().find(fits) else {
        let reason = "this file is neither XML nor a CSV export of scopes, exclusion ranges, \
            reservations, option values, filters or leases";
        return Err(ImportError::Syntax { place: place(table.line), reason: reason.to_owned() });
    };
    for row in table {
        let row = row.map_err(syntax)?;
        let mut element = Element::new(list, &place(row.line));
        let cells = keys.iter().zip(row.cells);
        element.children = cells
            .map(|(key, text)| Element { text, ..Element::new(key, &element.place) })
            .collect();
        on_row(element);
    }
    Ok(())
}

/// Puts rows where an export has these objects.
pub(super) fn insert(server: &mut Element, rows: Vec<Element>, report: &mut ImportReport) {
    let (scopes, others): (Vec<_>, Vec<_>) = rows.into_iter().partition(|row| row.name == "scopes");
    scopes.into_iter().for_each(|scope| server.add("scopes", scope));
    let lists = server.children.iter_mut().filter(|list| list.name == "scopes");
    let scopes = lists.flat_map(|list| &mut list.children);
    let mut by_id: BTreeMap<String, &mut Element> =
        scopes.map(|it| (it.value("scopeid").into(), it)).collect();
    let mut own = Vec::new();
    for row in others {
        match (by_id.get_mut(row.value("scopeid")), row.value("scopeid")) {
            _ if !row.value("policyname").is_empty() => {
                let advice = "CSV exports do not include policy conditions. Import the XML file \
                    created by `Export-DhcpServer` instead.";
                report.missing(&row.place, row.value("policyname"), advice);
            }
            (Some(scope), _) => scope.add(&row.name.clone(), row),
            (None, "") => own.push(row),
            (None, id) => {
                let advice = "This scope is not defined in any of the imported files. Include \
                    the CSV export from `Get-DhcpServerv4Scope` as well.";
                report.missing(&row.place, &format!("scope {id}"), advice);
            }
        }
    }
    for row in own {
        if row.name == "optionvalues" && row.named("scopeid").next().is_none() {
            let advice =
                "This CSV file has no `ScopeId` column, so its options apply to all scopes.";
            report.changed(&row.place, &format!("option {}", row.value("optionid")), advice);
        }
        server.add(&row.name.clone(), row);
    }
}
