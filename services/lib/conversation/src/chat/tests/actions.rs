//! Tests that only a confirmed action becomes a call, with its own arguments and customer.

use super::*;

use serde_json::json;

#[test]
fn schema_loads_no_reference() {
    let file = concat!("file://", env!("CARGO_MANIFEST_DIR"), "/../../../package.json");
    for schema in [
        json!({ "$schema": file }),
        json!({ "items": { "$ref": file } }),
        json!({ "$ref": "https://shop.example/order.json" }),
        json!({ "type": "text" }),
    ] {
        assert!(ArgumentSchema::compile(&schema.to_string()).is_err(), "{schema}");
    }
}
