//! Stores the public images of a site, and removes those that its document no longer names.

mod cleaning;
mod store;
#[cfg(test)]
mod store_tests;

use crate::shared::api::{ApiCall, FeatureHandlers};
use crate::shared::error::DeskError;
use crate::shared::feature::Feature;
use crate::shared::site_records::SiteRecords;
use bytes::Bytes;
use cleaning::clean_image;
use frontdesk_core::ids::{AgentId, SiteId};
use frontdesk_core::time::{Millis, Timestamp};
use frontdesk_desk_core::sites::images::{ImageId, ImageKey, MAX_IMAGE_BYTES};
use frontdesk_desk_rpc::checked_attachments::require_allowed_file;
use frontdesk_desk_store::desk::FeatureTables;
use frontdesk_proto::v1;
use frontdesk_runtime::clock::{Clock as _, SystemClock};
use frontdesk_store::schema;
use sha2::{Digest as _, Sha256};
use std::time::Duration;

pub(crate) const FEATURE: Feature = Feature {
    tables: FeatureTables { schema: Some(schema!("images")), personal_data: &[] },
    handlers: &[add_handlers],
    jobs: &[],
};

/// Unused images stay for a while, so that an earlier version can be restored with its logo.
const UNUSED_IMAGE_LIFETIME: Millis = Millis::from_mins(30 * 24 * 60);
/// The pictures of an article, in all its languages, are unused until it is saved.
const MAX_UNUSED_IMAGES: usize = 200;
/// The call that uploads an image has 5 s.
const SCAN_DEADLINE: Duration = Duration::from_secs(3);

pub(crate) async fn store_uploaded_image(
    desk: &SiteRecords,
    site: &SiteId,
    content: Vec<u8>,
) -> Result<ImageId, DeskError> {
    store_image_up_to(MAX_IMAGE_BYTES, desk, site, content).await
}

pub(crate) async fn store_image_up_to(
    max_bytes: usize,
    desk: &SiteRecords,
    site: &SiteId,
    content: Vec<u8>,
) -> Result<ImageId, DeskError> {
    let content = clean_and_scan_image(desk, content, max_bytes).await?;
    let id = hash_image(&content);
    let stored = desk.store.find_site(site).await?.ok_or(DeskError::NotFound("site"))?;
    let now = SystemClock.now();
    let used: Vec<ImageId> = stored.value.widget.image_ids().chain([id]).collect();
    desk.store.put_image(site, ImageKey::Uploaded(id), content, now).await?;
    sweep_unused_images(desk, site, &used, now).await?;
    Ok(id)
}

/// The id that an upload of this image gives. Stores nothing.
pub fn predict_image_id(content: Vec<u8>) -> Result<ImageId, DeskError> {
    Ok(hash_image(&clean_image(content, MAX_IMAGE_BYTES)?))
}

fn hash_image(cleaned: &[u8]) -> ImageId {
    let hash = Sha256::digest(cleaned);
    ImageId(hash.iter().take(16).fold(0, |id, byte| id << 8 | u128::from(*byte)))
}

/// `None` removes the picture.
pub(crate) async fn store_agent_picture(
    desk: &SiteRecords,
    site: &SiteId,
    agent: AgentId,
    content: Option<Vec<u8>>,
) -> Result<(), DeskError> {
    desk.store.find_account(site, agent).await?.ok_or(DeskError::NotFound("account"))?;
    let key = ImageKey::AgentPicture(agent);
    let Some(content) = content else { return Ok(desk.store.remove_image(site, key).await?) };
    let content = clean_and_scan_image(desk, content, MAX_IMAGE_BYTES).await?;
    Ok(desk.store.put_image(site, key, content, SystemClock.now()).await?)
}

/// Anybody may load an image, and browsers cache it. So it is scanned before it is stored, unlike
/// an attachment. While the scanner is down, the uploader gets an error and still has the image.
async fn clean_and_scan_image(
    desk: &SiteRecords,
    content: Vec<u8>,
    max_bytes: usize,
) -> Result<Vec<u8>, DeskError> {
    let content = clean_image(content, max_bytes)?;
    if let Some(scanner) = &desk.virus_scanner {
        let verdict = scanner.scan_bytes(Bytes::copy_from_slice(&content), SCAN_DEADLINE).await;
        require_allowed_file(verdict)?;
    }
    Ok(content)
}

