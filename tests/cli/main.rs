//! Tests the program `leaselab` as users run it, and the manual that describes it.

mod accounts;
mod book;
mod check;
mod confirm;
mod doctor;
mod expect;
mod explain;
mod faults;
mod gate;
mod image;
mod interface;
mod invariants;
mod library;
mod operators;
mod report;
mod scenario;
mod simulate;
#[path = "../support/mod.rs"]
mod support;
mod traces;
mod tune;
mod what_if;
