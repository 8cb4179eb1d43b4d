//! The macros of [althing](https://docs.rs/althing), which exports and documents them.

mod relabel;
mod roles;

use proc_macro::TokenStream;
use syn::parse::Nothing;
use syn::{DeriveInput, parse_macro_input};

/// Implements `althing::relabel::Relabel` by renaming the nodes in each field.
///
/// If a field contains no nodes and its type does not implement `Relabel`, such as an application's command,
/// mark it with `#[relabel(keep)]`. The field is then cloned unchanged. An unmarked field of such a type does
/// not compile, so no field can be forgotten.
#[proc_macro_derive(Relabel, attributes(relabel))]
pub fn relabel(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    relabel::implement(&input).unwrap_or_else(|error| error.into_compile_error()).into()
}

/// The attribute takes no arguments.
#[proc_macro_attribute]
pub fn roles(arguments: TokenStream, input: TokenStream) -> TokenStream {
    parse_macro_input!(arguments as Nothing);
    let input = parse_macro_input!(input as DeriveInput);
    roles::implement(&input).unwrap_or_else(|error| error.into_compile_error()).into()
}
