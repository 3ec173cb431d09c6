//! The ratings to click in an email. A link only preselects its rating in the portal, because email
//! servers open links to scan them.

use super::texts::EmailTexts;
use frontdesk_conversation::Event;
use frontdesk_conversation::automation::rules::{QuestionKind, RuleAction, RuleTrigger, SiteRules};
use maud::{Html, html};
use std::ops::RangeInclusive;

const RATING_STYLE: &str = "display:inline-block;margin:6px 2px 0 0;padding:9px 12px;\
    border:1px solid #cdced6;border-radius:8px;color:inherit;font-weight:600;text-decoration:none";

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SurveyScale {
    Stars,
    Score,
}

pub(super) fn asked_scale(event: &Event) -> Option<SurveyScale> {
    SurveyScale::of_question(event.body.asked_question()?.kind)
}

/// Whether a rule may ask for a rating right after a resolve.
pub(super) fn has_survey_after_resolve(rules: &SiteRules) -> bool {
    let prompt = rules.enabled_rules().filter(|rule| rule.after.is_none());
    let of_resolve = prompt.filter(|rule| rule.trigger == RuleTrigger::Resolved);
    let asked = of_resolve.flat_map(|rule| &rule.actions).filter_map(RuleAction::asked_question);
    asked
        .filter_map(|name| rules.find_question(name))
        .any(|question| SurveyScale::of_question(question.kind).is_some())
}

impl SurveyScale {
    fn of_question(kind: QuestionKind) -> Option<Self> {
        match kind {
            QuestionKind::Stars => Some(Self::Stars),
            QuestionKind::Score => Some(Self::Score),
            _ => None,
        }
    }

    /// The survey that a rule asks together with this template.
    pub(super) fn of_template(rules: &SiteRules, name: &str) -> Option<Self> {
        let sending = RuleAction::Email(name.into());
        let rule = rules.enabled_rules().find(|rule| rule.actions.contains(&sending))?;
        let asked = rule.actions.iter().find_map(RuleAction::asked_question)?;
        Self::of_question(rules.find_question(asked)?.kind)
    }

    pub(super) fn question_kind(self) -> QuestionKind {
        match self {
            Self::Stars => QuestionKind::Stars,
            Self::Score => QuestionKind::Score,
        }
    }

    /// Makes the portal show only this survey, for a link that opens no conversation.
    pub(super) fn portal_query(self) -> &'static str {
        match self {
            Self::Stars => "?survey=stars",
            Self::Score => "?survey=score",
        }
    }

    pub(super) fn ratings(self) -> RangeInclusive<u8> {
        match self {
            Self::Stars => 1..=5,
            Self::Score => 0..=10,
        }
    }

    pub(super) fn reply_hint(self, texts: &EmailTexts) -> String {
        let (min, max) = self.ratings().into_inner();
        texts.scale_hint.replace("{min}", &min.to_string()).replace("{max}", &max.to_string())
    }

    pub(super) fn links_to_html(self, portal_url: &str) -> Html {
        let separator = if portal_url.contains('?') { '&' } else { '?' };
        html! {
            p style="margin:8px 0 0" {
                @for rating in self.ratings() {
                    @let url = portal_url.replacen('#', &format!("{separator}rating={rating}#"), 1);
                    a href=(url) target="_blank" style=(RATING_STYLE) {
                        (rating) @if self == Self::Stars { " ★" }
                    }
                    " "
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_rating_has_a_link_that_keeps_the_secret_in_the_fragment() {
        let html = SurveyScale::Stars.links_to_html("https://a.example/portal/#s").into_string();

        assert_eq!(html.matches("<a ").count(), 5);
        assert!(html.contains("https://a.example/portal/?rating=4#s"), "{html}");
    }
}
