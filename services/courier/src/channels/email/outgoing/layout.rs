//! Writes the content of an email as plain text and as HTML. The HTML loads nothing, and a
//! customer's text never becomes markup or a link, unless an agent forwards it.

use super::forwarded_html::{ForwardedHtml, forward_to_html};
use super::quotation::EmailQuotation;
use super::survey::SurveyScale;
use super::texts::EmailTexts;
use frontdesk_conversation::content::messages::{
    markdown_to_html, markdown_to_text, prefix_later_lines, to_one_line,
};
use frontdesk_desk_core::sites::configuration::SiteConfig;
use maud::{DOCTYPE, Html, html};

const DEFAULT_COLOR: &str = "#0b6b63";
// Many email clients ignore style sheets, so each element has its own style.
const BODY_STYLE: &str = "margin:0;padding:16px 12px 32px;background:#f4f5f7;color:#1c2024;\
    font:15px/1.55 -apple-system,'Segoe UI',Roboto,Helvetica,Arial,sans-serif";
const SMALL_STYLE: &str = "margin:6px 0;font-size:12px;color:#60646c";
/// It sets no colours, so that an email client shows it like any other email, also in the dark.
const LETTER_STYLE: &str = "font:14px/1.5 -apple-system,'Segoe UI',Roboto,Helvetica,Arial,\
    sans-serif;overflow-wrap:anywhere";
const QUOTE_TAG: &str =
    r#"<blockquote style="margin:6px 0;padding:0 12px;border-left:2px solid #cdced6">"#;
const PARAGRAPH_TAG: &str = r#"<p style="margin:6px 0">"#;
const BUBBLE_STYLE: &str = "margin:4px 0 0;padding:10px 14px;border-radius:10px;\
    overflow-wrap:anywhere;word-break:break-word";

pub(super) struct EmailContent {
    pub(super) texts: &'static EmailTexts,
    pub(super) heading: String,
    /// May be empty.
    pub(super) introduction: String,
    pub(super) messages: Vec<ShownMessage>,
    /// They follow `messages`: files that are too large to attach, or the confirmation of an action.
    pub(super) body_links: Vec<BodyLink>,
    pub(super) button: Option<EmailLink>,
    /// Its ratings lead to the page of `button`.
    pub(super) survey: Option<SurveyScale>,
    /// Markdown. In a letter that also has a reply, the survey stands below the signature.
    pub(super) survey_question: String,
    pub(super) reply_hint: String,
    pub(super) footer_lines: Vec<String>,
    /// Markdown. An email with a signature looks like a letter: it has no heading and no frame.
    pub(super) signature: Option<String>,
    /// Only a letter has one.
    pub(super) quotation: Option<EmailQuotation>,
    pub(super) forwarded: Vec<ForwardedHtml>,
}

pub(super) struct ShownMessage {
    pub(super) author: String,
    /// May be empty.
    pub(super) time: String,
    /// Markdown, unless the recipient has written it.
    pub(super) text: String,
    pub(super) file_names: Vec<String>,
    pub(super) is_by_recipient: bool,
}

pub(super) struct BodyLink {
    pub(super) name: String,
    pub(super) url: String,
}

pub(super) struct EmailLink {
    pub(super) label: &'static str,
    pub(super) url: String,
}

/// The parts of an email that depend on how it is sent.
pub(super) struct EmailLayout<'a> {
    pub(super) site: &'a SiteConfig,
    pub(super) content: &'a EmailContent,
    pub(super) can_be_answered: bool,
    pub(super) unsubscribe_url: Option<&'a str>,
}

impl EmailContent {
    pub(super) fn with_heading(texts: &'static EmailTexts, heading: String) -> Self {
        let introduction = String::new();
        let messages = Vec::new();
        let footer_lines = Vec::new();
        let button = None;
        let reply_hint = texts.reply_hint.into();
        let signature = None;
        Self {
            quotation: None,
            forwarded: Vec::new(),
            texts,
            heading,
            introduction,
            messages,
            body_links: Vec::new(),
            button,
            survey: None,
            survey_question: String::new(),
            reply_hint,
            footer_lines,
            signature,
        }
    }
}

