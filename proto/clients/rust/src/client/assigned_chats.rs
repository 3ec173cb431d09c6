//! Keeps a bot or an agent online, accepts its offers, and hands out its chats.

use super::{Chat, Client, ClientError, ClientNotice, ClientNotices};
use crate::v1::server_frame::Frame;
use crate::v1::{AcceptOffer, ErrorCode, OfferPush};
use std::collections::{HashMap, VecDeque};
use std::sync::Weak;

/// The chats of a bot or an agent, from [`Client::assigned_chats`].
#[derive(Debug)]
pub struct AssignedChats {
    client: Client,
    notices: ClientNotices,
    /// The first step is removed only when it is done, so that a cancelled call loses nothing.
    steps: VecDeque<AssignmentStep>,
    /// The chats that were handed out and may still be in use.
    served: HashMap<String, Weak<()>>,
}

#[derive(Debug, Clone)]
enum AssignmentStep {
    SetChosenStatus,
    ListChats,
    Accept(AcceptOffer),
    Follow(String),
}

impl AssignmentStep {
    fn accept(offer: OfferPush) -> Self {
        let OfferPush { conversation_id, offer_id, .. } = offer;
        Self::Accept(AcceptOffer { conversation_id, offer_id })
    }
}

impl AssignedChats {
    fn new(client: Client) -> Self {
        let steps = [AssignmentStep::SetChosenStatus, AssignmentStep::ListChats].into();
        let notices = ClientNotices::new(client.clone(), client.0.notices.resubscribe());
        Self { notices, client, steps, served: HashMap::new() }
    }

    /// Waits for the next chat, which begins with its first event. Safe to cancel.
    ///
    /// Chats from before a restart come first. Offers are accepted only while this call waits. A
    /// chat that is dropped before its end comes again after the next reconnect.
    ///
    /// # Errors
    ///
    /// Rejected with `PermissionDenied` for visitors, and for keys without the scope `send`.
    pub async fn next(&mut self) -> Result<Chat, ClientError> {
        loop {
            let Some(step) = self.steps.front().cloned() else {
                let notice = self.notices.next().await?;
                self.plan_steps(notice);
                continue;
            };
            let result = self.run_step(step).await;
            self.steps.pop_front();
            match result {
                Ok(Some(chat)) => return Ok(chat),
                Err(error) if !is_gone(&error) => return Err(error),
                _ => {}
            }
        }
    }

    fn plan_steps(&mut self, notice: ClientNotice) {
        match notice {
            ClientNotice::Connected(_) | ClientNotice::Missed(_) => {
                self.steps.extend([AssignmentStep::SetChosenStatus, AssignmentStep::ListChats]);
            }
            ClientNotice::Push(frame) => match *frame {
                Frame::Offer(offer) => self.steps.push_back(AssignmentStep::accept(offer)),
                // The push may be outdated, so the list decides.
                Frame::Assignment(push)
                    if self
                        .served
                        .get(&push.conversation_id)
                        .is_none_or(|c| c.strong_count() == 0) =>
                {
                    self.steps.push_back(AssignmentStep::ListChats);
                }
                _ => {}
            },
            _ => {}
        }
    }

    async fn run_step(&mut self, step: AssignmentStep) -> Result<Option<Chat>, ClientError> {
        match step {
            AssignmentStep::SetChosenStatus => {
                let status = self.client.lock_chosen_status().clone();
                self.client.request(status).await?;
            }
            AssignmentStep::ListChats => self.plan_listed_chats().await?,
            AssignmentStep::Accept(accept) => {
                let state = self.client.request(accept).await?;
                self.steps.push_back(AssignmentStep::Follow(state.conversation_id));
            }
            AssignmentStep::Follow(id) => {
                self.served.retain(|_, chat| chat.strong_count() > 0);
                if !self.served.contains_key(&id) {
                    let chat = self.client.chat(&id).await?;
                    self.served.insert(id, chat.usage_marker());
                    return Ok(Some(chat));
                }
            }
        }
        Ok(None)
    }

    async fn plan_listed_chats(&mut self) -> Result<(), ClientError> {
        for state in self.client.list_chats().await?.into_iter().rev() {
            if self.client.works_on(&state) {
                self.steps.push_back(AssignmentStep::Follow(state.conversation_id));
            } else if let Some(offer) = state.offer {
                self.steps.push_back(AssignmentStep::accept(offer));
            }
        }
        Ok(())
    }
}

/// An offer may expire, and a chat may go to somebody else, before the client gets to it.
fn is_gone(error: &ClientError) -> bool {
    let code = error.rejection().map(|rejection| rejection.code());
    matches!(code, Some(ErrorCode::FailedPrecondition | ErrorCode::NotFound))
}

impl Client {
    /// For bots and agents: goes online, accepts every offer, and hands out the chats. If the
    /// program has chosen another status with [`SetStatus`](crate::v1::SetStatus), the client keeps
    /// that one.
    pub fn assigned_chats(&self) -> AssignedChats {
        AssignedChats::new(self.clone())
    }
}
