//! Takes the images that a site uploads.

use crate::api::{Call, Handlers};
use crate::error::DeskError;
use crate::images::store_uploaded_image;
use frontdesk_proto::v1;

pub(crate) fn add_handlers(handlers: &mut Handlers) {
    handlers.add(upload_image);
}

async fn upload_image(
    call: Call,
    request: v1::UploadImageRequest,
) -> Result<v1::UploadImageResponse, DeskError> {
    let id = store_uploaded_image(&call.desk, call.site(), request.content).await?;
    Ok(v1::UploadImageResponse { image_id: id.to_string() })
}
