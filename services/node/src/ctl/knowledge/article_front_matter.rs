//! Reads the front matter of an article's file. A text must never become public because a line that
//! should hide it was not understood.
//!
//! Every generator of websites has its own words for that, such as `published: false` or `private`,
//! so a list of them would never be complete. Instead, a key must be known to hide nothing, or else
//! the file is rejected.

use serde::Deserialize;
use serde_json::Value;
use serde_saphyr::UserMessageFormatter;
use std::collections::BTreeMap;
use std::error::Error;

/// The keys of Docusaurus, Hugo, Jekyll and MkDocs that only describe or arrange a page.
const HARMLESS_KEYS: &str = "aliases author authors categories created custom_edit_url date \
    description displayed_sidebar excerpt hide_table_of_contents hide_title icon id image images \
    keywords lang language last_modified_at last_update lastmod layout linktitle menu menus \
    nav_order order pagination_label pagination_next pagination_prev parent permalink \
    sidebar_class_name sidebar_label sidebar_position slug subtitle summary tags template toc \
    toc_max_heading_level toc_min_heading_level type updated url weight";

/// Front matter that has lost its place or its dashes still stands near the top.
const SEARCHED_BODY_LINES: usize = 30;

#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct FrontMatter {
    pub(crate) title: Option<String>,
    pub(crate) category: Option<String>,
    pub(crate) short_answer: String,
    pub(crate) examples: Vec<String>,
    pub(crate) draft: Option<bool>,
    /// Docusaurus hides such a page from its lists and its search.
    pub(crate) unlisted: bool,
    pub(crate) original: bool,
    pub(crate) needs_no_action: bool,
    pub(crate) audience: Option<FileAudience>,
    pub(crate) pages: Vec<String>,
    #[serde(flatten)]
    pub(crate) unknown: BTreeMap<String, Value>,
}

#[derive(PartialEq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FileAudience {
    #[serde(alias = "Public")]
    Public,
    #[serde(alias = "Staff")]
    Staff,
}

/// Returns the front matter and the text after it. An error names its line.
pub(crate) fn split_front_matter<'c>(
    content: &'c str,
    harmless_keys: &[String],
) -> Result<(FrontMatter, &'c str), Box<dyn Error>> {
    let (front, body) = parse_front_matter(content)?;
    // Spaces at the end of the closing line belong to no text.
    let body = if body.len() < content.len() { body.trim_start_matches([' ', '\t']) } else { body };
    let head = &content[..content.len() - body.len()];
    front.reject_mistyped_keys(head)?;

    // Hugo passes these values on, so even a hidden page could publish the pages below it.
    if front.unknown.contains_key("cascade") && !harmless_keys.iter().any(|key| key == "cascade") {
        let line = find_key_line(head, "cascade").unwrap_or(1);
        return Err(format!(
            "line {line}: Frontdesk does not pass `cascade` on to other files, so they could become \
             public; write its values into each of them, and pass --ignore-key cascade"
        )
        .into());
    }

    let is_hidden =
        front.draft == Some(true) || front.unlisted || front.audience == Some(FileAudience::Staff);
    if !is_hidden {
        front.reject_unread_keys(head, harmless_keys)?;
        reject_stray_keys(body, head.matches('\n').count() + 1)?;
    }
    Ok((front, body))
}

/// Hugo also has front matter in TOML and JSON.
fn parse_front_matter(content: &str) -> Result<(FrontMatter, &str), Box<dyn Error>> {
    let text = content.trim_start();
    // The parsers then count lines as the file does.
    let blank_lines = "\n".repeat(content[..content.len() - text.len()].matches('\n').count());
    let no_end = |end: &str| {
        let line = blank_lines.len() + 1;
        format!("line {line}: the front matter has no end; close it with a line {end}")
    };

    if let Some(rest) = text.strip_prefix("---") {
        let (yaml, body) = rest.split_once("\n---").ok_or_else(|| no_end("---"))?;
        let front = serde_saphyr::from_str(&format!("{blank_lines}{yaml}"));
        let describe = |error: serde_saphyr::Error| {
            let cause = error.without_snippet().render_with_formatter(&UserMessageFormatter);
            format!(
                "{cause}; write each key once, as in `draft: true`, with a space after the colon"
            )
        };
        Ok((front.map_err(describe)?, body))
    } else if let Some(rest) = text.strip_prefix("+++") {
        let (table, body) = rest.split_once("\n+++").ok_or_else(|| no_end("+++"))?;
        Ok((toml::from_str(&format!("{blank_lines}{table}"))?, body))
    } else if text.lines().next().is_some_and(|line| line.trim_end() == "{") {
        let (json, body) = text.split_at(text.find("\n}").ok_or_else(|| no_end("}"))? + 2);
        Ok((serde_json::from_str(&format!("{blank_lines}{json}"))?, body))
    } else {
        Ok((FrontMatter::default(), content))
    }
}

impl FrontMatter {
    fn reject_mistyped_keys(&self, head: &str) -> Result<(), String> {
        for (known, slips) in [("audience", 2), ("draft", 1)] {
            let is_near = |key: &&String| strsim::osa_distance(&key.to_lowercase(), known) <= slips;
            if let Some(key) = self.unknown.keys().find(is_near) {
                let line = find_key_line(head, key).unwrap_or(1);
                return Err(format!("line {line}: unknown key {key:?}; did you mean {known:?}?"));
            }
        }
        Ok(())
    }

