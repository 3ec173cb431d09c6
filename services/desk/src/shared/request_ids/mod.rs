//! Makes calls that create something idempotent. A call with a known request id gets the random bytes
//! of the first one, so its handler takes it for a repetition. With other content it is a conflict.

use crate::shared::api::{ApiCall, CallTo, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use frontdesk_core::problem;
use frontdesk_core::time::Millis;
use frontdesk_desk_store::desk::{
    CustomerExport, DataErasure, DeskDatabase, ErasureTarget, FeatureTables, PersonalData,
    Statement, StoreResult,
};
use frontdesk_desk_store::sql;
use frontdesk_proto::method::UnaryRequest;
use frontdesk_rpc::ApiError;
use frontdesk_store::schema;
use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("request_ids")), personal_data: PERSONAL_DATA },
    handlers: &[],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[PersonalData::Erased {
    tables: &["request_ids"],
    export: CustomerExport::Omitted { reason: "the rows have only hashes, and name no customer" },
    erase: |database, erasure| Box::pin(forget_old_request_ids(database, erasure)),
}];

const KEPT_FOR: Millis = Millis::from_mins(30 * 24 * 60);
/// Enough to notice a mistake, and too few to recover an erased text or a masked card number.
const CONTENT_HASH_BYTES: usize = 3;

impl<State: Send + Sync + 'static> FeatureHandlers<'_, State> {
    /// Like `add`, for a request with `request_id`. The handler derives ids from `random_bytes`.
    pub(crate) fn add_idempotent<C, R, F>(&mut self, handler: fn(C, R) -> F)
    where
        C: From<CallTo<State>> + Send + 'static,
        R: UnaryRequest + Serialize,
        F: Future<Output = Result<R::Answer, DeskError>> + Send + 'static,
    {
        let feature = self.state.clone();
        self.table.add(move |mut call: ApiCall, request: R| async move {
            let desk = call.desk.clone();
            let content = json!(request);
            let release = claim_request_id(&mut call, R::PATH, content).await?;
            let answer = handler(CallTo { call, feature }.into(), request).await;
            let answer = answer.map_err(ApiError::from);

            // The caller may correct a rejected request, and send it with the same id.
            if let Some(release) = release
                && answer.as_ref().is_err_and(has_created_nothing)
            {
                desk.store.execute(release).await?;
            }
            answer
        });
    }
}

fn has_created_nothing(error: &ApiError) -> bool {
    !error.is_retryable() && !matches!(error, ApiError::Internal(_))
}

/// For the first call with an id, returns the statement that frees the id again.
async fn claim_request_id(
    call: &mut ApiCall,
    method: &str,
    mut request: Value,
) -> Result<Option<Statement>, DeskError> {
    let Some(request_id) = request["requestId"].as_str().filter(|id| !id.is_empty()) else {
        return Ok(None);
    };
    let id = Sha256::digest(format!("{} {method} {request_id}", call.caller.id)).to_vec();
    request.sort_all_objects();
    let content = Sha256::digest(request.to_string())
        .into_iter()
        .take(CONTENT_HASH_BYTES)
        .collect::<Vec<u8>>();

    let claim = sql!(
        "INSERT INTO request_ids (site, id, content, seed, used_at) VALUES ($1, $2, $3, $4, $5)
        ON CONFLICT (site, id) DO UPDATE SET seed = request_ids.seed RETURNING content, seed",
        call.site(),
        id,
        content,
        call.random_bytes,
        call.author.at
    );
    let (first_content, seed): (Vec<u8>, [u8; 32]) =
        call.desk.store.fetch_one(claim, |row| Ok((row.read()?, row.read()?))).await?;
    if first_content != content {
        return Err(ApiError::Conflict(problem::used_for_other_content("request_id").into()).into());
    }

    let is_first = std::mem::replace(&mut call.random_bytes, seed) == seed;
    Ok(is_first
        .then(|| sql!("DELETE FROM request_ids WHERE site = $1 AND id = $2", call.site(), id)))
}

async fn forget_old_request_ids(
    database: DeskDatabase,
    erasure: DataErasure<'_>,
) -> StoreResult<()> {
    let ErasureTarget::Expired { now, .. } = erasure.target else { return Ok(()) };
    let oldest = now - KEPT_FOR;
    let delete =
        sql!("DELETE FROM request_ids WHERE site = $1 AND used_at < $2", erasure.site, oldest);
    database.execute(delete).await
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::test_api::TestApi;
    use frontdesk_proto::v1;

    #[tokio::test]
    async fn only_an_accepted_request_uses_its_id_up() {
        let api = TestApi::start().await;
        let create = |name: &str| {
            api.call(v1::CreateViewRequest {
                name: name.into(),
                shared: true,
                request_id: "1".into(),
                ..Default::default()
            })
        };

        create("").await.unwrap_err();
        let created = create("Late").await.unwrap();

        assert!(matches!(create("Early").await, Err(ApiError::Conflict(_))));
        assert_eq!(create("Late").await, Ok(created));
    }

    #[tokio::test]
    async fn order_of_a_map_is_no_content() {
        let api = TestApi::start().await;
        let create = |value: &str| {
            let value = Some(v1::customer_attribute::Value::Text(value.into()));
            let attribute = v1::CustomerAttribute { value };
            let attributes = ('a'..'j').map(|key| (key.to_string(), attribute.clone())).collect();
            api.call(v1::CreateCustomerRequest {
                attributes,
                request_id: "1".into(),
                ..Default::default()
            })
        };

        let created = create("x").await.unwrap();

        assert_eq!(create("x").await.unwrap().customer_id, created.customer_id);
        assert!(matches!(create("y").await, Err(ApiError::Conflict(_))));
    }
}
