//! # ops-console: the web pages at `/`, and the code that only they need
//!
//! Shows in the browser whether all clients are served, for operators without Prometheus.
//!
//! `files/` has the pages as plain HTML, CSS and JavaScript modules, and [`files`] embeds them.
//! [`session`] makes and checks the cookie of a signed-in browser, [`links`] replace the token at
//! the sign-in, and [`origin`] recognizes calls of foreign pages. [`replies`] counts the replies to
//! clients, and [`day`] keeps these counts for a day.
//! Lists are searched with [`terms`] and [`makers`], and sorted by [`ranking`]. [`address_map`] counts
//! the addresses of a subnet.
//!
//! The admin API serves the files and passes the time. So this crate uses no sockets and no clocks.

pub mod address_map;
pub mod day;
pub mod files;
pub mod latency;
pub mod links;
pub mod makers;
pub mod origin;
pub mod ranking;
pub mod replies;
pub mod session;
pub mod terms;
