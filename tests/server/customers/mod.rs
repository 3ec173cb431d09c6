//! Tests what the desk knows about a customer, and its export and erasure.

mod visitor_data;
mod visitor_facts;
