//! Chooses the queue of a new request. The first rule whose conditions all hold decides. If
//! there is none, the default queue is used. This module does not check whether the queue exists.

mod reception;
mod word_filter;
mod word_index;

pub(crate) use reception::QueueClosing;
pub use reception::ReceptionPolicy;
pub(crate) use word_filter::WordFilter;
pub(crate) use word_index::WordIndex;

use crate::opening_hours::OpeningHours;
use frontdesk_core::ids::{CalendarId, QueueId};
use frontdesk_core::protocol_limits::{MAX_PAGE_URL_BYTES, MAX_TEXT_BYTES};
use frontdesk_core::setting_schema::{Format, MaxBytes, MinutesText};
use frontdesk_core::shortened::Shortened;
use frontdesk_core::time::Timestamp;
use schemars::transform::Transform as _;
use schemars::{JsonSchema, Schema};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::sync::Arc;

/// For one site.
pub const MAX_ROUTES: usize = 256;
/// Conditions find the fields of the customer's company as attributes with this prefix.
pub const COMPANY_ATTRIBUTE_PREFIX: &str = "company.";
pub(crate) const COMPANY_NAME_ATTRIBUTE: &str = "company.name";

/// The facts that are known about a conversation before it begins.
#[derive(Debug, Clone, Copy)]
pub struct VisitContext<'v> {
    /// URL of the page, as the page reports it.
    pub page: &'v str,
    /// Language tag, such as `de-AT`.
    pub language: &'v str,
    /// From the page and the token.
    pub attributes: &'v BTreeMap<Arc<str>, Arc<str>>,
    pub text: &'v str,
    /// How the visitor came, such as `web`; empty if unknown.
    pub channel: &'v str,
    pub now: Timestamp,
    /// The site's opening hours, by name.
    pub calendars: &'v BTreeMap<CalendarId, Arc<OpeningHours>>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(title = "Route", extend("x-key" = "name"))]
pub struct QueueRoute {
    /// The name that supervisors see.
    #[schemars(transform = MaxBytes(80))]
    pub name: String,
    /// Without a condition, the route always matches.
    #[serde(default, rename = "when")]
    pub conditions: RouteConditions,
    /// The queue that gets the conversation.
    pub queue: QueueId,
    /// A head start in addition to the queue's, in whole minutes of waiting time.
    #[serde(default, rename = "priority", with = "MinutesText")]
    #[schemars(extend("x-range" = ["0s", "1day"]))]
    pub priority_minutes: u32,
}

/// All given conditions must hold. A condition holds if any of its alternatives does.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
#[schemars(title = "Route conditions")]
pub struct RouteConditions {
    /// Patterns for the address of the page. `*` stands for any text.
    #[schemars(transform = alternatives)]
    pub page: Vec<String>,
    /// The visitor's language. `de` also matches `de-AT`.
    #[schemars(transform = alternatives, transform = Format::KnownLanguageTag)]
    pub language: Vec<String>,
    /// Values by the name of an attribute. `*` matches any value that is present.
    #[schemars(transform = alternatives_by_name)]
    pub attributes: BTreeMap<String, Vec<String>>,
    /// Words of the message. Case and accents make no difference.
    #[schemars(transform = alternatives)]
    pub text: Vec<String>,
    /// How the visitor comes, such as `web`.
    #[schemars(transform = alternatives, transform = Format::Channel)]
    pub channel: Vec<String>,
    /// The name of the customer's company. `*` matches any company.
    #[schemars(transform = alternatives)]
    pub company: Vec<String>,
    /// Holds while this calendar is open.
    pub during: Option<CalendarId>,
}

/// The bounds of a condition.
pub(crate) fn alternatives(list: &mut Schema) {
    list.insert("maxItems".into(), 64.into());
    MaxBytes(256).transform(list);
}

fn alternatives_by_name(map: &mut Schema) {
    if let Some(Ok(list)) = map.get_mut("additionalProperties").map(<&mut Schema>::try_from) {
        list.insert("minItems".into(), 1.into());
        alternatives(list);
    }
}

/// A condition that does not hold.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum FailedCondition {
    /// No pattern matches the page.
    #[error("page")]
    Page,
    /// The language is another one.
    #[error("language")]
    Language,
    /// This attribute is missing or has another value.
    #[error("attribute {0}")]
    Attribute(String),
    /// The first message contains none of the words.
    #[error("text")]
    Text,
    /// The visitor came through another channel.
    #[error("channel")]
    Channel,
    /// The customer has another company, or none.
    #[error("company")]
    Company,
    /// The hours are closed or do not exist.
    #[error("during")]
    During,
}

