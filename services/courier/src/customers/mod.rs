//! Customers: their records and cards.

pub(crate) mod customer_cards;
pub(crate) mod opt_out_transfer;
pub(crate) mod records;
