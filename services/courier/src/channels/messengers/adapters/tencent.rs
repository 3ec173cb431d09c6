//! The calls and the error codes that WeChat and WeCom share. QQ's tokens have the same form.

use super::wechat_envelope::decode_aes_key;
use crate::channels::messengers::{
    OutgoingFile, Platform, PlatformAnswer, PlatformError, PlatformFile, PlatformRequest,
    PlatformResult, PlatformToken, json_text,
};
use frontdesk_core::time::{Millis, Timestamp};
use serde_json::{Value, json};

/// QQ hands out a new token only in the last minute of the old one.
const RENEWAL_MARGIN_SECONDS: u32 = 45;

pub(super) async fn fetch_token(
    platform: &Platform,
    request: PlatformRequest,
) -> PlatformResult<Option<PlatformToken>> {
    let answer = platform.call(request).await.map_err(|error| match error {
        PlatformError::Later(..) => error,
        _ => PlatformError::Broken(error.to_string()),
    })?;
    let value = json_text(&answer.json["access_token"]);
    if value.is_empty() {
        return Err(PlatformError::Broken("the platform's answer has no access token".into()));
    }
    let life: u32 = json_text(&answer.json["expires_in"]).parse().unwrap_or_default();
    let seconds = life.saturating_sub(RENEWAL_MARGIN_SECONDS).max(10);
    Ok(Some(PlatformToken { value, renew_after: Millis::from_secs(seconds.into()), expiry: None }))
}

pub(super) fn method_url(platform: &Platform, method: &str) -> String {
    format!("{}/cgi-bin/{method}", platform.setting("api_url"))
}

pub(super) fn start_get(platform: &Platform, method: &str) -> PlatformRequest {
    PlatformRequest::get(method_url(platform, method)).query(&[("access_token", &platform.token)])
}

fn start_post(platform: &Platform, method: &str) -> PlatformRequest {
    PlatformRequest::post(method_url(platform, method)).query(&[("access_token", &platform.token)])
}

pub(super) async fn call_method(
    platform: &Platform,
    method: &str,
    body: &Value,
) -> PlatformResult<Value> {
    Ok(platform.call(start_post(platform, method).json(body)).await?.json)
}

/// Errors come with status 200. The same code may break one platform's channel, and concern only
/// one customer of the other.
pub(super) fn classify_errcode(
    answer: &PlatformAnswer,
    broken_codes: &[i64],
) -> PlatformResult<()> {
    let code = answer.json["errcode"].as_i64().unwrap_or_default();
    let words = format!("{} ({code})", json_text(&answer.json["errmsg"]));
    Err(match code {
        0 => return answer.classify_by_status(""),
        // Busy, or too many calls in a day, in a minute or at once.
        -1 | 45009 | 45011 | 45033 => PlatformError::Later(words, None),
        40001 | 40014 | 41001 | 42001 => PlatformError::RenewToken(words),
        45015 | 45047 | 95001 | 95002 => PlatformError::WindowClosed(words),
        _ if broken_codes.contains(&code) => PlatformError::Broken(words),
        _ => PlatformError::Never(words),
    })
}

pub(super) fn check_aes_key(platform: &Platform) -> PlatformResult<()> {
    let problem = "the EncodingAESKey must have 43 letters and digits";
    decode_aes_key(platform).map(|_| ()).ok_or_else(|| PlatformError::Broken(problem.into()))
}

/// Returns the content of a message with this file.
pub(super) async fn upload_media(
    platform: &Platform,
    kind: &str,
    file: &OutgoingFile,
) -> PlatformResult<Value> {
    let request = start_post(platform, "media/upload").query(&[("type", kind)]);
    let answer = platform.call(request.multipart(&[], "media", file)).await?;
    Ok(json!({"media_id": answer.json["media_id"]}))
}

pub(super) async fn download_media(
    platform: &Platform,
    file: &PlatformFile,
) -> PlatformResult<PlatformAnswer> {
    let request = start_get(platform, "media/get").query(&[("media_id", &file.reference)]);
    let answer = platform.download(request).await?;
    // A customer's file may look like an error.
    if !answer.header("content-disposition").is_empty() {
        return Ok(answer);
    }
    classify_errcode(&answer, &[])?;
    match answer.json["video_url"].as_str() {
        Some(url) => platform.download(PlatformRequest::get(url)).await,
        None => Ok(answer),
    }
}

pub(super) fn list_media(media_id: &str) -> Vec<PlatformFile> {
    let file = PlatformFile { reference: media_id.into(), ..PlatformFile::default() };
    Vec::from_iter((!media_id.is_empty()).then_some(file))
}

pub(super) fn parse_seconds(text: &str) -> Option<Timestamp> {
    text.parse::<u32>().ok().map(|seconds| Timestamp::from_millis(u64::from(seconds) * 1_000))
}

pub(super) fn join_lines(lines: &[impl AsRef<str>]) -> String {
    let lines = lines.iter().map(|line| line.as_ref().trim());
    Vec::from_iter(lines.filter(|line| !line.is_empty())).join("\n")
}
