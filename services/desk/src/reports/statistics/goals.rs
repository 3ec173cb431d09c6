//! Compares groups of visitors. Goals come from the anonymous counts of browsers. Ratings come from
//! the reports, by the tags that the variants of a message leave.

use super::report::MAX_REPORT_ROWS;
use super::rule_counts::{follow_renamed_rules, variant_result_to_proto};
use super::service::StatisticsService;
use crate::shared::api::{ApiCall, CallTo};
use crate::shared::error::DeskError;
use frontdesk_conversation::automation::rules::counts::CountedStep::{Joined, Reached, Value};
use frontdesk_conversation::automation::rules::counts::goals::{HUNDREDTHS, SITE_GROUPS};
use frontdesk_conversation::automation::rules::counts::{
    RuleCountKey, UtcDay, VariantCounts, compare_variants,
};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::conversations::inbox::ListTerm;
use frontdesk_desk_core::reports::statistics::CountStatistic::{Rated, Satisfied};
use frontdesk_desk_core::reports::statistics::{Dimension, StatisticsTable};
use frontdesk_desk_store::desk::damaged_report_error;
use frontdesk_proto::v1;
use std::collections::{BTreeMap, BTreeSet};

/// A group's size, its successes, and their value in hundredths.
type GroupFigures = [u64; 3];

pub(super) async fn get_goal_results(
    call: CallTo<StatisticsService>,
    request: v1::GetGoalResultsRequest,
) -> Result<v1::GetGoalResultsResponse, DeskError> {
    let (from, to) =
        call.feature.parse_statistics_period(request.from.as_ref(), request.to.as_ref())?;
    let site = call.desk.load_site_config(call.site()).await?;
    let days = UtcDay::containing(from)..=UtcDay::containing(to - Millis::new(1));
    let sums = call.desk.store.sum_rule_counts(call.site(), days).await?;
    let sums = follow_renamed_rules(sums, &site.rules);
    let sums: BTreeMap<_, _> = sums.into_iter().map(|sum| (sum.key, sum.count)).collect();
    let ratings = match site.rules.rules.iter().all(|rule| rule.variants.is_empty()) {
        true => BTreeMap::new(),
        false => count_ratings_by_tag(&call, (from, to)).await?,
    };

    let compare_goal = |rule: &str, goal: &str, variants: &[&str]| {
        compare_groups(rule, goal, variants, |variant| {
            [(Joined, ""), (Reached, goal), (Value, goal)].map(|(step, goal)| {
                sums.get(&RuleCountKey::new(rule, variant, step, goal)).copied().unwrap_or(0)
            })
        })
    };

    let goals = &site.widget.goals;
    let mut comparisons: Vec<_> = goals.iter().map(|g| compare_goal("", g, &SITE_GROUPS)).collect();
    for rule in &site.rules.rules {
        let variants = rule.variant_names();
        if variants.len() > 1 {
            comparisons.extend(goals.iter().map(|goal| compare_goal(&rule.name, goal, &variants)));
        }
        if !rule.variants.is_empty() {
            comparisons.push(compare_groups(&rule.name, "", &variants, |variant| {
                let tags = rule.all_variant_tags(variant);
                let digests = tags.iter().map(|tag| ListTerm::of_tag(tag).0.to_string());
                let digests = BTreeSet::from_iter(digests);
                let found = digests.iter().filter_map(|digest| ratings.get(digest));
                found.fold([0; 3], |sum: GroupFigures, one| [sum[0] + one[0], sum[1] + one[1], 0])
            }));
        }
    }
    Ok(v1::GetGoalResultsResponse { comparisons })
}

/// The keys are the digests of the tags.
async fn count_ratings_by_tag(
    call: &ApiCall,
    period: (Timestamp, Timestamp),
) -> Result<BTreeMap<String, GroupFigures>, DeskError> {
    let mut tables = [StatisticsTable::new(vec![Dimension::Tag])];
    call.desk.store.fill_report_tables(call.site(), period, &mut tables, MAX_REPORT_ROWS).await?;
    let ratings = tables[0].rows().map(|found| {
        let (mut key, row) = found?;
        Some((key.pop()?, [row.count_of(Rated), row.count_of(Satisfied), 0]))
    });
    Ok(ratings.collect::<Option<_>>().ok_or_else(damaged_report_error)?)
}

fn compare_groups(
    rule: &str,
    goal: &str,
    variants: &[&str],
    figures_of: impl Fn(&str) -> GroupFigures,
) -> v1::GroupComparison {
    let counts = variants.iter().map(|&variant| {
        let [shown, started, _] = figures_of(variant);
        VariantCounts { variant: variant.into(), shown, clicked: 0, started }
    });
    let results = compare_variants(&counts.collect::<Vec<_>>());
    let groups = results.into_iter().map(variant_result_to_proto).map(|result| v1::GroupResult {
        value: figures_of(&result.variant)[2] as f64 / HUNDREDTHS,
        variant: result.variant,
        size: result.shown,
        successes: result.started,
        rate: result.chat_rate,
        better_than: if rule.is_empty() { Vec::new() } else { result.better_than },
    });
    v1::GroupComparison { rule: rule.into(), goal: goal.into(), groups: groups.collect() }
}
