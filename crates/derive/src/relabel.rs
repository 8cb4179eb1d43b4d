//! `#[derive(Relabel)]`: renames the nodes in every field of a type.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::{Data, DeriveInput, Field, Fields, Ident, Result};

pub(crate) fn implement(input: &DeriveInput) -> Result<TokenStream> {
    let name = &input.ident;
    let variants: Vec<(TokenStream, &Fields)> = match &input.data {
        Data::Struct(data) => vec![(quote!(Self), &data.fields)],
        Data::Enum(data) => {
            let path = |variant: &Ident| quote!(Self::#variant);
            data.variants.iter().map(|variant| (path(&variant.ident), &variant.fields)).collect()
        }
        Data::Union(_) => {
            return Err(syn::Error::new_spanned(name, "`Relabel` supports structs and enums, not unions"));
        }
    };
    let (mut arms, mut renamed) = (Vec::new(), Vec::new());
    for (path, fields) in variants {
        arms.push(arm(&path, fields, &mut renamed)?);
    }
    // If the type of a renamed field has a type parameter, that type must implement `Relabel`.
    let mut generics = input.generics.clone();
    let parameters: Vec<_> = input.generics.type_params().map(|parameter| &parameter.ident).collect();
    for parameter in generics.type_params_mut() {
        parameter.bounds.push(syn::parse_quote!(::core::clone::Clone));
    }
    for of in renamed.iter().filter(|of| parameters.iter().any(|name| mentions((*of).clone(), name))) {
        generics.make_where_clause().predicates.push(syn::parse_quote!(#of: ::althing::relabel::Relabel));
    }
    let (generics, types, conditions) = generics.split_for_impl();
    // An enum without variants needs `*self`: a match on a reference is not exhaustive without arms.
    let body = if arms.is_empty() { quote!(match *self {}) } else { quote!(match self { #(#arms)* }) };
    Ok(quote! {
        impl #generics ::althing::relabel::Relabel for #name #types #conditions {
            fn relabel(&self, renaming: &::althing::relabel::Renaming) -> Self {
                let _ = renaming;
                #body
            }
        }
    })
}

/// The `match` arm of one variant. Adds the types of the renamed fields to `renamed`.
fn arm(path: &TokenStream, fields: &Fields, renamed: &mut Vec<TokenStream>) -> Result<TokenStream> {
    let (mut patterns, mut values) = (Vec::new(), Vec::new());
    for (index, field) in fields.iter().enumerate() {
        let member = field
            .ident
            .as_ref()
            .map_or_else(|| syn::Index::from(index).into(), |name| syn::Member::Named(name.clone()));
        let bound = format_ident!("field_{index}");
        let value = if is_kept(field)? {
            quote!(::core::clone::Clone::clone(#bound))
        } else {
            let of = &field.ty;
            renamed.push(quote!(#of));
            quote!(::althing::relabel::Relabel::relabel(#bound, renaming))
        };
        patterns.push(quote!(#member: #bound));
        values.push(quote!(#member: #value));
    }
    Ok(quote!(#path { #(#patterns),* } => #path { #(#values),* },))
}

fn is_kept(field: &Field) -> Result<bool> {
    let mut kept = false;
    for attribute in field.attrs.iter().filter(|attribute| attribute.path().is_ident("relabel")) {
        attribute.parse_nested_meta(|meta| {
            kept = meta.path.is_ident("keep");
            if kept { Ok(()) } else { Err(meta.error("unknown option: `relabel` only accepts `keep`")) }
        })?;
    }
    Ok(kept)
}

/// Whether a type contains this type parameter.
fn mentions(tokens: TokenStream, parameter: &Ident) -> bool {
    tokens.into_iter().any(|token| match token {
        proc_macro2::TokenTree::Ident(ident) => ident == *parameter,
        proc_macro2::TokenTree::Group(group) => mentions(group.stream(), parameter),
        proc_macro2::TokenTree::Punct(_) | proc_macro2::TokenTree::Literal(_) => false,
    })
}
