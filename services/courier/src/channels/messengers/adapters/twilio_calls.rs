//! Answers a phone call: forwards it in opening hours, and otherwise takes a voice message.
//! The call's state travels in the query of its callbacks, which Twilio signs.

use super::twilio_webhooks::{callback_url, form_value};
use crate::channels::messengers::{
    ChannelItem, ChannelSetup, Hook, HookRequest, IncomingMessage, PlatformFile,
};
use maud::{Html, html};

/// The start of the sender for a caller without a number. Each such call is a new customer.
pub(super) const HIDDEN_CALLER: &str = "hidden:";
/// ANONYMOUS, BLOCKED, RESTRICTED, UNAVAILABLE and UNKNOWN, spelt on a keypad.
const PLACEHOLDER_NUMBERS: [&str; 5] =
    ["+266696687", "+2562533", "+7378742833", "+86282452253", "+8656696"];
const RING_SECONDS: u32 = 20;
const MAX_RECORDING_SECONDS: u32 = 180;

pub(super) fn answer_call(channel: &ChannelSetup, request: &HookRequest) -> Hook {
    let field = |name: &str| form_value(request, name);
    let step = request.query_value("step");
    // The notice of a recording does not name the caller.
    let number = if step == "recorded" { request.query_value("caller") } else { field("From") };
    let mut message = build_missed_call(&number, field("CallSid"));
    let (message, verbs) = match step.as_str() {
        "" if channel.is_open && !channel.setting("forward_to").is_empty() => {
            (None, forward_call(channel, message.phone.is_empty()))
        }
        "" | "dialled" if field("DialCallStatus") != "completed" => {
            (Some(message), record_message(channel, &number))
        }
        "recorded" if field("RecordingStatus") == "completed" => {
            let reference = field("RecordingUrl") + ".mp3";
            let name = "voice-message.mp3".into();
            message.files.push(PlatformFile { reference, name, size: 0 });
            message.id = field("RecordingSid");
            message.text.clear();
            (Some(message), Html::default())
        }
        _ => (None, html! { Hangup {} }),
    };
    Hook::of_items(Vec::from_iter(message.map(ChannelItem::Message)))
        .with_answer("text/xml; charset=utf-8", html! { Response { (verbs) } }.into_string())
}

/// It is stored at once, because many callers hang up before the tone.
fn build_missed_call(number: &str, id: String) -> IncomingMessage {
    let (sender, phone) = match number.starts_with('+') && !PLACEHOLDER_NUMBERS.contains(&number) {
        true => (number.to_owned(), number.to_owned()),
        false => (format!("{HIDDEN_CALLER}{id}"), String::new()),
    };
    IncomingMessage { sender, phone, id, text: "[Missed call]".into(), ..Default::default() }
}

fn forward_call(channel: &ChannelSetup, is_hidden: bool) -> Html {
    let action = callback_url(channel, &[("step", "dialled")]);
    // Carriers may reject a call that has no valid number.
    let caller_id = is_hidden.then(|| channel.setting("phone_number"));
    html! {
        Dial action=(action) timeout=(RING_SECONDS) callerId=[caller_id] {
            (channel.setting("forward_to"))
        }
    }
}

fn record_message(channel: &ChannelSetup, caller: &str) -> Html {
    let (language, greeting) = choose_greeting(channel);
    let recorded = callback_url(channel, &[("step", "recorded"), ("caller", caller)]);
    // Without an action, Twilio would start again after the recording.
    let ended = callback_url(channel, &[("step", "ended")]);
    html! {
        Say language=(language) { (greeting) }
        Record action=(ended) maxLength=(MAX_RECORDING_SECONDS) recordingStatusCallback=(recorded) {}
    }
}

/// Returns Twilio's name of the language, and the text.
fn choose_greeting(channel: &ChannelSetup) -> (&str, &str) {
    let own = channel.setting("voice_greeting");
    let (language, usual) = match channel.language.split('-').next() {
        Some("de") => ("de-DE", "Bitte hinterlassen Sie nach dem Signalton eine Nachricht."),
        Some("es") => ("es-ES", "Por favor, deje su mensaje después de la señal."),
        Some("fr") => ("fr-FR", "Veuillez laisser un message après le signal sonore."),
        Some("zh") => ("cmn-CN", "请在提示音后留言。"),
        _ if channel.language.contains('-') && !own.is_empty() => (channel.language.as_str(), own),
        _ => ("en-US", "Please leave a message after the tone."),
    };
    (language, if own.is_empty() { usual } else { own })
}
