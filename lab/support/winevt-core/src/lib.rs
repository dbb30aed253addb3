//! Replaces the published crate `winevt-core`, by `[patch]`.
//!
//! `winevt-binxml` and `logs` need three headers of it. It brings a forensic catalogue of 20 MB
//! along, which every build would compile. The names here are those that `winevt-binxml` imports.

pub mod binary;