/// The result for a conversation, with the reason.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RouteDecision<'r> {
    /// The rule that applies; `None`: the default queue.
    pub route: Option<&'r QueueRoute>,
    /// The rules before it, each with its first condition that does not hold.
    pub rejected_routes: Vec<(&'r QueueRoute, FailedCondition)>,
}

impl RouteConditions {
    pub fn allows_company(&self, name: Option<&str>) -> bool {
        let is_named = |name: &str| self.company.iter().any(|wanted| matches_company(wanted, name));
        self.company.is_empty() || name.is_some_and(is_named)
    }

    /// Returns the first condition that does not hold. `message` indexes `visit.text`.
    pub(crate) fn find_failed_condition(
        &self,
        visit: &VisitContext<'_>,
        message: &WordIndex<'_>,
    ) -> Option<FailedCondition> {
        let any = |alternatives: &[String], holds: &dyn Fn(&str) -> bool| {
            alternatives.is_empty() || alternatives.iter().any(|alternative| holds(alternative))
        };
        if !any(&self.page, &|pattern| matches_pattern(pattern, visit.page)) {
            return Some(FailedCondition::Page);
        }
        if !any(&self.language, &|tag| matches_language(tag, visit.language)) {
            return Some(FailedCondition::Language);
        }
        if !self.allows_company(visit.attributes.get(COMPANY_NAME_ATTRIBUTE).map(|name| &**name)) {
            return Some(FailedCondition::Company);
        }

        for (name, values) in &self.attributes {
            let actual = visit.attributes.get(name.as_str()).map(AsRef::as_ref);
            let holds =
                |value: &str| actual.is_some_and(|actual: &str| value == "*" || value == actual);
            if !values.iter().any(|value| holds(value)) {
                return Some(FailedCondition::Attribute(name.clone()));
            }
        }

        // The workspace also shows a chat without a channel as one on the website.
        let visited = if visit.channel.is_empty() { "web" } else { visit.channel };
        if !any(&self.channel, &|channel| channel == visited) {
            return Some(FailedCondition::Channel);
        }

        let is_open = |name| {
            visit
                .calendars
                .get(name)
                .is_some_and(|hours: &Arc<OpeningHours>| hours.is_open(visit.now))
        };
        if self.during.as_ref().is_some_and(|name| !is_open(name)) {
            return Some(FailedCondition::During);
        }
        (!any(&self.text, &|words| message.contains_words(words))).then_some(FailedCondition::Text)
    }
}

impl RouteConditions {
    /// Whether these conditions certainly hold whenever `other` does. May return false although
    /// they do.
    pub fn is_implied_by(&self, other: &Self) -> bool {
        let each = |own: &[String], others: &[String], covers: &dyn Fn(&str, &str) -> bool| {
            own.is_empty()
                || !others.is_empty() && others.iter().all(|o| own.iter().any(|a| covers(a, o)))
        };
        let value = |a: &str, b: &str| a == "*" || a == b;
        each(&self.page, &other.page, &matches_pattern)
            && each(&self.language, &other.language, &matches_language)
            && each(&self.channel, &other.channel, &|a, b| a == b)
            && each(&self.company, &other.company, &matches_company)
            && (self.during.is_none() || self.during == other.during)
            && each(&self.text, &other.text, &|a, b| WordIndex::new(b).contains_words(a))
            && self.attributes.iter().all(|(name, own)| {
                let others = other.attributes.get(name);
                !own.is_empty() && others.is_some_and(|others| each(own, others, &value))
            })
    }
}

/// Checks the rules in their order.
pub fn choose_route<'r>(routes: &'r [QueueRoute], visit: &VisitContext<'_>) -> RouteDecision<'r> {
    // A start with longer texts is rejected later. It must not cost more than a valid one here.
    let page = Shortened::to_bytes(visit.page, MAX_PAGE_URL_BYTES).sample();
    let message = WordIndex::new(Shortened::to_bytes(visit.text, MAX_TEXT_BYTES).sample());
    let visit = VisitContext { page, ..*visit };
    let mut rejected_routes = Vec::new();
    for route in routes {
        match route.conditions.find_failed_condition(&visit, &message) {
            None => return RouteDecision { route: Some(route), rejected_routes },
            Some(failed_condition) => rejected_routes.push((route, failed_condition)),
        }
    }
    RouteDecision { route: None, rejected_routes }
}

/// Whether a pattern with `*` matches the whole text. The time is proportional to the sum of both
/// lengths.
pub fn matches_pattern(pattern: &str, text: &str) -> bool {
    let Some((prefix, rest)) = pattern.split_once('*') else { return pattern == text };
    let (middle, suffix) = rest.rsplit_once('*').unwrap_or(("", rest));
    let between = text.strip_prefix(prefix).and_then(|text| text.strip_suffix(suffix));
    between
        .and_then(|text| {
            middle.split('*').try_fold(text, |text, part| Some(text.split_once(part)?.1))
        })
        .is_some()
}

