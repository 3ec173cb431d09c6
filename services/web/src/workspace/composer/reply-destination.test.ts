import { expect, it } from "vitest";
import { ada, alex } from "../store/fake-browser";
import { applyChange, applyEvents, createChat } from "../store/fake-chat";
import type { StaffChat } from "../store/staff-chat";
import { ContactLink, findDestination } from "./reply-destination";

const linkOf = (details: Partial<StaffChat>) =>
  ContactLink({ chat: Object.assign(createChat(alex), details) })?.props.href;

it("says where a reply goes, on a site with email and on one without", () => {
  const chat = createChat(alex);
  const find = () => [true, false].map((sendsEmail) => findDestination(chat, sendsEmail, 0));
  const emailAddress = "a@b.example";
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_ASSIGNED", agent: alex, emailAddress },
    { contactProvided: { email: emailAddress } },
  );
  expect(find()).toEqual(["chat", "chat"]);
  applyChange(
    chat,
    { phase: "CONVERSATION_PHASE_SNOOZED", snoozed: {}, emailAddress },
    { snoozed: {} },
  );
  expect(find()).toEqual(["chatOrEmail", "absent"]);
  applyEvents(chat, { by: ada, message: { origin: { channel: "email" } } });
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

it("offers the verified address before the one that the visitor typed", () => {
  const contactDetails = { email: "typed@example.com" };
  expect(linkOf({ contactDetails })).toBe("mailto:typed@example.com");
  expect(linkOf({ contactDetails, customer: { email: "ada@example.com" } })).toBe(
    "mailto:ada@example.com",
  );
  expect(linkOf({ contactDetails: { phone: "+49 (30) 12" } })).toBe("tel:+493012");
});

it("keeps an address from adding recipients", () => {
  expect(linkOf({ contactDetails: { email: "a@b.example?bcc=c@d.example" } })).toBe(
    "mailto:a@b.example%3Fbcc%3Dc@d.example",
  );
});
