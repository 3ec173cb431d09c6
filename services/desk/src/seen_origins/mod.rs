//! The origins whose pages have loaded a site's widget.

mod store;
#[cfg(test)]
mod store_tests;
