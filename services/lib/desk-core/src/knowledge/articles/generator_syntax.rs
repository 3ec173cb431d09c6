//! Removes what only Docusaurus or Hugo understand from Markdown. Code samples stay as they are.

use pulldown_cmark::{CodeBlockKind, Event, Parser, Tag};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Default)]
pub struct PortableMarkdown {
    pub text: String,
    /// Such as `<Tabs>`. The text between two such tags stays.
    pub left_out: BTreeSet<String>,
    /// MDX has no indented code, and authors indent the text inside a component.
    indentations: Vec<usize>,
}

impl PortableMarkdown {
    pub fn from_source(source: &str) -> Self {
        let code_ends = find_code_ends(source);
        let mut portable = Self::default();
        let mut rest = source;

        while let Some(letter) = rest.chars().next() {
            let place = source.len() - rest.len();
            let length = code_ends.get(&place).map_or(letter.len_utf8(), |end| end - place);
            if let Some(after) = portable.convert_syntax(rest, source) {
                rest = after;
                continue;
            }

            portable.text.push_str(&rest[..length]);
            rest = &rest[length..];
            if let Some(indentation) = portable.indentations.last().filter(|_| letter == '\n') {
                rest = &rest[count_indentation(rest).min(*indentation)..];
            }
        }
        portable
    }

    /// Returns the text after the syntax with which `rest` begins.
    fn convert_syntax<'s>(&mut self, rest: &'s str, source: &str) -> Option<&'s str> {
        let starts_line = self.text.is_empty() || self.text.ends_with('\n');
        if starts_line && is_script(rest) {
            self.left_out.insert("JavaScript".into());
            Some(skip_script(rest))
        } else if starts_line && rest.starts_with(":::") {
            Some(self.convert_admonition(rest))
        } else if rest.starts_with("{/*") {
            Some(rest.split_once("*/}")?.1)
        } else if let Some(inside) = rest.strip_prefix("{{<") {
            self.convert_shortcode(inside, ">}}")
        } else if let Some(inside) = rest.strip_prefix("{{%") {
            self.convert_shortcode(inside, "%}}")
        } else {
            self.convert_component(rest.strip_prefix('<')?, source)
        }
    }

    /// `:::tip[Title]` keeps only its title.
    fn convert_admonition<'s>(&mut self, rest: &'s str) -> &'s str {
        let (line, after) = rest.split_at(rest.find('\n').unwrap_or(rest.len()));
        if let Some((_, title)) = line.trim_end().split_once(['[', ' ']) {
            self.text.push_str(&format!("**{}**", title.trim_matches([']', ' '])));
        }
        after
    }

    fn convert_shortcode<'s>(&mut self, inside: &'s str, end: &str) -> Option<&'s str> {
        let (call, after) = inside.split_once(end)?;
        let (name, arguments) =
            call.trim().split_once(char::is_whitespace).unwrap_or((call.trim(), ""));
        match name.trim_start_matches('/') {
            "ref" | "relref" => self.text.push_str(arguments.trim_matches(['"', ' '])),
            "highlight" => self.text.push_str("```"),
            "figure" if self.convert_picture(call).is_some() => {}
            "comment" => return Some(after.split_once("/comment")?.1.split_once(end)?.1),
            name => _ = self.left_out.insert(format!("{{{{< {name} >}}}}")),
        }
        Some(after)
    }

    /// A placeholder such as `<Your name>` is never closed, and stays.
    fn convert_component<'s>(&mut self, inside: &'s str, source: &str) -> Option<&'s str> {
        let name = inside.trim_start_matches('/').split([' ', '\n', '/', '>']).next()?;
        if name != "img" && !name.starts_with(char::is_uppercase) {
            return None;
        }
        let end = find_outside_brackets(inside, |rest| rest.starts_with('>'))?;
        let tag = &inside[..end];
        let after = &inside[end + 1..];
        if name == "img" {
            return self.convert_picture(tag).map(|()| after);
        }

        if tag.starts_with('/') {
            self.indentations.pop();
        } else if !tag.ends_with('/') {
            source.find(&format!("</{name}>"))?;
            self.indentations.push(count_indentation(after.trim_start_matches('\n')));
        }
        if let Some(label) = read_attribute(tag, "label=").or(read_attribute(tag, "title=")) {
            self.text.push_str(&format!("**{label}** "));
        }
        self.left_out.insert(format!("<{name}>"));
        Some(after)
    }

    fn convert_picture(&mut self, tag: &str) -> Option<()> {
        let address = read_attribute(tag, "src=")?;
        let description = read_attribute(tag, "alt=").unwrap_or_default();
        self.text.push_str(&format!("![{description}]({})", address.replace(' ', "%20")));
        Some(())
    }
}

