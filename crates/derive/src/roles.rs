//! `#[roles]`: makes one machine of an enum of machines.

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use syn::ext::IdentExt;
use syn::{Data, DeriveInput, Error, Fields, Ident, Result, Type, Variant};

/// A variant of the enum.
struct Role<'a> {
    variant: &'a Variant,
    machine: &'a Type,
    /// The type parameter that stands for the machine, or for one of its associated types.
    parameter: Ident,
}

pub(crate) fn implement(input: &DeriveInput) -> Result<TokenStream> {
    let variants = match &input.data {
        Data::Enum(data) if data.variants.len() >= 2 => &data.variants,
        _ => return Err(Error::new_spanned(&input.ident, "`roles` needs an enum with two or more variants")),
    };
    if !input.generics.params.is_empty() {
        return Err(Error::new_spanned(&input.generics, "`roles` does not support generic enums"));
    }
    let roles = variants.iter().map(role).collect::<Result<Vec<_>>>()?;
    let parts = [declaration, accessors, disk, machine].map(|part| part(input, &roles));
    Ok(quote!(#(#parts)*))
}

fn role(variant: &Variant) -> Result<Role<'_>> {
    match &variant.fields {
        Fields::Unnamed(fields) if fields.unnamed.len() == 1 => {
            let parameter = format_ident!("Of{}", variant.ident);
            Ok(Role { variant, machine: &fields.unnamed[0].ty, parameter })
        }
        _ => Err(Error::new_spanned(variant, "each role holds one machine, as in `Client(Client)`")),
    }
}

fn names<'a>(roles: &[Role<'a>]) -> Vec<&'a Ident> {
    roles.iter().map(|role| &role.variant.ident).collect()
}

fn parameters<'a>(roles: &'a [Role<'_>]) -> Vec<&'a Ident> {
    roles.iter().map(|role| &role.parameter).collect()
}

fn declaration(input: &DeriveInput, roles: &[Role<'_>]) -> TokenStream {
    let DeriveInput { attrs, vis, ident, .. } = input;
    let (names, parameters) = (names(roles), parameters(roles));
    let machines = roles.iter().map(|role| role.machine);
    let variant_attrs = roles.iter().map(|role| &role.variant.attrs);
    quote! {
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #(#attrs)*
        #vis enum #ident<#(#parameters = #machines),*> {
            #(#(#variant_attrs)* #names(#parameters),)*
        }

        impl<#(#parameters: ::core::fmt::Debug),*> ::core::fmt::Debug for #ident<#(#parameters),*> {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                match self {
                    #(Self::#names(inner) => ::core::fmt::Debug::fmt(inner, f),)*
                }
            }
        }
    }
}

fn accessors(DeriveInput { vis, ident, .. }: &DeriveInput, roles: &[Role<'_>]) -> TokenStream {
    let methods = roles.iter().map(|Role { variant: Variant { ident: name, .. }, parameter, .. }| {
        let [by_reference, by_value] = ["as", "into"].map(|how| format_ident!("{how}_{}", snake_case(name)));
        let doc = format!("The value inside, if the role is `{name}`.");
        quote! {
            #[doc = #doc]
            #vis fn #by_reference(&self) -> ::core::option::Option<&#parameter> {
                if let Self::#name(inner) = self { Some(inner) } else { None }
            }

            #[doc = #doc]
            #vis fn #by_value(self) -> ::core::option::Option<#parameter> {
                if let Self::#name(inner) = self { Some(inner) } else { None }
            }
        }
    });
    let parameters = parameters(roles);
    quote! {
        #[allow(dead_code)]
        impl<#(#parameters),*> #ident<#(#parameters),*> {
            #(#methods)*
        }
    }
}

fn snake_case(name: &Ident) -> String {
    let mut snake = String::new();
    for letter in name.unraw().to_string().chars() {
        if letter.is_uppercase() && !snake.is_empty() {
            snake.push('_');
        }
        snake.extend(letter.to_lowercase());
    }
    snake
}

/// There is only one empty disk, so every role uses that of the first.
fn disk(DeriveInput { ident, .. }: &DeriveInput, roles: &[Role<'_>]) -> TokenStream {
    let (names, parameters) = (names(roles), parameters(roles));
    let first = names[0];
    quote! {
        impl<#(#parameters: ::althing::Durable),*> ::core::default::Default for #ident<#(#parameters),*> {
            fn default() -> Self {
                Self::#first(::core::default::Default::default())
            }
        }

        impl<#(#parameters: ::althing::Durable),*> ::althing::Durable for #ident<#(#parameters),*> {
            type Write = #ident<#(#parameters::Write),*>;

            fn apply(&mut self, write: &Self::Write) {
                match write {
                    #(#ident::#names(write) => {
                        let mut disk = match ::core::mem::take(self) {
                            Self::#names(disk) => disk,
                            _ => ::core::default::Default::default(),
                        };
                        ::althing::Durable::apply(&mut disk, write);
                        *self = ::althing::role::disk(disk, Self::#names);
                    })*
                }
            }
        }
    }
}

fn machine(DeriveInput { ident, .. }: &DeriveInput, roles: &[Role<'_>]) -> TokenStream {
    let (names, first) = (names(roles), roles[0].machine);
    let machines: Vec<_> = roles.iter().map(|role| role.machine).collect();
    let associated = ["Config", "Durable", "Input", "Timer", "Output"].map(|name| {
        let name = format_ident!("{name}");
        quote!(type #name = #ident<#(<#machines as ::althing::Machine>::#name),*>;)
    });
    let wrappers = names.iter().map(|name| quote!((#ident::#name, #ident::#name, #ident::#name)));
    let wrappers: Vec<_> = wrappers.collect();
    let inners: Vec<_> = names.iter().map(|name| format_ident!("into_{}", snake_case(name))).collect();
    quote! {
        impl ::althing::Machine for #ident {
            #(#associated)*
            type Message = <#first as ::althing::Machine>::Message;

            fn restart(config: Self::Config, disk: Self::Durable, out: &mut ::althing::Outbox<Self>) -> Self {
                match config {
                    #(#ident::#names(config) => Self::#names(::althing::role::run(out, #wrappers, |out| {
                        <#machines as ::althing::Machine>::restart(config, disk.#inners().unwrap_or_default(), out)
                    })),)*
                }
            }

            fn durable(&self) -> Self::Durable {
                match self {
                    #(Self::#names(inner) => ::althing::role::disk(::althing::Machine::durable(inner), #ident::#names),)*
                }
            }

            fn has_disk(config: &Self::Config) -> bool {
                match config {
                    #(#ident::#names(config) => <#machines as ::althing::Machine>::has_disk(config),)*
                }
            }

            fn step(&mut self, event: ::althing::Event<Self>, out: &mut ::althing::Outbox<Self>) {
                match self {
                    #(Self::#names(inner) => {
                        if let Some(event) = ::althing::role::event(event, #ident::#inners, #ident::#inners) {
                            ::althing::role::run(out, #wrappers, |out| <#machines as ::althing::Machine>::step(inner, event, out));
                        }
                    })*
                }
            }
        }
    }
}