    fn reject_unread_keys(&self, head: &str, harmless_keys: &[String]) -> Result<(), String> {
        for (key, is_read, values) in [
            ("audience", self.audience.is_some(), "staff or public"),
            ("draft", self.draft.is_some(), "true or false"),
        ] {
            if !is_read && let Some(line) = find_key_line(head, key) {
                return Err(format!(
                    "line {line}: {key} has no value, or belongs to the key above it; write it \
                     without indentation, followed by {values}"
                ));
            }
        }

        for (key, value) in &self.unknown {
            let is_harmless = harmless_keys.contains(key)
                || HARMLESS_KEYS.split_whitespace().any(|known| known.eq_ignore_ascii_case(key))
                || (key == "published" && *value == true);
            if !is_harmless {
                let line = find_key_line(head, key).unwrap_or(1);
                return Err(format!(
                    "line {line}: Frontdesk does not know the key {key:?}, and the text would be \
                     public; hide it with `draft: true` or `audience: staff`, or pass --ignore-key \
                     {key} if the key hides nothing"
                ));
            }
        }
        Ok(())
    }
}

/// `first_line` is the number of the line in which the body begins.
fn reject_stray_keys(body: &str, first_line: usize) -> Result<(), String> {
    let before_code = body.lines().take_while(|line| !line.trim_start().starts_with("```"));
    for (line, number) in before_code.take(SEARCHED_BODY_LINES).zip(first_line..) {
        let Some((key, value)) = split_key(line) else { continue };
        let value = value.split(|c: char| !c.is_alphabetic()).find(|word| !word.is_empty());
        let hides = match (&*key.to_lowercase(), &*value.unwrap_or_default().to_lowercase()) {
            ("draft" | "unlisted" | "private" | "hidden", value) => {
                ["true", "yes"].contains(&value)
            }
            ("published", value) => ["false", "no"].contains(&value),
            ("audience", value) => value == "staff",
            _ => false,
        };
        if hides {
            return Err(format!(
                "line {number}: {key} stands outside the front matter, so the text would be \
                 public; put it between two lines --- at the very top of the file"
            ));
        }
    }
    Ok(())
}

/// Reads `key: value`, `key = value` and `"key": value`.
fn split_key(line: &str) -> Option<(&str, &str)> {
    let (key, value) = line.split_once([':', '=', '：'])?;
    Some((key.trim_matches(|c: char| !c.is_alphanumeric() && c != '_'), value))
}

fn find_key_line(head: &str, key: &str) -> Option<usize> {
    let has_key = |line: &str| {
        !line.trim_start().starts_with('#') && split_key(line).is_some_and(|(it, _)| it == key)
    };
    head.lines().position(has_key).map(|index| index + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each way to hide a text, in each kind of front matter, in each place of a file.
    #[test]
    fn text_that_should_be_hidden_is_hidden_or_rejected_with_its_line() {
        let wishes = [
            ("audience", "\"staff\""),
            ("Audience", "\"staff\""),
            ("draft", "true"),
            ("unlisted", "true"),
            ("published", "false"),
            ("private", "true"),
        ];
        let mut files = Vec::new();
        for (key, value) in wishes {
            for front in [
                format!("---\n{key}: {value}\n---"),
                format!("--- \n{key}: {value}\n--- "),
                format!("+++\n{key} = {value}\n+++"),
                format!("{{\n  \"{key}\": {value}\n}}"),
                format!("{{ \"{key}\": {value} }}"),
                format!("—\n{key}: {value}\n—"),
                format!("{key}: {value}"),
                format!("---\n{key}: {value}"),
            ] {
                for before in [
                    "",
                    "\n",
                    " \n\t\n",
                    "  ",
                    "<!-- note -->\n",
                    "# Title\n\n",
                    "---\nid: a\n---\n",
                ] {
                    files.push(format!("{before}{front}\nSecret\n"));
                }
            }
        }
        for line in
            ["audience:", "audience: #staff", "draft:", "visibility: team", "menu:\n  draft: true"]
        {
            files.push(format!("---\n{line}\n---\nSecret\n"));
        }

        for file in files {
            match split_front_matter(&file, &[]) {
                Ok((front, _)) => {
                    let is_for_staff = front.audience == Some(FileAudience::Staff);
                    assert!(is_for_staff || front.unlisted || front.draft == Some(true), "{file}");
                }
                Err(error) => assert!(error.to_string().contains("line "), "{file}: {error}"),
            }
        }
    }

    #[test]
    fn hidden_section_is_rejected_if_it_would_hide_other_files() {
        let file = "---\naudience: staff\ncascade: {draft: true}\n---\n";

        let error = split_front_matter(file, &[]).err().unwrap().to_string();
        assert!(error.starts_with("line 3: "), "{error}");
    }

    #[test]
    fn keys_that_hide_nothing_are_accepted() {
        let file =
            "\n---\npublished: true\nsidebar_position: 2\nteam: a\n---\n```\ndraft: true\n```\n";

        assert!(split_front_matter(file, &["team".into()]).is_ok());
        let error = split_front_matter(file, &[]).err().unwrap().to_string();
        assert!(error.starts_with("line 5: ") && error.contains("--ignore-key team"), "{error}");
    }
}
