//! Tests the account of a run: its steps, its cause and its remedies.

mod agree_with_trace;
mod causes;
mod deciding_steps;
mod remedies;
mod steps;
mod subjects;
