import { expect, it } from "vitest";
import { customerCache, getCustomerName } from "../../store/chat/customer-name";
import { joinExportPages } from "./customer-actions";
import { formatAttribute, getAttributeKind, parseAttribute } from "./customer-attributes";

it("names each visitor of a record by that record, until it is erased", () => {
  const record = { customerId: "c", displayName: "ada@shop.example", visitorIds: ["v-8449", "w"] };
  customerCache.add(record, "merged");
  expect(getCustomerName({ id: "v-8449" })).toBe("ada@shop.example");
  customerCache.add({ ...record, displayName: "Ada" });
  for (const id of ["w", "merged"]) expect(getCustomerName({ id, name: "typed" })).toBe("Ada");
  customerCache.remove(record);
  expect(getCustomerName({ id: "v-8449" })).toBe("Visitor 8449");
});

it.each([{ text: "7" }, { number: 0 }, { flag: false }, { time: "2026-07-01T22:30:00.000Z" }, {}])(
  "keeps the type of the attribute %j in its field",
  (attribute) => {
    expect(parseAttribute(getAttributeKind(attribute), formatAttribute(attribute))).toEqual(
      attribute,
    );
  },
);

it("joins the pieces of an exported file", () => {
  const { conversations } = joinExportPages([
    { conversation: { conversationId: "1" } },
    { attachment: { id: "a" }, attachmentContent: btoa("a") },
    { attachmentContent: btoa("\xffc") },
    { conversation: { conversationId: "2" } },
  ]);
  expect(conversations.map(({ files }) => files)).toEqual([
    [{ id: "a", content: btoa("a\xffc") }],
    [],
  ]);
});
