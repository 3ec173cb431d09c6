//! The annotations that a site's setting adds to the JSON Schema, such as `#[schemars(transform
//! = Format::…)]`. `site::schema` in `frontdesk-desk-core` assembles the schema and checks values.

mod format;
pub mod text_forms;

pub use format::Format;
pub use text_forms::{
    DurationOrNever, DurationText, MinutesText, OptionalDuration, PercentText, SnoozeText,
};

use format::innermost_schema;
use schemars::Schema;
use schemars::transform::Transform;
use serde_json::json;

/// Each text is not blank, and has at most so many bytes.
pub struct MaxBytes(pub usize);

impl Transform for MaxBytes {
    fn transform(&mut self, schema: &mut Schema) {
        innermost_schema(schema).insert("x-max-bytes".into(), self.0.into());
    }
}

/// A map has at most so many keys, which have this format.
pub struct MapKeys(pub Format, pub usize);

impl Transform for MapKeys {
    fn transform(&mut self, schema: &mut Schema) {
        schema.insert("propertyNames".into(), json!({ "type": "string", "x-format": self.0 }));
        schema.insert("maxProperties".into(), self.1.into());
    }
}
