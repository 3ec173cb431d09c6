//! Turns a JSON Schema into Markdown: one section with a table for each object or choice.

use serde_json::Value;

pub(super) const FIELD_COLUMNS: [&str; 4] = ["name", "type", "default", "meaning"];

/// Collects the sections to which the described types link.
pub(super) struct SchemaTables<'a> {
    /// The document in which references are resolved.
    root: &'a Value,
    /// A type has one section. Without a title, it is named by the path at which it first occurs.
    sections: Vec<(String, &'a Value)>,
}

impl<'a> SchemaTables<'a> {
    /// The table of the root's fields, followed by the sections of all types in it.
    pub(super) fn render_document(root: &'a Value) -> String {
        let mut tables = Self { root, sections: Vec::new() };
        let fields = table(FIELD_COLUMNS, tables.field_rows(root, ""));
        fields + &tables.render_sections()
    }

    /// Begins with a section for each named type in `definitions`.
    pub(super) fn with_named_types(root: &'a Value, definitions: &'a Value) -> Self {
        let sections = entries(definitions).map(|(name, schema)| (name.clone(), schema)).collect();
        Self { root, sections }
    }

    pub(super) fn render_sections(mut self) -> String {
        let mut text = String::new();
        let mut index = 0;
        // A section's rows may add further sections.
        while let Some((title, schema)) = self.sections.get(index).cloned() {
            let fields = table(FIELD_COLUMNS, self.field_rows(schema, &title));
            text.extend(["\n## `", &title, "`\n\n", &description(schema), "\n\n", &fields]);
            index += 1;
        }
        text
    }

    /// One row for each field of an object, or for each alternative of a choice.
    pub(super) fn field_rows(&mut self, schema: &'a Value, path: &str) -> Vec<[String; 4]> {
        let mut rows = Vec::new();
        for (name, field) in entries(&schema["properties"]) {
            let kind = self.describe_type(field, format!("{path}.{name}").trim_start_matches('.'));
            let is_required = list(&schema["required"]).iter().any(|required| required == name);
            let default = if is_required { "required".to_owned() } else { default_value(field) };
            let mut meanings = [field, self.resolve(field)].into_iter().map(description);
            let meaning = meanings.find(|meaning| !meaning.is_empty()).unwrap_or_default();
            rows.push([format!("`{name}`"), kind, default, meaning]);
        }

        for alternative in alternatives(schema) {
            let mut own_rows = self.field_rows(alternative, path);
            if own_rows.is_empty() {
                let value = self.describe_type(alternative, path);
                own_rows.push([value, String::new(), String::new(), String::new()]);
            }
            if let [[_, _, default, meaning]] = own_rows.as_mut_slice() {
                default.clear();
                if alternative.get("description").is_some() {
                    *meaning = description(alternative);
                }
            }
            rows.extend(own_rows);
        }
        rows
    }

    /// A few words for a simple type, or a link to the type's section.
    pub(super) fn describe_type(&mut self, schema: &'a Value, path: &str) -> String {
        let schema = self.resolve(schema);
        let is_same = |known: &Value| match schema.get("title") {
            Some(title) => known["title"] == *title,
            None => std::ptr::eq(known, schema),
        };
        if let Some((title, _)) = self.sections.iter().find(|(_, known)| is_same(known)) {
            return link_to_section(title);
        }
        let is_explained = |alternative: &Value| alternative.get("description").is_some();
        if schema.get("properties").is_some() || alternatives(schema).any(is_explained) {
            let title = schema["title"].as_str().unwrap_or(path);
            self.sections.push((title.to_owned(), schema));
            return link_to_section(title);
        }

        let mut words: Vec<String> =
            alternatives(schema).map(|alternative| self.describe_type(alternative, path)).collect();
        words.extend(list(&schema["enum"]).iter().chain(schema.get("const")).map(code));
        if let Some(item) = schema.get("items") {
            words.push(format!("list of {}", self.describe_type(item, &format!("{path}[]"))));
        } else if let Some(value) = schema.get("additionalProperties").filter(|v| v.is_object()) {
            words.push(format!("map of {}", self.describe_type(value, &format!("{path}.*"))));
        } else if words.is_empty() {
            let format = schema
                .get("x-format")
                .or(schema.get("format").filter(|_| schema["type"] == "string"));
            let names = list(format.unwrap_or(&schema["type"])).iter().filter_map(Value::as_str);
            words.extend(names.filter(|name| *name != "null").map(str::to_owned));
        }
        words.join(" or ") + &describe_bounds(schema)
    }

    pub(super) fn resolve(&self, schema: &'a Value) -> &'a Value {
        let pointer = schema["$ref"].as_str().and_then(|reference| reference.strip_prefix('#'));
        pointer.and_then(|pointer| self.root.pointer(pointer)).unwrap_or(schema)
    }
}

pub(super) fn link_to_section(title: &str) -> String {
    let is_dropped = |c: char| !c.is_alphanumeric() && !" -_".contains(c);
    let anchor = title.to_lowercase().replace(is_dropped, "").replace(' ', "-");
    format!("[`{title}`](#{anchor})")
}

fn describe_bounds(schema: &Value) -> String {
    // The greatest value of a 32-bit number is not worth mentioning.
    let maximum = schema.get("maximum").filter(|most| **most != u32::MAX);
    let numbers = schema.get("minimum").zip(maximum);
    let durations = schema["x-range"].get(0).zip(schema["x-range"].get(1));
    if let Some((least, most)) = numbers.or(durations) {
        return format!(", {} to {}", code(least), code(most));
    }

    let sizes = [
        ("x-max-bytes", "bytes"),
        ("maxLength", "characters"),
        ("maxItems", "items"),
        ("maxProperties", "entries"),
    ];
    let describe = |(key, unit)| schema.get(key).map(|most| format!(", up to {most} {unit}"));
    sizes.into_iter().filter_map(describe).collect()
}

pub(super) fn entries(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

/// The elements of an array. Any other value except `null` is a list of one.
pub(super) fn list(value: &Value) -> &[Value] {
    match value {
        Value::Array(elements) => elements,
        Value::Null => &[],
        single => std::slice::from_ref(single),
    }
}

fn alternatives(schema: &Value) -> impl Iterator<Item = &Value> {
    let all = list(&schema["oneOf"]).iter().chain(list(&schema["anyOf"]));
    all.filter(|alternative| alternative["type"] != "null")
}

/// Empty if there is none, or if it is an object, whose fields show their own defaults.
fn default_value(field: &Value) -> String {
    let default = &field["default"];
    let is_empty = list(default).is_empty() || default == "" || default.is_object();
    if is_empty { String::new() } else { code(default) }
}

fn code(value: &Value) -> String {
    value.as_str().map_or_else(|| format!("`{value}`"), |text| format!("`{text}`"))
}

pub(super) fn description(schema: &Value) -> String {
    schema["description"].as_str().unwrap_or_default().to_owned()
}

/// Empty if there are no rows.
pub(super) fn table<const N: usize>(
    columns: [&str; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> String {
    let format_row = |row: [String; N]| {
        format!("| {} |\n", row.map(|cell| cell.replace('\n', " ").replace('|', "\\|")).join(" | "))
    };
    let rows: String = rows.into_iter().map(format_row).collect();
    if rows.is_empty() {
        return rows;
    }
    format!("| {} |\n{}|\n{rows}", columns.join(" | "), "|---".repeat(N))
}
