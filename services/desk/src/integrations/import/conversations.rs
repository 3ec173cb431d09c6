//! Stores conversations. Their ids follow from the site and the other system's id, so a later run
//! finds them. A rejected or erased conversation must never create a customer.

use super::derived_ids::{EXPORTED_ID_PREFIX, derive_uuid};
use super::importer::{Importer, import_result, reject_record};
use super::message_places::{TimeIds, name_messages};
use super::repair::repair_conversation;
use super::store::ImportedIds;
use crate::customers::records::{read_customer_reference, store_referenced_customer};
use crate::shared::error::DeskError;
use crate::shared::feature_deps::FeatureDeps;
use frontdesk_conversation::access::SystemRight;
use frontdesk_conversation::{
    Command, CommandEnvelope, ConversationHistory, ConversationSummary, EMAIL_ATTRIBUTE,
    HistoricMessage, MAX_IMPORTED_MESSAGES, MAX_NAME_CHARS,
};
use frontdesk_core::addresses::EMAIL_CHANNEL;
use frontdesk_core::ids::{ConversationId, Seq};
use frontdesk_core::principal::{Origin, Principal, ReadableQueues, UserRole};
use frontdesk_core::shortened::Shortened;
use frontdesk_desk_core::customers::records::CustomerFacts;
use frontdesk_proto::v1::{self, ImportOutcome};
use frontdesk_rpc::ApiError;
use futures::future::join_all;
use futures::{StreamExt as _, TryStreamExt as _};
use uuid::Uuid;

const MAX_EXTERNAL_ID_BYTES: usize = 255;
const CONVERSATIONS_PER_GROUP: usize = 50;
/// A live message waits for the journal's current commit, which must therefore stay small.
const CONCURRENT_APPENDS: usize = 4;
/// A longer conversation takes several commands.
const TEXT_BYTES_PER_COMMAND: usize = 1024 * 1024;

/// A conversation that is valid and not yet stored.
struct PlannedImport {
    ids: ImportedIds,
    visitor: Principal,
    customer: Option<CustomerFacts>,
    history: ConversationHistory,
    new_messages: Vec<v1::ImportedMessage>,
    time_ids: TimeIds,
    /// The stored public messages that the other system has made private since.
    now_private: Vec<Seq>,
    more_follows: bool,
    warnings: Vec<String>,
}

impl PlannedImport {
    /// An email belongs to its address.
    fn is_email(&self) -> bool {
        self.history.start.channel.as_deref() == Some(EMAIL_CHANNEL)
    }

    /// The customer must not learn of such a conversation.
    fn has_only_notes(&self) -> bool {
        self.new_messages.iter().all(|message| message.note)
    }
}

enum ImportPlan {
    Skip(v1::ImportResult),
    Start(Box<PlannedImport>),
    Append(Box<PlannedImport>),
}

pub(super) async fn find_summary(
    context: &FeatureDeps,
    id: ConversationId,
) -> Result<Option<ConversationSummary>, ApiError> {
    match context.sessions.read_conversation_summary(id, SystemRight::Creation.into()).await {
        Err(ApiError::NotFound(_)) => Ok(None),
        found => found.map(Some),
    }
}

/// For messages that more will follow.
fn without_ending(history: ConversationHistory) -> ConversationHistory {
    ConversationHistory { resolved_at: None, was_live: false, rating: None, ..history }
}

fn last_mark(summary: Option<ConversationSummary>) -> Seq {
    summary.and_then(|summary| summary.ticket.import).map_or(Seq::ZERO, |mark| mark.seq)
}

