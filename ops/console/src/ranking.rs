//! One page of a list in any order, from a single pass over its rows.
//!
//! A million leases are not sorted for a page of fifty. Each row offers a key, and only the keys of
//! the page are kept. The last one is the cursor, so pages stay in order while rows come and go.

use std::collections::BTreeMap;

/// The rows with the first keys after a cursor.
#[derive(Debug)]
pub struct Ranking<T> {
    after: Option<Vec<u8>>,
    is_descending: bool,
    limit: usize,
    /// One row more than the limit shows that there is a next page.
    rows: BTreeMap<Vec<u8>, T>,
    total: u64,
}

/// A page of rows.
#[derive(Debug, PartialEq, Eq)]
pub struct Ranked<T> {
    /// The rows in their order.
    pub rows: Vec<T>,
    /// The cursor of the next page, if there is one.
    pub next: Option<Vec<u8>>,
    /// The number of rows on all pages.
    pub total: u64,
}

impl<T> Ranking<T> {
    /// Starts a page of at most `limit` rows.
    pub fn new(after: Option<Vec<u8>>, is_descending: bool, limit: usize) -> Ranking<T> {
        Ranking { after, is_descending, limit, rows: BTreeMap::new(), total: 0 }
    }

    /// Counts a row, and keeps it if it belongs on the page. No other row may have its key.
    pub fn offer(&mut self, key: &[u8], row: impl FnOnce() -> T) {
        self.total += 1;
        if self.after.as_deref().is_some_and(|after| !self.precedes(after, key)) {
            return;
        }
        let mut buffer = Vec::new();
        if self.is_full() {
            let last = match self.is_descending {
                true => self.rows.first_key_value(),
                false => self.rows.last_key_value(),
            };
            if last.is_some_and(|(last, _)| self.precedes(last, key)) {
                return;
            }
            let evicted = match self.is_descending {
                true => self.rows.pop_first(),
                false => self.rows.pop_last(),
            };
            // In a descending scan, every row evicts another, so its allocation is reused.
            buffer = evicted.map(|(key, _)| key).unwrap_or_default();
        }
        key.clone_into(&mut buffer);
        self.rows.insert(buffer, row());
    }

    /// True if the page is full and has a successor. Rows that arrive in order can stop here.
    pub fn is_full(&self) -> bool {
        self.rows.len() > self.limit
    }

    /// Returns the cursor after which the page starts.
    pub fn after(&self) -> Option<&[u8]> {
        self.after.as_deref()
    }

    fn precedes(&self, one: &[u8], other: &[u8]) -> bool {
        if self.is_descending { one > other } else { one < other }
    }

    /// Returns the page.
    pub fn finish(self) -> Ranked<T> {
        let mut rows: Vec<_> = self.rows.into_iter().collect();
        if self.is_descending {
            rows.reverse();
        }
        let has_more = rows.len() > self.limit;
        rows.truncate(self.limit);
        let next = rows.last().filter(|_| has_more).map(|(key, _)| key.clone());
        Ranked { rows: rows.into_iter().map(|(_, row)| row).collect(), next, total: self.total }
    }
}

/// Appends a text to a key, so that case does not count and empty texts come last.
pub fn push_text(key: &mut Vec<u8>, text: &[u8]) {
    key.push(u8::from(text.is_empty()));
    key.extend(text.iter().map(u8::to_ascii_lowercase));
    key.push(0);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_have_every_row_once_and_in_order() {
        for (is_descending, limit) in [(false, 1), (false, 7), (true, 7), (true, 50), (false, 51)] {
            let (mut after, mut found) = (None, Vec::new());
            loop {
                let mut ranking = Ranking::new(after, is_descending, limit);
                (0..50_u16).map(|n| (n * 37 % 50) as u8).for_each(|n| ranking.offer(&[n], || n));
                let page = ranking.finish();
                assert!(page.total == 50 && (1..=limit).contains(&page.rows.len()));
                found.extend(page.rows);
                after = page.next;
                if after.is_none() {
                    break;
                }
            }
            if is_descending {
                found.reverse();
            }
            assert_eq!(found, (0..50).collect::<Vec<u8>>());
        }
    }

    #[test]
    fn texts_are_in_the_order_of_a_dictionary() {
        let mut texts = ["", "b", "Ab", "a"];
        texts.sort_by_key(|text| {
            let mut key = Vec::new();
            push_text(&mut key, text.as_bytes());
            key.push(0xff);
            key
        });
        assert_eq!(texts, ["a", "Ab", "b", ""]);
    }
}
