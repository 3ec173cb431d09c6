import { expect, it } from "vitest";
import type { StaffChat } from "../store/staff-chat";
import { ContactLink } from "./reply-destination";

const linkOf = (details: Partial<StaffChat>) =>
  ContactLink({ chat: details as StaffChat }).props.href;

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
