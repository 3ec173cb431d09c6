import { expect, it } from "vitest";
import { findForwardedSender } from "./forwarded-sender";

it.each([
  ["Fwd: Lamp", "---------- Forwarded message ---------\nFrom: Mara Quill <Mara@home.example>"],
  ["FW: Lamp", "*From:* Mara Quill [mailto:mara@home.example]\nTo: ivo@shop.example"],
  ["WG: Lampe", '> Von: "Mara Quill" <mara@home.example>\n> Von: ivo@shop.example'],
  ["TR : Lampe", "De : Mara Quill <mara@home.example>"],
  ["转发：灯", "发件人：Mara Quill <mara@home.example>"],
])("finds the sender of %s", (subject, text) => {
  const sender = findForwardedSender(subject, `For you.\n\n${text}`);
  expect(sender).toEqual({ email: "mara@home.example", name: "Mara Quill" });
});

it("ignores the quoted header of a reply", () => {
  expect(findForwardedSender("Re: Fwd: Lamp", "From: support@shop.example")).toBeUndefined();
});