impl Importer<'_> {
    pub(super) async fn import_conversations(
        &self,
        conversations: Vec<v1::ImportedConversation>,
    ) -> Result<Vec<v1::ImportResult>, ApiError> {
        let mut results = Vec::new();
        let mut group: Vec<v1::ImportedConversation> = Vec::new();
        for given in conversations {
            let is_repeated = group.iter().any(|other| other.external_id == given.external_id);
            if is_repeated || group.len() == CONVERSATIONS_PER_GROUP {
                results.extend(self.import_group(std::mem::take(&mut group)).await?);
            }
            group.push(given);
        }
        results.extend(self.import_group(group).await?);
        Ok(results)
    }

    /// The conversations of a group share their commits in the desk's database.
    async fn import_group(
        &self,
        group: Vec<v1::ImportedConversation>,
    ) -> Result<Vec<v1::ImportResult>, DeskError> {
        let plans = Vec::from_iter(group.into_iter().map(|given| self.plan_import(given, vec![])));
        let plans = join_all(plans).await;

        let mut ids = Vec::new();
        let mut customers: Vec<&CustomerFacts> = Vec::new();
        for plan in &plans {
            if let Ok(ImportPlan::Start(new)) = plan {
                ids.push(new.ids);
                customers.extend(new.customer.as_ref());
            }
        }
        let store = &self.context.desk.store;
        store.put_imported_ids(&self.site.id, self.source, &ids).await?;
        store.add_unknown_customers(&self.site.id, &customers).await?;

        let imports = Vec::from_iter(plans.into_iter().map(|plan| self.carry_out_plan(plan)));
        Ok(futures::stream::iter(imports).buffered(CONCURRENT_APPENDS).try_collect().await?)
    }

    async fn plan_import(
        &self,
        mut given: v1::ImportedConversation,
        earlier_warnings: Vec<String>,
    ) -> Result<ImportPlan, DeskError> {
        // A site's own export must not double its conversations.
        if let Some(Ok(id)) = given.external_id.strip_prefix(EXPORTED_ID_PREFIX).map(str::parse)
            && find_summary(self.context, id).await?.is_some_and(|own| own.site == self.site.id)
        {
            return Ok(ImportPlan::Skip(import_result(ImportOutcome::Exists, id)));
        }

        let mut plan = self.read_conversation(&mut given, earlier_warnings).await?;
        let customer = given.customer.clone().unwrap_or_default();
        let (_, id) = plan.ids;
        let erased = ImportPlan::Skip(import_result(ImportOutcome::Erased, id));
        if self.is_customer_erased(&customer).await? {
            return Ok(erased);
        }

        match find_summary(self.context, id).await? {
            Some(existing) if existing.erased => return Ok(erased),
            Some(existing) => return Box::pin(self.plan_later_run(plan, given, existing)).await,
            None => {}
        }

        if self.is_expired(&plan)? || self.context.desk.store.is_conversation_deleted(id).await? {
            return Ok(erased);
        }
        plan.customer = self.read_requester(customer, &mut plan).await?;
        Ok(ImportPlan::Start(plan.into()))
    }

    /// A conversation has one customer. The messages of a later one go into a successor.
    async fn plan_later_run(
        &self,
        mut plan: PlannedImport,
        given: v1::ImportedConversation,
        existing: ConversationSummary,
    ) -> Result<ImportPlan, DeskError> {
        let (key, id) = plan.ids;
        plan.history.messages = self
            .drop_known_messages(id, &mut plan.new_messages, &plan.time_ids, &mut plan.now_private)
            .await?;

        let customer = given.customer.clone().unwrap_or_default();
        if !self.is_same_customer(&existing, &customer).await? {
            if !plan.has_only_notes() {
                plan.warnings.push("customer: has changed, and got a new conversation".into());
                if !plan.now_private.is_empty() {
                    plan.warnings.push("note: a message of the first conversation has become private; remove it by hand".into());
                }
                let external_id = format!("after {key}");
                let messages = plan.new_messages;
                let successor = v1::ImportedConversation { external_id, messages, ..given };
                return self.plan_import(successor, plan.warnings).await;
            }
            plan.warnings.push("customer: has changed; change it here by hand".into());
            plan.history.rating = None;
        }

        plan.visitor.id = existing.visitor.id;
        plan.history.previous_mark = last_mark(Some(existing));
        Ok(ImportPlan::Append(plan.into()))
    }

    /// Repairs `given`, and takes its messages.
    async fn read_conversation(
        &self,
        given: &mut v1::ImportedConversation,
        mut warnings: Vec<String>,
    ) -> Result<PlannedImport, DeskError> {
        if !(1..=MAX_EXTERNAL_ID_BYTES).contains(&given.external_id.len()) {
            return Err(ApiError::invalid_field("external_id", "must have 1 to 255 bytes").into());
        }
        let site = &self.site.id;
        let key = derive_uuid(site, "conversation", &given.external_id);
        let id = self.context.desk.store.find_imported_conversation(site, key).await?;
        let ids = (key, id.unwrap_or(ConversationId::from_uuid(key)));

        let time_ids = name_messages(&mut given.messages);
        warnings.extend(repair_conversation(given, &self.site, self.context.clock.now()));
        let history = self.read_history(given)?;
        let visitor = Principal {
            site: site.clone(),
            role: UserRole::Visitor,
            id: derive_uuid(site, "visitor", &given.external_id),
            name: given.customer.as_ref().map_or("", |customer| &customer.name).into(),
            is_bot: false,
            queues: ReadableQueues::All,
        };
        let new_messages = std::mem::take(&mut given.messages);
        Ok(PlannedImport {
            ids,
            visitor,
            customer: None,
            history,
            new_messages,
            time_ids,
            now_private: Vec::new(),
            more_follows: given.more_follows,
            warnings,
        })
    }

    /// Builds the conversation from its first and last message, and so also fails for an invalid one.
    fn is_expired(&self, plan: &PlannedImport) -> Result<bool, ApiError> {
        let mut outline = plan.history.clone();
        for given in plan.new_messages.first().into_iter().chain(plan.new_messages.last()) {
            outline
                .messages
                .push(HistoricMessage { text: "?".into(), ..self.read_message(given)? });
        }
        let now = self.context.clock.now();
        let origin = Origin::Client(plan.visitor.clone());
        let (trial, _) = outline.to_conversation(plan.ids.1, Default::default(), &origin, now)?;
        Ok(self.site.privacy.retention.requires_erasure(&trial.summary(), now))
    }

    /// An address that nobody vouches for must not join a shop's account with the address's owner.
    async fn read_requester(
        &self,
        mut customer: v1::CustomerReference,
        plan: &mut PlannedImport,
    ) -> Result<Option<CustomerFacts>, DeskError> {
        // Exactly this visitor: an anonymous chat must not pass to the account that it was merged with.
        let named_visitor = customer.customer_id.parse::<Uuid>().ok();
        let has_address = !customer.email.is_empty();
        if has_address && (customer.email_verified == Some(false) || named_visitor.is_some()) {
            let claim = std::mem::take(&mut customer.email);
            plan.history.start.attributes.insert(EMAIL_ATTRIBUTE.into(), claim.into());
        }
        if let Some(id) = named_visitor {
            plan.visitor.id = id;
            return Ok(None);
        }

        // The account's owner would otherwise read it in the widget.
        let may_vouch = has_address && customer.email_verified == Some(true);
        if !may_vouch && (plan.has_only_notes() || plan.is_email() && has_address) {
            customer.external_id.clear();
        }
        if [&*customer.customer_id, &*customer.external_id, &*customer.email] == ["", "", ""] {
            return Ok(None);
        }

        let store = &self.context.desk.store;
        let site = &self.site.id;
        let facts =
            read_customer_reference(store, site, self.context.clock.now(), &customer, may_vouch)
                .await?;
        if !customer.customer_id.is_empty() {
            store
                .find_customer(site, facts.visitor)
                .await?
                .ok_or(DeskError::NotFound("customer"))?;
        }
        Ok(Some(facts))
    }

    async fn carry_out_plan(
        &self,
        plan: Result<ImportPlan, DeskError>,
    ) -> Result<v1::ImportResult, ApiError> {
        let result = match plan {
            Ok(ImportPlan::Skip(result)) => Ok(result),
            Ok(ImportPlan::Start(plan)) => self.start_conversation(*plan).await,
            Ok(ImportPlan::Append(plan)) => self.append_to_conversation(*plan).await,
            Err(error) => Err(error.into()),
        };
        result.or_else(reject_record)
    }

    /// A customer who can sign in finds a chat in the widget. All others get new replies by email.
    async fn start_conversation(
        &self,
        mut plan: PlannedImport,
    ) -> Result<v1::ImportResult, ApiError> {
        let is_for_widget = !plan.is_email() && !plan.has_only_notes();
        if let PlannedImport { customer: Some(facts), visitor, history, .. } = &mut plan {
            let customer =
                store_referenced_customer(&self.context.desk.store, &self.site.id, facts).await?;
            visitor.id = customer.visitor.as_uuid();
            visitor.name =
                Shortened::to_chars(&customer.record.name, MAX_NAME_CHARS).preview().into();
            if let Some((id, signed)) = customer.signed_in.filter(|_| is_for_widget) {
                (visitor.id, history.start.customer) = (id.as_uuid(), Some(signed));
            } else if let Some(email) = customer.email {
                history.reply_channel = email.verified().map(|_| EMAIL_CHANNEL.into());
                history.start.attributes.insert(EMAIL_ATTRIBUTE.into(), email.as_str().into());
            }
        }
        self.store_history(plan, ImportOutcome::Imported).await
    }

    async fn append_to_conversation(
        &self,
        mut plan: PlannedImport,
    ) -> Result<v1::ImportResult, ApiError> {
        let (_, id) = plan.ids;
        let previous_mark = plan.history.previous_mark;
        let now_private = std::mem::take(&mut plan.now_private);
        let mut updated = self.store_history(plan, ImportOutcome::Updated).await?;
        // A removal touches the conversation, which then would not have followed this run's changes.
        for seq in now_private {
            self.remove_public_message(id, seq).await?;
            updated.warnings.push("note: a message has become private, and is now a note".into());
        }

        let is_unchanged = last_mark(find_summary(self.context, id).await?) == previous_mark;
        // The warnings come again, because a crash may have lost the first answer.
        Ok(match is_unchanged {
            true => v1::ImportResult {
                warnings: updated.warnings,
                ..import_result(ImportOutcome::Exists, id)
            },
            false => updated,
        })
    }

    async fn store_history(
        &self,
        plan: PlannedImport,
        outcome: ImportOutcome,
    ) -> Result<v1::ImportResult, ApiError> {
        let PlannedImport {
            ids: (_, id),
            visitor,
            mut history,
            new_messages,
            more_follows,
            warnings,
            ..
        } = plan;
        // So far, it has only notes about the messages of earlier runs.
        let files = history.messages.iter().map(|note| note.attachments.len() as u32).sum();
        let mut result = v1::ImportResult { warnings, files, ..import_result(outcome, id) };
        let submit = |history: ConversationHistory| {
            let origin = Origin::Client(visitor.clone());
            let command = Command::Import(history.into());
            self.context.sessions.submit_command(CommandEnvelope {
                conversation: id,
                origin,
                command,
            })
        };

        let mut text_bytes = 0;
        for given in new_messages {
            if text_bytes > TEXT_BYTES_PER_COMMAND
                || history.messages.len() >= MAX_IMPORTED_MESSAGES
            {
                let messages = std::mem::take(&mut history.messages);
                submit(without_ending(ConversationHistory { messages, ..history.clone() })).await?;
                history.previous_mark = last_mark(find_summary(self.context, id).await?);
                text_bytes = 0;
            }

            result.messages += 1;
            for message in self.read_message_with_files(id, &given, &mut result.warnings).await? {
                result.files += message.attachments.len() as u32;
                text_bytes += message.text.len();
                history.messages.push(message);
            }
        }
        if !more_follows {
            submit(history).await?;
        } else if !history.messages.is_empty() {
            // Without new messages, a second run would only reopen the conversation.
            submit(without_ending(history)).await?;
        }
        Ok(result)
    }
}
