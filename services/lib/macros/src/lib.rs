//! `#[async_impl]` implements an `#[async_trait]` trait in a way that compiles faster. It must never
//! change what a method does.
//!
//! `#[async_trait]` gives each method bounds such as `where 'life0: 'async_trait`. Under such
//! bounds, rustc does not reuse its proofs that a type is `Send`. So each method proves it again for
//! every future and every type that it reaches, down to the insides of the HTTP client. In the
//! courier, that took longer than all other checks together.
//!
//! This macro boxes the future in a function without bounds, where rustc does reuse its proofs. It
//! turns `async fn send(&self, text: &str) { … }` into three functions:
//!
//! ```text
//! impl Mailer {
//!     async fn send_of_Sender(&self, text: &str) { … }
//!     fn boxed_send_of_Sender<'a>(&'a self, text: &'a str) -> BoxFuture<'a, ()> {
//!         Box::pin(self.send_of_Sender(text))
//!     }
//! }
//! impl Sender for Mailer {
//!     fn send<'life0, 'life1, 'async_trait>(…) -> BoxFuture<'async_trait, ()> where … {
//!         self.boxed_send_of_Sender(text)
//!     }
//! }
//! ```

use proc_macro::TokenStream;
use quote::{format_ident, quote};
use syn::visit_mut::{self, VisitMut};
use syn::{
    Error, FnArg, Ident, ImplItem, ImplItemFn, ItemImpl, Lifetime, ReceiverKind, ReturnType,
    Signature, TypeReference, parse_macro_input, parse_quote,
};

/// Replaces `#[async_trait]` on an `impl`. The type must belong to the same crate, and the async
/// methods must take `self` and have no generic parameters. Otherwise use `#[async_trait]`.
#[proc_macro_attribute]
pub fn async_impl(_arguments: TokenStream, item: TokenStream) -> TokenStream {
    expand_impl(parse_macro_input!(item)).unwrap_or_else(|error| error.into_compile_error().into())
}

fn expand_impl(mut block: ItemImpl) -> syn::Result<TokenStream> {
    let Some(trait_name) = block.trait_.as_ref().and_then(|(path, _)| path.segments.last()) else {
        return Err(Error::new_spanned(&block.self_ty, "`async_impl` needs `impl Trait for Type`"));
    };
    let trait_name = trait_name.ident.clone();

    let mut inherent_methods = Vec::new();
    for item in &mut block.items {
        if let ImplItem::Fn(method) = item
            && method.sig.asyncness.is_some()
        {
            // The trait's name keeps the methods of two traits apart.
            let mut original = method.clone();
            original.sig.ident = format_ident!("{}_of_{trait_name}", method.sig.ident);
            let boxing = generate_boxing_method(&original)?;
            *method = generate_trait_method(method, &boxing.sig.ident)?;
            inherent_methods.extend([original, boxing]);
        }
    }

    let self_type = &block.self_ty;
    let (generics, _, bounds) = block.generics.split_for_impl();
    let expanded = quote! {
        #[allow(non_snake_case, reason = "the names contain that of the trait")]
        impl #generics #self_type #bounds { #(#inherent_methods)* }
        #block
    };
    Ok(expanded.into())
}

