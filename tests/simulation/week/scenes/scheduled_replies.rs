//! The scenes in which a reply waits for an Undo, or for a later time.

use crate::week::calendar::{MINUTE, Seconds};
use crate::week::ledger::{Channel, UNSENT_MARK};
use crate::week::staff::Screen;
use crate::week::week_run::Week;
use serde_json::{Value, json};

impl Week {
    /// Returns its `seq`.
    async fn schedule_wrong_reply(&mut self, screen: &Screen, delay: Seconds) -> Value {
        let request = json!({ "text": UNSENT_MARK, "delaySeconds": delay, "resolve": true });
        self.act(screen, ":scheduleReply", request).await.expect("cannot schedule")["seq"].clone()
    }

    pub(super) async fn undo_send(&mut self) -> Option<()> {
        let screen = self.open_new_question(Channel::Email).await?;
        let seq = self.schedule_wrong_reply(&screen, 10).await;
        self.wait(3).await;

        self.act(&screen, ":cancelScheduledReply", json!({ "seq": seq })).await.ok()?;
        self.schedule_reply(&screen, 10, Vec::new()).await;
        Some(())
    }

    pub(super) async fn overtake_reply(&mut self, channel: Channel) -> Option<()> {
        let mut screen = self.open_new_question(channel).await?;
        // Without an email to answer, the customer would start another conversation.
        self.reply(&mut screen).await.ok()?;
        self.wait(7).await;
        self.schedule_wrong_reply(&screen, 5 * MINUTE).await;

        self.ask(screen.customer, "Wait, I meant my other order", false).await;
        Some(())
    }

    pub(super) async fn send_later(&mut self) -> Option<()> {
        let screen = self.open_new_question(Channel::Email).await?;
        self.schedule_reply(&screen, 5 * MINUTE, vec!["archive@work.example".into()]).await;
        Some(())
    }
}
