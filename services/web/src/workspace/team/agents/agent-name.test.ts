import { expect, it } from "vitest";
import { agentName } from "./agent-name";

it("marks bots, and only bots", () => {
  expect(agentName({ kind: "PARTICIPANT_KIND_BOT", name: "Pia" })).toBe("Pia (Bot)");
  expect(agentName({ kind: "PARTICIPANT_KIND_AGENT", name: "Alex" })).toBe("Alex");
  expect(agentName(undefined)).toBe("Agent");
});