impl EmailLayout<'_> {
    pub(super) fn to_plain_text(&self) -> String {
        let content = self.content;
        let texts = self.content.texts;
        let mut blocks = Vec::new();
        let is_framed = content.signature.is_none();
        blocks.extend(is_framed.then(|| to_one_line(&content.heading)));
        blocks.push(content.introduction.clone());

        for message in &content.messages {
            let time = Some(&message.time).filter(|time| !time.is_empty());
            let time = time.map(|time| format!(" ({time})")).unwrap_or_default();
            let heading = to_one_line(&format!("{}{time}:", message.author));
            let mut lines = Vec::from_iter(is_framed.then_some(heading));
            if !message.is_by_recipient {
                lines.extend(markdown_to_text(&message.text).lines().map(str::to_owned));
            } else if !message.text.is_empty() {
                // Without the mark, a customer could type the heading and the words of an agent.
                lines.push(format!("> {}", prefix_later_lines(&message.text, "> ")));
            }
            for name in &message.file_names {
                lines.push(format!("[{}: {}]", texts.file, to_one_line(name)));
            }
            blocks.push(lines.join("\n"));
        }

        blocks.extend(
            content
                .body_links
                .iter()
                .map(|link| format!("{}:\n{}", to_one_line(&link.name), link.url)),
        );
        blocks.extend(content.signature.as_deref().map(markdown_to_text));
        blocks.push(markdown_to_text(&content.survey_question));
        let has_hint = self.can_be_answered && (is_framed || content.survey.is_some());
        let link = content.button.iter().map(|link| format!("{}:\n{}", link.label, link.url));
        let mut footer = vec!["-- ".to_owned()];
        if is_framed {
            blocks.extend(link);
            footer.push(self.site.title.clone());
        } else {
            footer.extend(link);
        }
        blocks.extend(has_hint.then(|| content.reply_hint.clone()));

        footer.extend(content.footer_lines.iter().cloned());
        footer.extend(self.unsubscribe_url.map(|url| format!("{}: {url}", texts.unsubscribe)));
        blocks.push(footer.join("\n"));
        blocks.extend(content.quotation.as_ref().map(EmailQuotation::to_plain_text));
        blocks.retain(|block| !block.is_empty());
        blocks.join("\n\n") + "\n"
    }

    pub(super) fn to_html(&self) -> String {
        let content = self.content;
        let texts = self.content.texts;
        if let Some(signature) = &content.signature {
            return self.letter_to_html(signature).into_string();
        }

        let page = html! {
            (DOCTYPE)
            html lang=(texts.language) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width,initial-scale=1";
                    title { (content.heading) }
                }
                body style=(BODY_STYLE) {
                    div dir=(texts.direction()) style="max-width:560px;margin:0 auto" {
                        (self.card_to_html())
                        div style="padding:12px;text-align:center" {
                            @for line in &content.footer_lines { p style=(SMALL_STYLE) { (line) } }
                            @if let Some(url) = self.unsubscribe_url {
                                p style=(SMALL_STYLE) {
                                    a href=(url) target="_blank" style="color:#60646c" {
                                        (texts.unsubscribe)
                                    }
                                }
                            }
                        }
                        @if let Some(quotation) = &content.quotation { (quotation.to_html()) }
                    }
                }
            }
        };
        page.into_string()
    }

    fn letter_to_html(&self, signature: &str) -> Html {
        let content = self.content;
        let texts = self.content.texts;
        let has_reply_and_survey = !content.survey_question.is_empty();
        html! {
            (DOCTYPE)
            html lang=(texts.language) {
                head {
                    meta charset="utf-8";
                    meta name="viewport" content="width=device-width,initial-scale=1";
                    title { (content.heading) }
                }
                body dir=(texts.direction()) style=(LETTER_STYLE) {
                    @if !content.introduction.is_empty() {
                        p dir="auto" { (lines_to_html(&content.introduction)) }
                    }
                    @for message in &content.messages {
                        @let body = forward_to_html(&message.text, &content.forwarded);
                        div dir="auto" { (Html::from_already_escaped(style_quotes(&body))) }
                        @for name in &message.file_names { p { (texts.file) ": " b { (name) } } }
                    }
                    (self.body_links_to_html())
                    @if !has_reply_and_survey { (self.survey_to_html()) }
                    div dir="auto" { (Html::from_already_escaped(markdown_to_html(signature))) }
                    @if has_reply_and_survey {
                        div dir="auto" style="margin-top:24px" {
                            (Html::from_already_escaped(markdown_to_html(&content.survey_question)))
                            (self.survey_to_html())
                        }
                    }
                    (self.letter_footer_to_html())
                    @if let Some(quotation) = &content.quotation { (quotation.to_html()) }
                }
            }
        }
    }

    fn letter_footer_to_html(&self) -> Html {
        let content = self.content;
        let button = content.button.as_ref().map(|link| (link.label, link.url.as_str()));
        let unsubscribe = self.unsubscribe_url.map(|url| (content.texts.unsubscribe, url));
        html! {
            p style="margin:24px 0 0;font-size:12px;color:#70747c" {
                (content.footer_lines.join(" · "))
                @for (label, url) in button.into_iter().chain(unsubscribe) {
                    " · " a href=(url) target="_blank" style="color:#70747c" { (label) }
                }
            }
        }
    }

    fn body_links_to_html(&self) -> Html {
        html! {
            @for link in &self.content.body_links {
                p { a href=(link.url) target="_blank" { (link.name) } }
            }
        }
    }

    fn survey_to_html(&self) -> Html {
        let survey = self.content.survey.zip(self.content.button.as_ref());
        html! { @if let Some((scale, link)) = survey { (scale.links_to_html(&link.url)) } }
    }

    fn card_to_html(&self) -> Html {
        let content = self.content;
        let texts = self.content.texts;
        let color = self.site.widget.color.as_deref().unwrap_or(DEFAULT_COLOR);
        let card_style = format!(
            "padding:24px 28px 28px;background:#ffffff;border:1px solid #e0e1e6;\
             border-top:4px solid {color};border-radius:12px"
        );

        let button_style = format!(
            "display:inline-block;padding:11px 20px;border-radius:8px;background:{color};\
             color:{};font-weight:600;text-decoration:none",
            readable_color_on(color)
        );
        html! {
            div style=(card_style) {
                p style="margin:0;font-size:14px;font-weight:600;color:#60646c" { (self.site.title) }
                h1 style="margin:4px 0 16px;font-size:21px;line-height:1.3" { (content.heading) }
                @if !content.introduction.is_empty() {
                    p style="margin:0 0 16px" { (lines_to_html(&content.introduction)) }
                }
                @for message in &content.messages { (message_to_html(message, texts)) }
                (self.body_links_to_html())
                (self.survey_to_html())
                @if let Some(link) = &content.button {
                    p style="margin:24px 0 0" {
                        a href=(link.url) target="_blank" style=(button_style) { (link.label) }
                    }
                }
                @if self.can_be_answered {
                    p style="margin:14px 0 0;font-size:14px;color:#60646c" { (content.reply_hint) }
                }
            }
        }
    }
}

