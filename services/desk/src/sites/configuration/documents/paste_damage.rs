//! Explains a syntax error that copying from a chat, a web page or a word processor has caused. A
//! parser names only the character at which it gives up, which is often invisible, or in another line.

/// The first such line, counted from 1, with its cause and remedy. Ask only after a syntax error,
/// because a valid text may contain all of these.
pub fn find_paste_damage(text: &str) -> Option<(u64, &'static str)> {
    for (line, number) in text.lines().zip(1..) {
        let key_end = line.find([':', '=']).map_or(line.len(), |index| index + 1);
        let (key, value) = line.split_at(key_end);
        let advice = if line.starts_with("```") {
            "this is the fence of a code block: remove it, and the one at the end"
        } else if key.contains('\u{a0}') || value.starts_with('\u{a0}') {
            "this line has a no-break space: replace it with an ordinary space"
        } else if value.trim_start_matches([' ', '[']).starts_with(['“', '„', '‘']) {
            "this line has typographic quotes: replace them with straight ones"
        } else if line.starts_with('\t') && key.ends_with(':') {
            "this line is indented with a tab: use spaces"
        } else {
            continue;
        };
        return Some((number, advice));
    }
    None
}

#[cfg(test)]
mod tests {
    use crate::preview_config;
    use crate::tests::demo_site_id;

    #[test]
    fn syntax_error_names_the_damaged_line_and_the_remedy() {
        for (text, line, remedy) in [
            ("```yaml\ntitle: A\n```\n", 1, "fence"),
            ("title:\u{a0}A\norigins: []\n", 1, "ordinary space"),
            ("widget:\n\ttheme: dark\n", 2, "use spaces"),
        ] {
            let problem = preview_config(text, &demo_site_id(), &[]).unwrap_err().remove(0);

            assert!(problem.reason.contains(&format!("line {line}: ")), "{problem:?}");
            assert!(problem.reason.contains(remedy), "{problem:?}");
        }
    }
}