fn matches_company(wanted: &str, name: &str) -> bool {
    wanted == "*" || wanted.to_lowercase() == name.to_lowercase()
}

/// Whether a language tag equals `language` or is a narrower form of it.
pub(crate) fn matches_language(tag: &str, language: &str) -> bool {
    let head = language.get(..tag.len());
    let narrower = language.as_bytes().get(tag.len()).is_none_or(|next| *next == b'-');
    narrower && head.is_some_and(|head| head.eq_ignore_ascii_case(tag))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    impl RouteConditions {
        fn check_visit(&self, visit: &VisitContext<'_>) -> Option<FailedCondition> {
            self.find_failed_condition(visit, &WordIndex::new(visit.text))
        }
    }

    fn route(name: &str, when: RouteConditions) -> QueueRoute {
        QueueRoute {
            name: name.into(),
            conditions: when,
            queue: name.parse().unwrap(),
            priority_minutes: 0,
        }
    }

    fn strings(all: &[&str]) -> Vec<String> {
        all.iter().map(ToString::to_string).collect()
    }

    static CALENDARS: BTreeMap<CalendarId, Arc<OpeningHours>> = BTreeMap::new();

    fn visit<'v>(attributes: &'v BTreeMap<Arc<str>, Arc<str>>, text: &'v str) -> VisitContext<'v> {
        let now = Timestamp::from_millis(1_000);
        let calendars = &CALENDARS;
        VisitContext { page: "", language: "", attributes, text, channel: "", now, calendars }
    }

    fn attributes(all: &[(&str, &str)]) -> BTreeMap<Arc<str>, Arc<str>> {
        all.iter().map(|(name, value)| (Arc::from(*name), Arc::from(*value))).collect()
    }

    #[test]
    fn first_matching_route_wins() {
        let tier = BTreeMap::from([("tier".to_owned(), strings(&["gold", "silver"]))]);
        let routes = [
            route("vip", RouteConditions { attributes: tier, ..RouteConditions::default() }),
            route(
                "german",
                RouteConditions { language: strings(&["de"]), ..RouteConditions::default() },
            ),
            route("rest", RouteConditions::default()),
        ];

        let none = attributes(&[]);
        let mut visit = VisitContext { language: "de-AT", ..visit(&none, "") };
        let routed = choose_route(&routes, &visit);
        assert_eq!(routed.route.unwrap().name, "german");
        assert_eq!(
            routed.rejected_routes,
            [(&routes[0], FailedCondition::Attribute("tier".into()))]
        );

        let gold = attributes(&[("tier", "gold")]);
        visit.attributes = &gold;
        assert_eq!(choose_route(&routes, &visit).route.unwrap().name, "vip");
        visit = VisitContext { attributes: &none, language: "den", ..visit };
        assert_eq!(choose_route(&routes, &visit).route.unwrap().name, "rest");
        assert_eq!(choose_route(&routes[..2], &visit).route, None);
    }

    #[test]
    fn every_condition_must_hold() {
        let when = RouteConditions {
            page: strings(&["https://shop.example/tax/*", "*/vat"]),
            text: strings(&["VAT", "tax return"]),
            attributes: BTreeMap::from([("id".to_owned(), strings(&["*"]))]),
            ..RouteConditions::default()
        };

        let with = attributes(&[("id", "7")]);
        let without = attributes(&[]);
        let failed_condition = |page, text, attributes| {
            when.check_visit(&VisitContext { page, ..visit(attributes, text) })
        };
        let page = "https://shop.example/tax/a";
        assert_eq!(failed_condition(page, "My Tax Return?", &with), None);
        assert_eq!(failed_condition("x/vat", "about vat.", &with), None);
        assert_eq!(failed_condition("x/vats", "vat", &with), Some(FailedCondition::Page));
        assert_eq!(failed_condition(page, "private", &with), Some(FailedCondition::Text));
        assert_eq!(
            failed_condition(page, "vat", &without),
            Some(FailedCondition::Attribute("id".into()))
        );
    }

    #[test]
    fn chat_without_a_channel_counts_as_web() {
        let web = RouteConditions { channel: vec!["web".into()], ..RouteConditions::default() };
        assert_eq!(web.check_visit(&visit(&BTreeMap::new(), "")), None);
    }

    #[test]
    fn channel_and_hours_are_conditions() {
        let mut day = OpeningHours::new("Europe/Berlin").unwrap();
        day.set_weekday_shifts("mon-fri", &["09:00-18:00"]).unwrap();
        let day_name: CalendarId = "day".parse().unwrap();
        let calendars = BTreeMap::from([(day_name.clone(), Arc::new(day))]);
        let app = strings(&["app"]);
        let during = Some(day_name);
        let when =
            RouteConditions { channel: app, during: during.clone(), ..RouteConditions::default() };
        let none = attributes(&[]);
        // Monday, 23 November 2026, at 10:00 and 20:00 in Berlin.
        let open = 1_795_424_400_000;
        let closed = 1_795_460_400_000;
        let failed_condition = |channel, now| {
            let now = Timestamp::from_millis(now);
            when.check_visit(&VisitContext {
                channel,
                now,
                calendars: &calendars,
                ..visit(&none, "")
            })
        };
        assert_eq!(
            (failed_condition("app", open), failed_condition("web", open)),
            (None, Some(FailedCondition::Channel))
        );
        assert_eq!(
            (failed_condition("", open), failed_condition("app", closed)),
            (Some(FailedCondition::Channel), Some(FailedCondition::During))
        );

        let unknown = VisitContext { channel: "app", ..visit(&none, "") };
        assert_eq!(
            when.check_visit(&unknown),
            Some(FailedCondition::During),
            "an unknown calendar counts as closed"
        );
        let any_time = RouteConditions { during: None, ..when.clone() };
        assert!(any_time.is_implied_by(&when) && !when.is_implied_by(&any_time));
        let other = RouteConditions { during: Some("night".parse().unwrap()), ..when.clone() };
        assert!(when.is_implied_by(&when) && !when.is_implied_by(&other));
    }

    fn any_conditions() -> impl Strategy<Value = RouteConditions> {
        let texts = |all: &[&str]| prop::collection::vec(prop::sample::select(strings(all)), 0..3);
        (
            texts(&["*", "a*", "*b", "ab", "a*b"]),
            texts(&["de", "de-at", "en"]),
            prop::collection::btree_map("[xy]", texts(&["*", "1", "2"]), 0..3),
            texts(&["tax", "tax return", "a tax"]),
            texts(&["web", "app"]),
        )
            .prop_map(|(page, language, attributes, text, channel)| RouteConditions {
                page,
                language,
                attributes,
                text,
                channel,
                ..RouteConditions::default()
            })
    }

    proptest! {
        /// A rule that is covered by an earlier one is never reached.
        #[test]
        fn implied_rule_is_never_reached(
            first in any_conditions(), later in any_conditions(),
            page in "[ab]{0,3}", language in "de|de-AT|en",
            x in prop::option::of("[12]"), y in prop::option::of("[12]"),
            text in "(a |my )?tax( return)?", channel in "web|app|",
        ) {
            let pairs = [("x", x.as_deref()), ("y", y.as_deref())];
            let present: Vec<(&str, &str)> =
                pairs.iter().filter_map(|(name, value)| Some((*name, (*value)?))).collect();
            let attributes = attributes(&present);
            let visit =
                VisitContext { page: &page, language: &language, channel: &channel, ..visit(&attributes, &text) };
            prop_assert!(first.is_implied_by(&first) || first.attributes.values().any(Vec::is_empty));
            if first.is_implied_by(&later) && later.check_visit(&visit).is_none() {
                prop_assert_eq!(first.check_visit(&visit), None);
            }
        }

        /// Gives the same result as trying all possibilities.
        #[test]
        fn pattern_matching_agrees_with_full_search(pattern in "[ab*]{0,6}", text in "[ab]{0,6}") {
            fn matches_by_search(pattern: &[u8], text: &[u8]) -> bool {
                match pattern.split_first() {
                    None => text.is_empty(),
                    Some((b'*', rest)) => (0..=text.len()).any(|n| matches_by_search(rest, &text[n..])),
                    Some((byte, rest)) => text.first() == Some(byte) && matches_by_search(rest, &text[1..]),
                }
            }
            prop_assert_eq!(matches_pattern(&pattern, &text), matches_by_search(pattern.as_bytes(), text.as_bytes()));
        }

        #[test]
        fn any_text_is_accepted(page in any::<String>(), language in any::<String>(), text in any::<String>(), word in any::<String>()) {
            let none = attributes(&[]);
            let when = RouteConditions {
                page: vec![word.clone()],
                language: vec![word.clone()],
                text: vec![word],
                ..RouteConditions::default()
            };
            let _ = when.check_visit(&VisitContext { page: &page, language: &language, channel: &page, ..visit(&none, &text) });
            let _ = WordIndex::new(&text).contains_words(&when.text[0]);
            let _ = matches_language(&when.language[0], &language);
        }
    }
}
