//! What a machine can check of our conventions: walls between crates, sizes, rule IDs, words.
//!
//! The lists here are the law; changing one is a decision and its own commit.

mod config_page;
mod deviations;
mod figures;
mod imports;
mod limits;
mod links;
mod monitoring;
mod pages;
mod profiles;
mod reasons;
mod rules;
mod sources;
