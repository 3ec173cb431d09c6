//! Completes a document with the parts of the configuration in force that it leaves out. This is
//! why applying deletes nothing without `prune`.

use super::yaml_format::SiteConfigDocument;
use serde_saphyr::Spanned;

/// Returns the names of the parts that were added to `document`. Accounts need no merge, because
/// they always stay.
pub(super) fn keep_omitted_parts(
    document: &mut SiteConfigDocument,
    current: SiteConfigDocument,
) -> Vec<String> {
    // Without `..`, so that a new section cannot be forgotten.
    let SiteConfigDocument {
        title: _,
        origins,
        default_queue,
        widget,
        mail,
        calendars,
        routes,
        priorities,
        fields,
        rules,
        questions,
        webhooks,
        away_after_missed,
        proof_of_work_bits,
        retention,
        consent,
        page_parameters,
        file_extensions,
        identity,
        queues,
        agents: _,
    } = current;
    document.default_queue = document.default_queue.take().or(default_queue);
    let mut kept = KeptParts::default();
    kept.keep_items("queue", &mut document.queues.value, queues.value, |q| q.name.to_string());
    kept.keep_items("calendar", &mut document.calendars, calendars, |c| c.name.to_string());
    kept.keep_items("route", &mut document.routes, routes, |route| route.name.clone());
    kept.keep_items("priority", &mut document.priorities, priorities, |p| p.name.to_string());
    kept.keep_items("field", &mut document.fields, fields, |field| field.name.to_string());
    kept.keep_items("rule", &mut document.rules, rules, |rule| rule.name.clone());
    kept.keep_items("question", &mut document.questions, questions, |q| q.name.to_string());
    kept.keep_items("webhook", &mut document.webhooks, webhooks, |w| w.name.to_string());
    kept.keep_setting("origins", &mut document.origins, origins);
    kept.keep_setting("widget", &mut document.widget, widget);
    kept.keep_setting("mail", &mut document.mail, mail);
    kept.keep_setting("away_after_missed", &mut document.away_after_missed, away_after_missed);
    kept.keep_setting("proof_of_work_bits", &mut document.proof_of_work_bits, proof_of_work_bits);
    kept.keep_setting("retention", &mut document.retention, retention);
    kept.keep_setting("consent", &mut document.consent, consent);
    kept.keep_setting("page_parameters", &mut document.page_parameters, page_parameters);
    kept.keep_setting("file_extensions", &mut document.file_extensions, file_extensions);
    kept.keep_setting("identity", &mut document.identity, identity);
    kept.names
}

#[derive(Default)]
struct KeptParts {
    names: Vec<String>,
}

impl KeptParts {
    fn keep_setting<T>(&mut self, name: &str, given: &mut Option<T>, current: Option<T>) {
        if given.is_none() && current.is_some() {
            *given = current;
            self.names.push(name.to_owned());
        }
    }

    /// An omitted item stays behind the item that it follows now, because order can matter.
    fn keep_items<T>(
        &mut self,
        kind: &str,
        given: &mut Vec<Spanned<T>>,
        current: Vec<Spanned<T>>,
        name_of: impl Fn(&T) -> String,
    ) {
        let mut given_names: Vec<String> = given.iter().map(|item| name_of(&item.value)).collect();
        let mut next_index = 0;
        for item in current {
            let name = name_of(&item.value);
            if let Some(index) = given_names.iter().position(|given| *given == name) {
                next_index = index + 1;
                continue;
            }
            self.names.push(format!("{kind} {name}"));
            given_names.insert(next_index, name);
            given.insert(next_index, item);
            next_index += 1;
        }
    }
}