pub(crate) async fn sweep_unused_images(
    desk: &SiteRecords,
    site: &SiteId,
    used: &[ImageId],
    now: Timestamp,
) -> Result<(), DeskError> {
    let mut unused_count = 0;
    for (id, used_at) in desk.store.list_uploaded_images(site).await? {
        if used.contains(&id) {
            desk.store.mark_image_used(site, id, now).await?;
            continue;
        }
        unused_count += 1;
        if unused_count > MAX_UNUSED_IMAGES || now.since(used_at) > UNUSED_IMAGE_LIFETIME {
            desk.store.remove_image(site, ImageKey::Uploaded(id)).await?;
        }
    }
    Ok(())
}

fn add_handlers(handlers: &mut FeatureHandlers) {
    handlers.add(upload_image);
}

async fn upload_image(
    call: ApiCall,
    request: v1::UploadImageRequest,
) -> Result<v1::UploadImageResponse, DeskError> {
    let id = store_uploaded_image(&call.desk, call.site(), request.content).await?;
    Ok(v1::UploadImageResponse { image_id: id.to_string() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::sites::configuration::tests::apply_document;
    use crate::tests::{demo_site_id, start_demo_desk, start_desk};
    use img_parts::png::PngChunk;

    /// The header of a square image.
    fn png(side: u32) -> Vec<u8> {
        let header = [&side.to_be_bytes()[..], &side.to_be_bytes(), &[1, 0, 0, 0, 0]].concat();
        let chunk = PngChunk::new(*b"IHDR", header.into()).encoder().bytes();
        [b"\x89PNG\r\n\x1a\n", &chunk[..]].concat()
    }

    #[tokio::test]
    async fn only_small_raster_images_are_accepted() {
        let temp = tempfile::tempdir().unwrap();
        let desk = start_desk(temp.path()).await;
        let agent = desk.setup.ensure_dev_site().await.unwrap().accounts[0].account.id;
        let site = demo_site_id();
        let long = [&include_bytes!("samples/photo.png")[..], &vec![0; MAX_IMAGE_BYTES]].concat();
        for content in [b"<svg/>".to_vec(), Vec::new(), long, png(4_097)] {
            assert!(store_uploaded_image(&desk, &site, content.clone()).await.is_err());
            assert!(store_agent_picture(&desk, &site, agent, Some(content)).await.is_err());
        }
        for content in [Some(png(4_096)), None] {
            store_agent_picture(&desk, &site, agent, content.clone()).await.unwrap();
            assert_eq!(desk.store.find_image(ImageKey::AgentPicture(agent)).await, Ok(content));
        }
    }

    #[tokio::test]
    async fn sweep_keeps_the_logo_and_the_latest_uploads() {
        let (desk, _temp) = start_demo_desk().await;
        let site = demo_site_id();
        let logo = store_uploaded_image(&desk, &site, png(1_000)).await.unwrap();
        let text = format!("queues: [{{ name: a }}]\nwidget: {{ logo: '{logo}' }}");
        assert_eq!(apply_document(&desk, &text, false).await.problems, []);
        for n in 1..210 {
            store_uploaded_image(&desk, &site, png(n)).await.unwrap();
        }
        let count = async || desk.store.list_uploaded_images(&site).await.unwrap().len();
        assert_eq!(count().await, MAX_UNUSED_IMAGES + 2);
        let later = SystemClock.now() + UNUSED_IMAGE_LIFETIME + Millis::from_mins(1);
        sweep_unused_images(&desk, &site, &[logo], later).await.unwrap();
        assert_eq!(count().await, 1);
        assert_eq!(desk.store.find_image(ImageKey::Uploaded(logo)).await, Ok(Some(png(1_000))));
    }
}
