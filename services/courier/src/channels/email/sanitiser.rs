//! The HTML that may remain of a customer's email, in the workspace and in a forward.

use ammonia::{Builder, UrlRelative};
use frontdesk_desk_core::shared::html::text_elements;

pub(super) const ATTRIBUTES: &str = "align alt bgcolor border cellpadding cellspacing color colspan dir face \
    height lang reversed rowspan size start style title type valign value width";
const STYLE_PROPERTIES: &str = "background background-color border border-bottom border-collapse \
    border-color border-left border-radius border-right border-spacing border-style border-top \
    border-width clear color direction display float font font-family font-size font-style \
    font-weight height letter-spacing line-height list-style-type margin margin-bottom margin-left \
    margin-right margin-top max-height max-width min-width overflow padding padding-bottom \
    padding-left padding-right padding-top text-align text-decoration text-decoration-line \
    text-transform vertical-align white-space width";

pub(super) fn build_sanitiser() -> Builder<'static> {
    let mut sanitiser = Builder::default();
    sanitiser
        .tags(text_elements().collect())
        .generic_attributes(ATTRIBUTES.split(' ').collect())
        .filter_style_properties(STYLE_PROPERTIES.split(' ').collect())
        .url_schemes(["http", "https", "mailto", "tel", "cid"].into())
        .url_relative(UrlRelative::Deny)
        .set_tag_attribute_value("a", "target", "_blank");
    sanitiser
}
