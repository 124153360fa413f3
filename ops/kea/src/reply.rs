//! Encodes replies.

use crate::limits::BATCH_LEN;
use serde::Serialize;
use serde_json::Value;
use std::iter::{from_fn, once};

const SUCCESS: u8 = 0;
const ERROR: u8 = 1;
const UNSUPPORTED: u8 = 2;
const EMPTY: u8 = 3;

/// A JSON text. Taking the next piece may read the ledger, and so may block.
pub type Pieces = Box<dyn Iterator<Item = String> + Send>;

/// The reply of one service.
pub struct Reply(Pieces);

#[derive(Serialize)]
struct Envelope<'a, A> {
    #[serde(skip_serializing_if = "Option::is_none")]
    arguments: Option<A>,
    result: u8,
    #[serde(skip_serializing_if = "str::is_empty")]
    text: &'a str,
}

impl Reply {
    fn new(result: u8, text: &str, arguments: Value) -> Reply {
        Reply::encode(result, text, Some(arguments).filter(|arguments| !arguments.is_null()))
    }

    fn encode(result: u8, text: &str, arguments: Option<impl Serialize>) -> Reply {
        match serde_json::to_string(&Envelope { arguments, result, text }) {
            Ok(reply) => Reply(Box::new(once(reply))),
            Err(error) => Reply::error(&format!("cannot encode the reply: {error}")),
        }
    }

    /// Result 1.
    pub fn error(text: &str) -> Reply {
        Reply::new(ERROR, text, Value::Null)
    }

    pub(crate) fn unsupported(text: &str) -> Reply {
        Reply::new(UNSUPPORTED, text, Value::Null)
    }

    pub(crate) fn not_found(text: &str) -> Reply {
        Reply::new(EMPTY, text, Value::Null)
    }

    pub(crate) fn success(text: &str, arguments: Value) -> Reply {
        Reply::new(SUCCESS, text, arguments)
    }

    /// Like [`Reply::success`], for arguments with integers that are too large for a [`Value`].
    pub(crate) fn serialized(text: &str, arguments: impl Serialize) -> Reply {
        Reply::encode(SUCCESS, text, Some(arguments))
    }

    /// Result 0, or result 3 if `count` is zero.
    pub(crate) fn counted(count: usize, text: &str, arguments: Value) -> Reply {
        Reply::new(result_of(count), text, arguments)
    }

    /// Streams `items` as the argument `key`. The result, the text and the arguments that `more`
    /// returns depend on their number, so they come last.
    pub(crate) fn list(
        (key, noun): (&str, String),
        items: impl Iterator<Item: Serialize> + Send + 'static,
        more: impl FnOnce(usize) -> Value + Send + 'static,
    ) -> Reply {
        let (mut items, mut count, mut more) = (items.fuse(), 0, Some(more));
        let rest = from_fn(move || {
            let mut piece = String::new();
            for item in items.by_ref().take(BATCH_LEN) {
                piece += if count == 0 { "" } else { "," };
                // Leases and reservations always have a JSON form.
                piece += &serde_json::to_string(&item).unwrap_or_default();
                count += 1;
            }
            match piece.is_empty() {
                true => Some(end_of_list(count, &noun, &more.take()?(count))),
                false => Some(piece),
            }
        });
        Reply(Box::new(once(format!(r#"{{"arguments":{{"{key}":["#)).chain(rest)))
    }

    /// Returns the body of the HTTP response.
    pub fn body(replies: Vec<Reply>) -> Pieces {
        let text = |text: &str| once(text.to_owned());
        let replies = replies.into_iter().enumerate();
        let inner =
            replies.flat_map(move |(at, it)| text(if at == 0 { "" } else { "," }).chain(it.0));
        Box::new(text("[").chain(inner).chain(text("]")))
    }
}

fn result_of(count: usize) -> u8 {
    if count == 0 { EMPTY } else { SUCCESS }
}

fn end_of_list(count: usize, noun: &str, more: &Value) -> String {
    let more = more.as_object().into_iter().flatten();
    let more = String::from_iter(more.map(|(key, value)| format!(r#","{key}":{value}"#)));
    format!(r#"]{more}}},"result":{},"text":"{count} {noun}(s) found."}}"#, result_of(count))
}

/// Returns octets as Kea prints binary values.
pub(crate) fn plain_hex(octets: &[u8]) -> String {
    server_wire::options::format::hexadecimal(octets).replace(':', "").to_uppercase()
}
