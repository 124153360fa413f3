//! Copies each `admin_change` log event to the audit trail, so that handlers report a change once.

use super::{events, targets};
use crate::restore::now;
use crate::shared_records::SharedRecords;
use crate::shared_records::audit::Change;
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, OnceLock};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

/// Longer values are truncated to this many characters.
const VALUE_LEN_MAX: usize = 256;

/// The connection from the log to the audit trail, which is opened later. Clones share it.
#[derive(Clone, Default)]
pub struct AuditHook(Arc<OnceLock<Arc<SharedRecords>>>);

impl AuditHook {
    pub(crate) fn attach(&self, records: &Arc<SharedRecords>) {
        self.0.get_or_init(|| Arc::clone(records));
    }
}

impl<S: Subscriber> Layer<S> for AuditHook {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if event.metadata().target().starts_with(targets::API)
            && let Some(records) = self.0.get()
            && let Some(change) = change_of(event)
        {
            records.record_change(change);
        }
    }
}

fn change_of(event: &Event<'_>) -> Option<Change> {
    let mut fields = Fields::default();
    event.record(&mut fields);
    let Fields(mut details) = fields;
    details.remove("event").filter(|name| name == events::ADMIN_CHANGE)?;
    let (caller, action) = (details.remove("caller")?, details.remove("what")?);
    Some(Change { at: now(), caller, action, details, failure: None })
}

#[derive(Default)]
struct Fields(BTreeMap<String, String>);

impl Visit for Fields {
    fn record_str(&mut self, field: &Field, value: &str) {
        self.0.insert(field.name().to_owned(), value.chars().take(VALUE_LEN_MAX).collect());
    }

    fn record_debug(&mut self, field: &Field, value: &dyn Debug) {
        self.record_str(field, &format!("{value:?}"));
    }
}
