//! Stores the embeddings of articles, so that a restart or another process need not compute them.

use crate::shared::store::DeskStore;
use frontdesk_core::ids::SiteId;
use frontdesk_desk_core::knowledge::article_matcher::{StoredVector, VectorChange, VectorKey};
use frontdesk_desk_store::desk::{Row, Statement, StoreResult, as_list};
use frontdesk_desk_store::sql;
use std::collections::HashSet;

/// Other writers get their turn in between.
const ROWS_IN_A_DELETION: usize = 500;

impl DeskStore {
    pub(crate) async fn find_vectors(
        &self,
        site: &SiteId,
        keys: &[VectorKey],
    ) -> StoreResult<Vec<StoredVector>> {
        let select = sql!(
            "SELECT hash, article, numbers FROM article_vectors
            WHERE site = $1 AND hash = ANY($2)",
            site,
            as_list(keys.iter().map(|key| key.0))
        );
        self.fetch_all(select, read_vector).await
    }

    pub(crate) async fn change_vectors(
        &self,
        site: &SiteId,
        change: VectorChange,
    ) -> StoreResult<()> {
        match change {
            VectorChange::Add(vectors) if vectors.is_empty() => Ok(()),
            VectorChange::Add(vectors) => {
                let inserts = vectors.iter().map(|one| insert_vector(site, one)).collect();
                self.transaction(inserts).await.map(drop)
            }
            VectorChange::KeepOnly(keys) => self.delete_other_vectors(site, keys).await,
        }
    }

    async fn delete_other_vectors(&self, site: &SiteId, kept: Vec<VectorKey>) -> StoreResult<()> {
        let kept: HashSet<_> = kept.into_iter().collect();
        let select = sql!("SELECT hash FROM article_vectors WHERE site = $1", site);
        let mut unused = self.fetch_all(select.long_read(), Row::read::<i64>).await?;
        unused.retain(|hash| !kept.contains(&VectorKey(*hash)));

        for hashes in unused.chunks(ROWS_IN_A_DELETION) {
            let delete = sql!(
                "DELETE FROM article_vectors WHERE site = $1 AND hash = ANY($2)",
                site,
                as_list(hashes)
            );
            self.execute(delete).await?;
        }
        Ok(())
    }
}

/// Does nothing if the article has been deleted meanwhile.
fn insert_vector(site: &SiteId, vector: &StoredVector) -> Statement {
    let numbers = Vec::from_iter(vector.numbers.iter().map(|number| number.to_le_bytes()));
    let bytes = numbers.into_flattened();
    sql!(
        "INSERT INTO article_vectors (site, hash, article, numbers)
        SELECT site, $3::bigint, id, $4::bytea FROM articles WHERE site = $1 AND id = $2
        ON CONFLICT DO NOTHING",
        site,
        vector.article,
        vector.key.0,
        bytes
    )
}

fn read_vector(row: &mut Row) -> StoreResult<StoredVector> {
    let key = VectorKey(row.read()?);
    let article = row.read()?;
    let bytes: Vec<u8> = row.read()?;
    let numbers = bytes.as_chunks().0.iter().map(|number| f32::from_le_bytes(*number)).collect();
    Ok(StoredVector { key, article, numbers })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::shared::store::TestDeskStore;
    use frontdesk_core::ids::ArticleId;
    use frontdesk_desk_core::knowledge::articles::Article;
    use frontdesk_desk_store::conformance::desk::add_sites;
    use frontdesk_store::conformance::sample_data::site_id;

    frontdesk_desk_store::test_on_both_databases!(crate::DESK_SCHEMAS; vectors_end_with_their_article);

    async fn vectors_end_with_their_article(desk: &mut TestDeskStore) {
        add_sites(desk, &["one", "two"]).await;
        let site = &site_id("one");
        let article = ArticleId::from_uuid(uuid::Uuid::now_v7());
        desk.insert_article_version(site, &Article::new(article, "a", Vec::new())).await.unwrap();
        let keys = [i64::MIN + 1, i64::MAX].map(VectorKey);
        let vectors = keys.map(|key| StoredVector { key, article, numbers: vec![0.6, -0.8] });
        let add = VectorChange::Add(vectors.to_vec());

        for change in [add.clone(), add.clone(), VectorChange::KeepOnly(vec![keys[0]])] {
            desk.change_vectors(site, change).await.unwrap();
        }
        assert_eq!(desk.find_vectors(site, &keys).await.unwrap(), vectors[..1]);
        assert_eq!(desk.find_vectors(&site_id("two"), &keys).await, Ok(Vec::new()));

        desk.delete_article(site, article, frontdesk_core::time::Timestamp::ZERO).await.unwrap();
        desk.change_vectors(site, add).await.unwrap();
        assert_eq!(desk.find_vectors(site, &keys).await, Ok(Vec::new()));
    }
}
