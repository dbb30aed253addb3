//! Tests of the manager's behaviour, in a small simulated cluster.

mod checker;
mod contract;
mod fence;
mod groups;
mod health;
mod ladder;
mod objects;
mod plug_ins;
mod policies;
mod properties;
mod requests;
mod room;
mod structure;
mod table;
mod witness;
mod world;
