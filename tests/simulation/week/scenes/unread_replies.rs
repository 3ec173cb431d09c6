//! A customer chats in the shop's app. The shop must hear of the unread replies, and of no others.

use crate::week::api::{number_of, text_of};
use crate::week::calendar::MINUTE;
use crate::week::ledger::Channel;
use crate::week::staff::Screen;
use crate::week::week_run::Week;
use serde_json::json;

impl Week {
    pub(super) async fn leave_replies_unread(&mut self) -> Option<()> {
        let mut email = self.open_new_question(Channel::Email).await?;
        self.reply(&mut email).await.ok()?;
        let mut chat = self.open_new_question(Channel::SignedInWidget).await?;
        self.reply(&mut chat).await.ok()?;
        self.act_in_widget(chat.customer, "markRead", json!({ "seq": chat.seen_seq })).await?;

        self.wait(20).await;
        self.reply(&mut chat).await.ok()?;
        self.act(&chat, "/notes", json!({ "text": "The app is closed" })).await.ok()?;
        self.reply(&mut chat).await.ok()?;
        self.wait(20).await;
        self.expect_unread_counts(&chat, &[]);

        self.wait(15).await;
        self.expect_unread_counts(&chat, &[2]);

        self.reply(&mut chat).await.ok()?;
        self.skip(MINUTE).await;
        self.expect_unread_counts(&chat, &[2, 3]);
        self.expect_unread_counts(&email, &[]);
        Some(())
    }

    fn expect_unread_counts(&self, screen: &Screen, expected: &[u64]) {
        let outside = self.outside.lock();
        let notices = outside.unread_notices.iter();
        let own = notices.filter(|notice| text_of(&notice["conversationId"]) == screen.id);
        let counts = Vec::from_iter(own.map(|notice| number_of(&notice["unreadCount"])));

        if counts != expected {
            let failure = "P12: the shop has heard of too few or too many unread replies";
            let details = format!("{counts:?} instead of {expected:?}");
            self.ledger.fail_customer(screen.customer, failure, &details);
        }
    }
}