/// Generates the function that proves `Send`. It has a single lifetime, so it needs no bounds.
fn generate_boxing_method(original: &ImplItemFn) -> syn::Result<ImplItemFn> {
    let (mut signature, call) = forward_to(&original.sig, &original.sig.ident)?;
    signature.ident = format_ident!("boxed_{}", original.sig.ident);
    signature.generics = parse_quote!(<'async_trait>);
    let mut namer = LifetimeNamer::Single;
    signature.inputs.iter_mut().for_each(|input| namer.visit_fn_arg_mut(input));

    let conditions = original.attrs.iter().filter(|attribute| attribute.path().is_ident("cfg"));
    Ok(parse_quote! { #(#conditions)* #signature { ::std::boxed::Box::pin(#call) } })
}

/// Generates the method with the signature that `#[async_trait]` has declared in the trait.
fn generate_trait_method(original: &ImplItemFn, boxing_name: &Ident) -> syn::Result<ImplItemFn> {
    let (mut signature, call) = forward_to(&original.sig, boxing_name)?;
    let mut lifetimes = Vec::new();
    let mut namer = LifetimeNamer::Numbered(&mut lifetimes);
    signature.inputs.iter_mut().for_each(|input| namer.visit_fn_arg_mut(input));
    signature.generics = parse_quote!(<#(#lifetimes,)* 'async_trait>);
    signature.generics.where_clause =
        Some(parse_quote!(where #(#lifetimes: 'async_trait,)* Self: 'async_trait));

    let conditions = original.attrs.iter().filter(|attribute| attribute.path().is_ident("cfg"));
    Ok(parse_quote! { #(#conditions)* #signature { #call } })
}

/// Returns a signature that answers with a boxed future, and a call of `target` with its arguments.
fn forward_to(original: &Signature, target: &Ident) -> syn::Result<(Signature, syn::Expr)> {
    if original.receiver().is_none() || !original.generics.params.is_empty() {
        let message = "`async_impl` needs `self` and no generic parameters; use `async_trait`";
        return Err(Error::new_spanned(original, message));
    }

    let mut signature = original.clone();
    signature.asyncness = None;
    let output = match &original.output {
        ReturnType::Default => quote!(()),
        ReturnType::Type(_, output) => quote!(#output),
    };
    signature.output = parse_quote! {
        -> ::std::pin::Pin<::std::boxed::Box<
            dyn ::std::future::Future<Output = #output> + ::std::marker::Send + 'async_trait
        >>
    };

    // An argument may be a pattern such as `_`, which cannot be passed on.
    let mut arguments = Vec::new();
    for (index, input) in signature.inputs.iter_mut().enumerate() {
        match input {
            FnArg::Receiver(receiver) => arguments.push(Ident::from(receiver.self_token)),
            FnArg::Typed(argument) => {
                let name = format_ident!("argument_{index}");
                *argument.pat = parse_quote!(#name);
                arguments.push(name);
            }
        }
    }
    Ok((signature, parse_quote!(Self::#target(#(#arguments),*))))
}

/// Names the elided lifetimes of arguments.
enum LifetimeNamer<'a> {
    /// All become `'async_trait`.
    Single,
    /// They become `'life0`, `'life1` and so on, in the order that `#[async_trait]` uses.
    Numbered(&'a mut Vec<Lifetime>),
}

impl LifetimeNamer<'_> {
    fn name_if_elided(&mut self, lifetime: &mut Lifetime) {
        if lifetime.ident != "_" {
            return;
        }
        match self {
            Self::Single => *lifetime = parse_quote!('async_trait),
            Self::Numbered(lifetimes) => {
                lifetime.ident = format_ident!("life{}", lifetimes.len());
                lifetimes.push(lifetime.clone());
            }
        }
    }
}

impl VisitMut for LifetimeNamer<'_> {
    fn visit_receiver_kind_mut(&mut self, receiver: &mut ReceiverKind) {
        if let ReceiverKind::Reference(_, lifetime, _) = receiver {
            lifetime.get_or_insert_with(|| parse_quote!('_));
        }
        visit_mut::visit_receiver_kind_mut(self, receiver);
    }

    fn visit_type_reference_mut(&mut self, reference: &mut TypeReference) {
        self.name_if_elided(reference.lifetime.get_or_insert_with(|| parse_quote!('_)));
        // A lifetime behind `&mut` cannot be shortened. It outlives the reference anyway.
        if matches!(self, Self::Numbered(_)) {
            self.visit_type_mut(&mut reference.elem);
        }
    }

    fn visit_lifetime_mut(&mut self, lifetime: &mut Lifetime) {
        self.name_if_elided(lifetime);
    }
}
