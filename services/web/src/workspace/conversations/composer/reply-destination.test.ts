import { expect, it } from "vitest";
import { applyChange, applyEvents, createChat } from "../../store/chat/fake-chat";
import { ada, alex } from "../../store/fake-browser";
import { findDestination } from "./reply-destination";

it("says where a reply goes, on a site with email and on one without", () => {
  const chat = createChat(alex);
  const find = () => [true, false].map((sendsEmail) => findDestination(chat, sendsEmail, 0));
  const emailAddress = "a@b.example";
  const replyRoute = "REPLY_ROUTE_CHAT_THEN_EMAIL";
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_ASSIGNED", agent: alex, emailAddress, replyRoute },
    { contactProvided: { email: emailAddress } },
  );
  expect(find()).toEqual(["chat", "chat"]);
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_SNOOZED", snoozed: {}, emailAddress, replyRoute },
    { snoozed: {} },
  );
  expect(find()).toEqual(["chatOrEmail", "absent"]);
  applyChange(chat, { phase: "CONVERSATION_PHASE_INBOX", replyRoute: "REPLY_ROUTE_CHAT" });
  expect(find()).toEqual(["absent", "absent"]);
  applyChange(chat, { phase: "CONVERSATION_PHASE_INBOX", replyRoute: "REPLY_ROUTE_NOWHERE" });
  expect(find()).toEqual(["noWay", "noWay"]);
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_INBOX", emailAddress, replyRoute: "REPLY_ROUTE_EMAIL" },
    { by: ada, message: { origin: { channel: "email" } } },
  );
  expect(find()).toEqual(["email", "noEmail"]);
  applyEvents(chat, {
    deliveryAttempted: {
      channel: "email",
      content: "DELIVERY_CONTENT_ANSWERS",
      state: "DELIVERY_STATE_BOUNCED",
    },
  });
  expect(find()).toEqual(["failingEmail", "noEmail"]);
});
