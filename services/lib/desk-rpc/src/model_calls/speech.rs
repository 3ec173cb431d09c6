//! Calls an OpenAI-compatible endpoint that writes down speech. The courier calls it directly,
//! because a recording is too large for a call between roles.

use super::requests::start_model_request;
use frontdesk_desk_core::knowledge::models::ModelAccess;
use frontdesk_runtime::outbound::{OutboundClient, OutboundError};
use std::time::Duration;

const MAX_ANSWER_BYTES: usize = 256 << 10;

/// The text is empty if nobody speaks.
pub async fn request_transcription(
    client: &OutboundClient,
    access: &ModelAccess,
    media_type: &str,
    recording: &[u8],
    timeout: Duration,
) -> Result<String, OutboundError> {
    // Hosted services take the format from the file's name.
    let extension = media_type.trim_start_matches("audio/").replace("mpeg", "mp3");
    let boundary = format!("{:032x}", rand::random::<u128>());
    let part = format!("--{boundary}\r\nContent-Disposition: form-data; name=");
    let head = format!(
        "{part}\"model\"\r\n\r\n{}\r\n\
         {part}\"file\"; filename=\"voice.{extension}\"\r\nContent-Type: {media_type}\r\n\r\n",
        access.model
    );
    let request = start_model_request(client, access, "audio/transcriptions")?
        .header("content-type", format!("multipart/form-data; boundary={boundary}"))
        .body([head.as_bytes(), recording, format!("\r\n--{boundary}--\r\n").as_bytes()].concat());
    let answer = client.read_answer(request.timeout(timeout), MAX_ANSWER_BYTES).await?;
    let answer: serde_json::Value = serde_json::from_slice(&answer).unwrap_or_default();
    let words = answer["text"].as_str().ok_or(OutboundError::UnusableAnswer)?.split_whitespace();
    Ok(words.collect::<Vec<_>>().join(" "))
}