fn message_to_html(message: &ShownMessage, texts: &EmailTexts) -> Html {
    let fill =
        if message.is_by_recipient { "border:1px solid #e0e1e6" } else { "background:#f0f1f4" };
    html! {
        p style="margin:14px 0 0;font-size:13px;color:#60646c" {
            strong style="color:#1c2024" { (message.author) }
            @if !message.time.is_empty() { " · " (message.time) }
        }
        div dir="auto" style={ (BUBBLE_STYLE) ";" (fill) } {
            @if message.is_by_recipient {
                (lines_to_html(&message.text))
            } @else {
                (Html::from_already_escaped(style_quotes(&markdown_to_html(&message.text)).replace("<p>", PARAGRAPH_TAG)))
            }
            @for name in &message.file_names {
                div style="font-size:14px;color:#60646c" { (texts.file) ": " strong { (name) } }
            }
        }
    }
}

/// An email client only indents a quote, so its `>` would be lost without a bar.
fn style_quotes(html: &str) -> String {
    html.replace("<blockquote>", QUOTE_TAG)
}

fn lines_to_html(text: &str) -> Html {
    html! {
        @for (index, line) in text.lines().enumerate() {
            @if index > 0 { br; }
            (line)
        }
    }
}

/// `background` is `#rrggbb`.
fn readable_color_on(background: &str) -> &'static str {
    let rgb = u32::from_str_radix(background.trim_start_matches('#'), 16).unwrap_or_default();
    let [_, red, green, blue] = rgb.to_be_bytes().map(|part| (f64::from(part) / 255.0).powf(2.2));
    let luminance = 0.2126 * red + 0.7152 * green + 0.0722 * blue;
    if luminance > 0.18 { "#000000" } else { "#ffffff" }
}
