//! Stores and sums the counts of invitations and canned replies.

use super::report::saturate_to_u32;
use super::service::StatisticsService;
use frontdesk_conversation::automation::rules::SiteRules;
use frontdesk_conversation::automation::rules::counts::{
    COUNT_RETENTION_DAYS, CountedStep, RateInterval, RuleCount, RuleCountKey, UtcDay,
    VariantCounts, VariantResult, compare_variants,
};
use frontdesk_core::ids::SiteId;
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use std::collections::BTreeMap;

pub(crate) const DEFAULT_PERIOD_DAYS: u32 = 30;

impl StatisticsService {
    pub(crate) async fn summarize_rule_counts(
        &self,
        site: &SiteId,
        days: u32,
    ) -> Result<v1::GetRuleCountsResponse, ApiError> {
        let days = match days {
            0 => DEFAULT_PERIOD_DAYS,
            1..=COUNT_RETENTION_DAYS => days,
            _ => {
                let reason = format!("days must be at most {COUNT_RETENTION_DAYS}");
                return Err(ApiError::InvalidArgument(reason));
            }
        };

        let today = UtcDay::containing(self.clock.now());
        let days = today.first_of_period(days)..=today;
        let sums = self.desk.store.sum_rule_counts(site, days).await?;
        let sums = follow_renamed_rules(sums, &self.desk.load_site_config(site).await?.rules);
        let (uses, mut steps): (Vec<_>, Vec<_>) =
            sums.into_iter().partition(|sum| sum.key.step == CountedStep::Used);
        steps.retain(|sum| sum.key.step <= CountedStep::Started);
        steps.sort();

        let invitations = steps.chunk_by(|first, second| first.key.rule == second.key.rule);
        let uses = uses.into_iter().map(|sum| (sum.key.rule, saturate_to_u32(sum.count)));
        Ok(v1::GetRuleCountsResponse {
            invitations: invitations.map(build_invitation_result).collect(),
            canned_reply_uses: uses.collect(),
        })
    }
}

/// Adds the counts under a rule's former names to those under its present name.
pub(super) fn follow_renamed_rules(counts: Vec<RuleCount>, rules: &SiteRules) -> Vec<RuleCount> {
    let mut sums = BTreeMap::<RuleCountKey, u64>::new();
    for RuleCount { mut key, count } in counts {
        if let Some(rule) = rules.rules.iter().find(|rule| rule.has_had_name(&key.rule)) {
            key.rule = rule.name.to_string();
        }
        let sum = sums.entry(key).or_default();
        *sum = sum.saturating_add(count);
    }
    sums.into_iter().map(|(key, count)| RuleCount { key, count }).collect()
}

/// `sums` belong to one rule, are sorted, and are not empty.
fn build_invitation_result(sums: &[RuleCount]) -> v1::InvitationResult {
    let variants = sums.chunk_by(|first, second| first.key.variant == second.key.variant);
    let variants = variants.map(|sums| {
        let count_of = |step| sums.iter().find(|sum| sum.key.step == step).map_or(0, |s| s.count);
        VariantCounts {
            variant: sums[0].key.variant.clone(),
            shown: count_of(CountedStep::Shown),
            clicked: count_of(CountedStep::Clicked),
            started: count_of(CountedStep::Started),
        }
    });

    let results = compare_variants(&variants.collect::<Vec<_>>());
    v1::InvitationResult {
        rule: sums[0].key.rule.clone(),
        too_early_to_tell: results.iter().all(|result| result.better_than.is_empty()),
        variants: results.into_iter().map(variant_result_to_proto).collect(),
    }
}

pub(super) fn variant_result_to_proto(result: VariantResult) -> v1::InvitationVariantResult {
    let to_proto = |RateInterval { low, rate, high }| v1::ConfidenceInterval { rate, low, high };
    v1::InvitationVariantResult {
        variant: result.counts.variant,
        shown: saturate_to_u32(result.counts.shown),
        clicked: saturate_to_u32(result.counts.clicked),
        started: saturate_to_u32(result.counts.started),
        chat_rate: result.chat_rate.map(to_proto),
        better_than: result.better_than,
    }
}
