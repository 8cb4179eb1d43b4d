//! Tests of the repository itself: the style of the sources, the links in the documents, and the layers of modules.

mod layers;
mod links;
mod proofs;
mod style;
