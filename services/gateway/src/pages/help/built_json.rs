//! Keeps what the server has made of a JSON file of the built pages, such as the handbook's index.
//!
//! A release reads each file once. A debug build reads it again after `make pages` has changed it.

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use std::time::SystemTime;

pub(super) struct BuiltJson<Json, T: 'static> {
    path: &'static str,
    prepare: fn(Json) -> T,
    /// The time of the file, and what was made of it.
    prepared: Mutex<Option<(Option<SystemTime>, &'static T)>>,
}

impl<Json: DeserializeOwned + Default, T> BuiltJson<Json, T> {
    pub(super) const fn new(path: &'static str, prepare: fn(Json) -> T) -> Self {
        Self { path, prepare, prepared: Mutex::new(None) }
    }

    /// The JSON is empty if the pages were not built.
    pub(super) fn current(&self) -> &'static T {
        let changed_at = frontdesk_web::web_file_changed_at(self.path);
        let mut prepared = self.prepared.lock();
        if let Some((prepared_for, value)) = *prepared
            && prepared_for == changed_at
        {
            return value;
        }

        let file = frontdesk_web::find_web_file(self.path);
        let json = file.and_then(|file| serde_json::from_slice(&file.bytes).ok());
        // An older value is never freed. That is fine, because only a debug build replaces one.
        let value = Box::leak(Box::new((self.prepare)(json.unwrap_or_default())));
        *prepared = Some((changed_at, value));
        value
    }
}

#[cfg(all(test, debug_assertions))]
mod tests {
    use super::*;
    use serde_json::Value;
    use std::fs::File;

    #[test]
    fn debug_build_reads_a_file_again_only_after_it_has_changed() {
        let texts = BuiltJson::new("widget/help-texts.json", |json: Value| json);
        let first = texts.current();
        assert!(first["en"].is_object(), "run make pages");
        assert!(std::ptr::eq(first, texts.current()));

        let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../web/dist/widget/help-texts.json");
        File::open(path).unwrap().set_modified(SystemTime::now()).unwrap();

        assert!(!std::ptr::eq(first, texts.current()));
    }
}
