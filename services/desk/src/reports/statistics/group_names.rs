//! Finds the names of a report's tags and agents. The sums have only digests of tags, so that an
//! erasure leaves no text there. The name comes from a conversation that has the tag. A tag that no
//! conversation has any more has no name, so its rows are left out.

use crate::shared::api::ApiCall;
use crate::shared::error::DeskError;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation_rpc::api::sessions::ConversationFilter;
use frontdesk_core::ids::ConversationId;
use frontdesk_desk_core::conversations::inbox::{ListFact, ListTerm};
use frontdesk_desk_core::sites::configuration::AgentAccount;
use frontdesk_desk_store::desk::{Row, as_list};
use frontdesk_desk_store::sql;
use frontdesk_proto::v1;
use std::collections::{BTreeSet, HashMap};

const NAMES_PER_READ: u32 = 50;

pub(super) async fn name_and_sort_groups(
    call: &ApiCall,
    report: &mut v1::GetStatisticsResponse,
    group_by: &[String],
    accounts: &[AgentAccount],
) -> Result<(), DeskError> {
    let mut groupings = vec![(group_by, &mut report.rows)];
    for breakdown in &mut report.breakdowns {
        groupings.push((std::slice::from_ref(&breakdown.dimension), &mut breakdown.rows));
    }

    let mut terms = BTreeSet::<u64>::new();
    let mut agents = BTreeSet::<String>::new();
    for (dimensions, rows) in &groupings {
        for (name, value) in rows.iter().flat_map(|row| dimensions.iter().zip(&row.key)) {
            if name == "tag" {
                terms.extend(value.parse::<u64>().ok());
            } else if name == "agent" && !value.is_empty() {
                agents.insert(value.clone());
            }
        }
    }

    for account in accounts.iter().filter(|account| agents.remove(&account.id.to_string())) {
        report.agent_names.insert(account.id.to_string(), account.profile.name.to_string());
    }
    // The other agents were deleted or imported.
    terms.extend(agents.iter().map(|id| ListFact::Assignee.with_value(id).0));
    let mut names = find_group_names(call, Vec::from_iter(terms)).await?;
    report.agent_names.extend(agents.iter().filter_map(|id| names.remove_entry(id)));

    for (dimensions, rows) in groupings {
        if let Some(position) = dimensions.iter().position(|name| name == "tag") {
            rows.retain_mut(|row| {
                let tag = &mut row.key[position];
                let Some(name) = names.get(tag.as_str()) else { return tag.is_empty() };
                tag.clone_from(name);
                true
            });
        }
        rows.sort_unstable_by(|a, b| a.key.cmp(&b.key));
    }
    Ok(())
}

/// `terms` are those of tags and assignees in the lists. Returns the names by the keys of rows.
async fn find_group_names(
    call: &ApiCall,
    terms: Vec<u64>,
) -> Result<HashMap<String, String>, DeskError> {
    let mut names = HashMap::new();
    for terms in terms.chunks(NAMES_PER_READ as usize) {
        let select = sql!(
            "SELECT coalesce(
                (SELECT conversation FROM resolved_by_term WHERE site = $1 AND term = wanted
                    ORDER BY started_at DESC LIMIT 1),
                (SELECT conversation FROM inbox /*sqlite INDEXED BY inbox_unresolved*/
                    WHERE site = $1 AND is_unresolved AND terms LIKE '%' || wanted || '%'
                    ORDER BY conversation LIMIT 1))
            FROM (SELECT unnest($2::bigint[]) AS wanted) AS wanted_terms",
            call.site(),
            as_list(terms)
        );

        let ids: Vec<Option<ConversationId>> =
            call.desk.store.fetch_all(select.long_read(), Row::read).await?;
        let filter = ConversationFilter::WithIds(ids.into_iter().flatten().collect());
        let site = call.site().clone();
        for summary in call
            .sessions
            .list_conversation_summaries(site, filter, NAMES_PER_READ, SystemRight::Reports)
            .await?
        {
            for tag in &summary.tags {
                names.insert(ListTerm::of_tag(tag).0.to_string(), tag.to_string());
            }
            names.extend(
                summary.assignee.iter().map(|one| (one.id.to_string(), one.name.to_string())),
            );
        }
    }
    Ok(names)
}
