//! The words for the violation of each property. They stand in the rows of [`Property`].

use model::history::Property;
pub use model::history::Rule;

/// Returns the rank, the short name, the headline and the harm of a violation of this property.
pub fn rule(property: Property) -> Rule {
    property.rule()
}
