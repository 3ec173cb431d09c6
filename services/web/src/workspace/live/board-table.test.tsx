import { render } from "preact";
import { expect, it } from "vitest";
import { FakeElement } from "../../fuzz/fake-dom";
import { BoardTable } from "./board-table";

it("draws 50 of 500 rows, and offers the others", () => {
  const rows = Array.from({ length: 500 }, (_, id) => id).map((id) => <tr key={id} />);
  const container = new FakeElement("main");
  const table = <BoardTable name="chats" title="Chats" columns={[]} emptyText="" rows={rows} />;
  render(table, container as unknown as Element);
  const body = [...container.selfAndDescendants()].find(({ localName }) => localName === "tbody");
  expect(body?.childNodes).toHaveLength(50);
  expect(container.textContent).toContain("Show more (450)");
});
