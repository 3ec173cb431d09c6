//! Lists and sorts the customers' first questions. They come from the journal when somebody asks, so
//! a conversation costs nothing here. Only a sorted question is copied.

mod first_questions;
mod help_signals;
mod passages;
mod store;
mod trial;

pub(crate) use help_signals::HelpSignal;
pub(crate) use passages::list_test_questions;
#[cfg(test)]
pub(crate) use store::FirstQuestion;

use crate::knowledge::articles::ArticleCache;
use crate::shared::api::FeatureHandlers;
use crate::shared::feature::Feature;
use frontdesk_desk_store::desk::{CustomerExport, FeatureTables, PersonalData};
use frontdesk_desk_store::searched_texts;
use frontdesk_store::schema;
use store::erase_questions;

pub(crate) const FEATURE: Feature<ArticleCache> = Feature {
    tables: FeatureTables { schema: Some(schema!("questions")), personal_data: PERSONAL_DATA },
    handlers: &[add_handlers],
    jobs: &[],
};

const PERSONAL_DATA: &[PersonalData] = &[
    PersonalData::Erased {
        tables: &["sorted_questions", "help_signals"],
        export: CustomerExport::Omitted {
            reason: "questions repeat messages; signals name nobody",
        },
        erase: |database, erasure| Box::pin(erase_questions(database.into(), erasure)),
    },
    searched_texts!(
        "help_search",
        "SELECT subject, subject, NULL::uuid, '[]' FROM help_signals
        WHERE site = $1 AND kind = 'found_nothing'"
    ),
];

fn add_handlers(handlers: &mut FeatureHandlers<ArticleCache>) {
    handlers.add(first_questions::list_questions);
    handlers.add(first_questions::sort_question);
    handlers.add(passages::list_answer_passages);
    handlers.add(trial::get_assistant_accuracy);
    handlers.add(help_signals::get_help_signals);
}
