//! Copies each `admin_change` log event to the audit trail, so that handlers report a change once.

use super::{events, targets};
use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::{Arc, OnceLock};
use tracing::field::{Field, Visit};
use tracing::{Event, Subscriber};
use tracing_subscriber::layer::{Context, Layer};

/// Longer values are truncated to this many characters.
const VALUE_LEN_MAX: usize = 256;

/// The fields of an `admin_change` event.
pub(crate) struct AdminChange {
    pub(crate) caller: String,
    pub(crate) action: String,
    pub(crate) details: BTreeMap<String, String>,
}

type Recorder = Box<dyn Fn(AdminChange) + Send + Sync>;

/// The connection from the log to the audit trail, which is opened later. Clones share it.
#[derive(Clone, Default)]
pub struct AuditHook(Arc<OnceLock<Recorder>>);

impl AuditHook {
    pub(crate) fn attach(&self, record: impl Fn(AdminChange) + Send + Sync + 'static) {
        self.0.get_or_init(|| Box::new(record));
    }
}

impl<S: Subscriber> Layer<S> for AuditHook {
    fn on_event(&self, event: &Event<'_>, _: Context<'_, S>) {
        if event.metadata().target().starts_with(targets::API)
            && let Some(record) = self.0.get()
            && let Some(change) = change_of(event)
        {
            record(change);
        }
    }
}

fn change_of(event: &Event<'_>) -> Option<AdminChange> {
    let mut fields = Fields::default();
    event.record(&mut fields);
    let Fields(mut details) = fields;
    details.remove("event").filter(|name| name == events::ADMIN_CHANGE)?;
    let (caller, action) = (details.remove("caller")?, details.remove("what")?);
    Some(AdminChange { caller, action, details })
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
