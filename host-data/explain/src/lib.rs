//! Explains result codes and log messages of sanlock and related programs: their meaning, what happens next, and what a
//! person can do.
//!
//! [`Explainer`] reads pasted lines and finds the matching entries of the [`table`]. It does not guess: if a line
//! matches no pattern, the answer only counts the line and names the most similar entries.
//!
//! ```
//! use explain::{Explainer, text};
//!
//! let mut explainer = Explainer::new(None);
//! explainer.line(None, "s3 check_our_lease warning 66 last_success 7259");
//! let answer = text::answer(&explainer.answer());
//! assert!(answer.starts_with("In 14 s this host loses its leases; its watchdog may fire in 64 to 74 s."));
//! ```

mod beginning;
mod course;
mod ending;
mod explainer;
mod line;
mod mention;
mod nearest;
mod pattern;
#[doc(hidden)]
pub mod procedures;
mod question;
#[cfg(feature = "reading")]
mod reading;
mod recognise;
pub mod sections;
#[doc(hidden)]
pub mod settings;
pub mod table;
mod template;
pub mod text;
mod timing;
mod troubled;
#[doc(hidden)]
pub mod vocabulary;
pub mod weak_points;

#[doc(hidden)]
pub use course::{OF_A_LOSS, OF_AN_OUTAGE, Sequel};
pub use explainer::{Answer, Explainer, Explanation, Unknown};
pub use line::Head;
pub use question::search;
pub use table::meaning;
pub use timing::{IoTimeout, Watchdog, default_grace, test_interval};
#[doc(hidden)]
pub use troubled::{Identity, Troubled, Troubles};
