//! Quality reviews. They must never enter the journal, where the agent's colleagues would read them.

mod sample;
mod saving;
mod store;

use crate::shared::api::{ApiCall, FeatureHandlers, parse_optional};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::feature_revisions::raise_views_revision;
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData, Statement, as_list};
use frontdesk_desk_store::{searched_texts, sql};
use frontdesk_proto::v1;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use saving::scorecard_to_proto;
use store::{erase_comments, export_comments};
use uuid::Uuid;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("reviews")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[
    PersonalData::Erased {
        tables: &["review_comments"],
        export: CustomerExport::With(|database, customer| {
            Box::pin(export_comments(database.into(), customer))
        }),
        erase: |database, erasure| Box::pin(erase_comments(database.into(), erasure)),
    },
    PersonalData::Kept {
        tables: &["reviews"],
        reason: "the scores are about agents, and keep reports correct",
    },
    searched_texts!(
        "review",
        "SELECT a.email, body, c.conversation, '[]' FROM review_comments c
        JOIN reviews r ON r.id = c.review JOIN accounts a ON a.id = r.agent WHERE c.site = $1"
    ),
];

const PAGE_SIZE: usize = 50;

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(list_reviews);
    handlers.add(saving::set_review);
    handlers.add(sample::get_review_sample);
}

fn select_page(call: &ApiCall, request: &v1::ListReviewsRequest) -> Result<Statement, ApiError> {
    const SELECT: &str = "SELECT saved_at, id, is_unread, review FROM reviews
        WHERE site = $1 AND agent = coalesce($2, agent) AND (saved_at, id) < ($3, $4)";
    const ORDER: &str = "ORDER BY saved_at DESC, id DESC LIMIT";
    let agent = match call.caller.role.may_supervise() {
        true => parse_optional::<Uuid>("agent_id", &request.agent_id)?,
        false => Some(call.caller.id),
    };

    let (at, id) = request.page_token.split_once('_').unwrap_or((request.page_token.as_str(), ""));
    let at = parse_optional("page_token", at)?.unwrap_or(i64::MAX);
    let site = call.site();
    let id = parse_optional::<Uuid>("page_token", id)?.unwrap_or_default();
    Ok(match parse_optional::<Uuid>("conversation_id", &request.conversation_id)? {
        None => sql!("{SELECT} {ORDER} {PAGE_SIZE}", site, agent, at, id),
        one => sql!("{SELECT} AND conversation = $5 {ORDER} {PAGE_SIZE}", site, agent, at, id, one),
    })
}

async fn list_reviews(
    call: ApiCall,
    request: v1::ListReviewsRequest,
) -> Result<v1::ListReviewsResponse, DeskError> {
    let store = &call.desk.store;
    let mut page = v1::ListReviewsResponse::default();
    let site = call.site();
    let caller = call.caller.id;
    let mut ids = Vec::new();
    for mut row in store.transaction(vec![select_page(&call, &request)?.long_read()]).await? {
        let saved_at: i64 = row.read()?;
        let id: Uuid = row.read()?;
        let unread: bool = row.read()?;
        let review: v1::Review = row.read_json()?;
        page.reviews.push(v1::Review {
            unread,
            version: saving::review_version(&review),
            ..review
        });
        ids.push(id);
        if ids.len() == PAGE_SIZE {
            page.next_page_token = format!("{saved_at}_{id}");
        }
    }

    let comments = sql!(
        "SELECT review, seq, body FROM review_comments
        WHERE site = $1 AND review = ANY($2) AND body <> '' ORDER BY seq",
        call.site(),
        as_list(&ids)
    );
    for mut row in store.transaction(vec![comments.long_read()]).await? {
        let id = row.read::<Uuid>()?.to_string();
        if let Some(review) = page.reviews.iter_mut().find(|review| review.review_id == id) {
            review.comments.push(v1::ReviewComment { seq: row.read()?, text: row.read_json()? });
        }
    }

    if let Ok(id) = request.conversation_id.parse::<Uuid>() {
        const OWN: &str = "site = $1 AND conversation = $2 AND agent = $3 AND is_unread";
        let mark = sql!("UPDATE reviews SET is_unread = false WHERE {OWN}", site, id, caller);
        if store.count_changed_rows(mark).await? > 0 {
            store.execute(raise_views_revision(site)).await?;
        }
    }
    let config = call.desk.load_site_config(call.site()).await?;
    page.scorecards = config.scorecards.iter().map(scorecard_to_proto).collect();
    Ok(page)
}
