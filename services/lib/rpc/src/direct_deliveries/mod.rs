//! Direct deliveries to gateways, for times when the broker is unavailable.

mod receive;
mod send;

pub(crate) use receive::direct_delivery_service;
pub use send::DirectDeliverySender;
