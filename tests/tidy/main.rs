//! What a machine can check of our conventions: walls between crates, sizes, rule IDs, words.
//!
//! The lists here are the law; changing one is a decision and its own commit.
//!
//! Each check is a function of its input. One test gives it the repository, and another gives it bad
//! samples that it must reject.

mod config_page;
mod figures;
mod imports;
mod layers;
mod limits;
mod links;
mod monitoring;
mod pages;
mod profiles;
mod reasons;
mod rules;
mod samples;
mod sources;
mod test_map;
mod unsafe_guard;
