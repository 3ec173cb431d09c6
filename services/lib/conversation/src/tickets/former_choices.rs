//! Decides which choices of a field a new document has renamed. It must never take a choice with
//! another meaning for a new name, because that would falsify old conversations.
//!
//! A conversation stores a choice as its text. When "Defekt" leaves the list and "Defect" joins it,
//! the document does not say whether that is one choice or two. A close spelling counts as a
//! correction, and any other new name needs an entry in `renamed_choices`.

use super::fields::FieldDefinition;
use crate::content::text::split_folded_words;
use std::collections::BTreeMap;

/// A word may have one typing mistake for this many letters, so "Plan A" never becomes "Plan B".
const LETTERS_PER_MISTAKE: usize = 4;
/// Conversations follow within minutes, so the oldest names are long unused at this count.
const MAX_FORMER_CHOICES: usize = 128;

impl FieldDefinition {
    /// Sets `former_choices` of the field that replaces `previous`, and uses up `renamed_choices`.
    pub(super) fn inherit_former_choices(&mut self, previous: Option<&Self>) {
        let mut renamed = previous.map(|old| self.find_corrections(old)).unwrap_or_default();
        renamed.append(&mut self.renamed_choices);

        // A choice that is renamed twice takes its first name along.
        let mut former = renamed.clone();
        for (name, later_name) in previous.iter().flat_map(|old| &old.former_choices) {
            if former.len() < MAX_FORMER_CHOICES && !former.contains_key(name) {
                former.insert(name.clone(), renamed.get(later_name).unwrap_or(later_name).clone());
            }
        }

        // A name that is in use again belongs to the choice that has it now.
        former.retain(|old, new| !self.choices.contains(old) && self.choices.contains(new));
        self.former_choices = former;
    }

    fn find_corrections(&self, previous: &Self) -> BTreeMap<String, String> {
        let removed = Vec::from_iter(previous.choices.iter().filter(|c| !self.choices.contains(c)));
        let added = Vec::from_iter(self.choices.iter().filter(|c| !previous.choices.contains(c)));

        let mut corrections = BTreeMap::new();
        for old in removed {
            // The second case undoes a rename, as when an earlier version is restored.
            let is_same_choice = |new: &&&String| {
                is_close_spelling(old, new) || previous.former_choices.get(**new) == Some(old)
            };
            if let [new] = Vec::from_iter(added.iter().filter(is_same_choice))[..] {
                corrections.insert(old.clone(), (*new).clone());
            }
        }
        corrections
    }
}

fn is_close_spelling(old: &str, new: &str) -> bool {
    // Signs and figures carry meaning, as in "C" and "C++", or "< 1.5 kg" and "> 15 kg".
    let meaningful = |c: &char| !c.is_alphabetic() && !c.is_whitespace() && !"-'’".contains(*c);
    if !old.chars().filter(meaningful).eq(new.chars().filter(meaningful)) {
        return false;
    }

    let old_words = split_folded_words(old);
    let new_words = split_folded_words(new);
    if old_words.concat() == new_words.concat() {
        return true;
    }
    old_words.len() == new_words.len()
        && old_words.iter().zip(&new_words).all(|(old, new)| is_close_word(old, new))
}

/// Opposites differ in their first letters, such as "Verified" and "Unverified".
fn is_close_word(old: &str, new: &str) -> bool {
    let letters = old.chars().count().min(new.chars().count());
    let allowed_mistakes = (letters / LETTERS_PER_MISTAKE).min(2);
    let is_opposite_likely = old.chars().take(2).ne(new.chars().take(2));
    let mistakes = strsim::damerau_levenshtein(old, new);
    mistakes <= allowed_mistakes && (mistakes <= 1 || !is_opposite_likely)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tickets::fields::FieldKind;

    fn field_after(previous: Option<&FieldDefinition>, choices: &[&str]) -> FieldDefinition {
        let choices = choices.iter().map(ToString::to_string).collect();
        let mut field =
            FieldDefinition::of_kind("cause".parse().unwrap(), FieldKind::Choice, choices);
        field.inherit_former_choices(previous);
        field
    }

    fn former_choices(field: &FieldDefinition) -> Vec<(&str, &str)> {
        field.former_choices.iter().map(|(old, new)| (old.as_str(), new.as_str())).collect()
    }

    #[test]
    fn close_spelling_is_a_correction_wherever_it_stands() {
        for (old, new) in [
            ("Defekt", "Defect"),
            ("billing", "Billing"),
            ("E-mail", "Email"),
            ("Ruckgabe", "Rückgabe"),
            ("Wrong adress", "Wrong address"),
            ("Recieved late", "Received late"),
        ] {
            let field = field_after(Some(&field_after(None, &[old, "Other"])), &["Other", new]);
            assert_eq!(former_choices(&field), [(old, new)]);
        }
    }

    #[test]
    fn another_meaning_is_no_correction() {
        for (old, new) in [
            ("Hardware", "Billing"),
            ("Plan A", "Plan B"),
            ("Season 2026", "Season 2027"),
            ("Verified", "Unverified"),
            ("Internal", "External"),
            ("C", "C++"),
            ("退货", "换货"),
            ("👍", "👎"),
        ] {
            let field = field_after(Some(&field_after(None, &[old, "Other"])), &[new, "Other"]);
            assert_eq!(former_choices(&field), [], "{old}");
        }
    }

    #[test]
    fn rename_can_be_continued_and_undone() {
        let mut first = field_after(None, &["Return"]);
        first.renamed_choices.insert("Rückgabe".into(), "Return".into());
        first.inherit_former_choices(None);
        assert!(first.renamed_choices.is_empty());

        let continued = field_after(Some(&first), &["Returns"]);
        assert_eq!(former_choices(&continued), [("Return", "Returns"), ("Rückgabe", "Returns")]);
        let undone = field_after(Some(&first), &["Rückgabe"]);
        assert_eq!(former_choices(&undone), [("Return", "Rückgabe")]);
    }
}
