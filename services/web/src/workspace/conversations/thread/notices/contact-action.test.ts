import { expect, it } from "vitest";
import { createChat } from "../../../store/chat/fake-chat";
import type { StaffChat } from "../../../store/chat/staff-chat";
import { alex } from "../../../store/fake-browser";
import { findContactAction } from "./contact-action";

const linkOf = (details: Partial<StaffChat>) =>
  findContactAction(Object.assign(createChat(alex), details))?.href;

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