/// The end of each piece of code, by its start.
fn find_code_ends(source: &str) -> BTreeMap<usize, usize> {
    // The parser would see no code in a block that begins with a tag.
    let without_tags = source.replace('<', "x");
    let code = Parser::new(&without_tags).into_offset_iter().filter(|(event, _)| {
        matches!(event, Event::Code(_) | Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(_))))
    });
    code.map(|(_, range)| (range.start, range.end)).collect()
}

/// A line of prose may begin with "import" too.
fn is_script(rest: &str) -> bool {
    let line = rest.lines().next().unwrap_or_default();
    let starts = [
        "import {",
        "import '",
        "import \"",
        "export const ",
        "export function ",
        "export default ",
    ];
    starts.iter().any(|start| line.starts_with(start))
        || (line.starts_with("import ") && (line.contains(" from '") || line.contains(" from \"")))
}

fn skip_script(script: &str) -> &str {
    let end =
        find_outside_brackets(script, |rest| rest.starts_with('\n') && !rest.starts_with("\n "));
    &script[end.or(script.find("\n\n")).unwrap_or(script.len())..]
}

fn find_outside_brackets(text: &str, is_end: fn(&str) -> bool) -> Option<usize> {
    let mut depth = 0;
    text.char_indices().find_map(|(place, letter)| {
        depth += i32::from("{([".contains(letter)) - i32::from("})]".contains(letter));
        (depth <= 0 && is_end(&text[place..])).then_some(place)
    })
}

/// Also reads `src={useBaseUrl('/a.png')}`.
fn read_attribute<'t>(tag: &'t str, name: &str) -> Option<&'t str> {
    let value = tag.split_once(name)?.1.split('}').next()?;
    let quote = value.chars().find(|letter| matches!(letter, '"' | '\''))?;
    value.split(quote).nth(1)
}

fn count_indentation(text: &str) -> usize {
    text.len() - text.trim_start_matches(' ').len()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn syntax_of_generators_goes_and_its_text_stays() {
        for (source, expected) in [
            ("import A from '@theme/A';\nexport const B = () => {\n\n  x\n};\n\nHi", "Hi"),
            (":::tip[Fast]\nPay{/* secret */}.\n:::", "**Fast**\nPay."),
            ("<Tabs>\n  <Tab label=\"Mac\" a={b => c}>\n    Go\n  </Tab>\n</Tabs>", "**Mac** \nGo"),
            ("<img alt=\"Box\" src={useBaseUrl('/a.png')} />", "![Box](/a.png)"),
            ("{{% note %}}[A]({{< relref \"a.md\" >}}){{% /note %}}", "[A](a.md)"),
        ] {
            assert_eq!(PortableMarkdown::from_source(source).text.trim(), expected);
        }
    }

    #[test]
    fn prose_and_code_samples_stay() {
        let source = "import duties from <Your land> `<A/>`\n\n```js\nimport A from 'a';\n```\n";

        let portable = PortableMarkdown::from_source(source);

        assert_eq!(portable.text, source);
        assert!(portable.left_out.is_empty());
    }
}
