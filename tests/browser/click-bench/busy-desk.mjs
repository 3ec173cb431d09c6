// Fills a server with open chats. Every visitor and agent has its own WebSocket.

import { Agent, Frontdesk } from "@frontdesk/client/staff";
import { retryUntilPassing } from "../support/browser.mjs";

const QUEUES = ["general", "orders", "returns", "billing", "shipping", "sales", "tech", "vip"];
const TAGS = ["refund", "late parcel", "invoice", "voucher", "defect", "praise"];
const ASSIGNED_SHARE = 0.8;
const CHATS_PER_AGENT = 40;
const CANNED_REPLIES = 100;
const STARTS_AT_ONCE = 16;
const SETTLE_TIMEOUT_MS = 600_000;

/** The number of agents who have four fifths of the chats, besides the one in the console. */
export function countExtraAgents(chatCount) {
  return Math.max(1, Math.round((chatCount * ASSIGNED_SHARE) / CHATS_PER_AGENT) - 1);
}

function createDocument(frontdesk) {
  const agents = frontdesk.agents.filter(({ role }) => role === "agent");
  return {
    queues: QUEUES.map((name) => ({ name, offer_timeout: "2m" })),
    agents: agents.map(({ email }, index) => ({
      email,
      name: `Agent ${index + 1}`,
      capacity: CHATS_PER_AGENT,
    })),
    rules: Array.from({ length: CANNED_REPLIES }, (_, index) => ({
      name: `reply ${index + 1}`,
      on: "hand",
      do: [{ message: { en: `Hello {name}, this is answer ${index + 1}.` } }],
    })),
  };
}

export class BusyDesk {
  #frontdesk;
  #agents = [];
  #visitors = [];
  #trafficTimer;

  constructor(frontdesk) {
    this.#frontdesk = frontdesk;
  }

  /** Resolves when all chats are open and all agents are full. The other visitors wait. */
  async fill(chatCount) {
    await this.#frontdesk.apply(JSON.stringify(createDocument(this.#frontdesk)));
    for (const account of this.#frontdesk.agents)
      if (account.role === "agent") await this.#startAgent(account);
    let started = 0;
    const startChats = async () => {
      while (started < chatCount) await this.#startChat(started++);
    };
    await Promise.all(Array.from({ length: STARTS_AT_ONCE }, startChats));
    const wanted = Math.min(chatCount, this.#agents.length * CHATS_PER_AGENT);
    await retryUntilPassing(() => {
      const { assigned } = this.countChats();
      if (assigned < wanted) throw new Error(`the agents have ${assigned} of ${wanted} chats`);
    }, SETTLE_TIMEOUT_MS);
  }

  /** Lets the visitors write in turn, each once in this time. */
  startTraffic(roundMs) {
    const startedAt = Date.now();
    let sent = 0;
    this.#trafficTimer = setInterval(() => {
      const due = ((Date.now() - startedAt) / roundMs) * this.#visitors.length;
      for (; sent < due; sent += 1)
        this.#visitors[sent % this.#visitors.length].state.chat?.send("Is there any news?");
    }, 50);
  }

  /** As the connected visitors see them. */
  countChats() {
    const count = (phase) =>
      this.#visitors.filter(
        ({ state }) => state.connection === "online" && state.chat?.state.phase === phase,
      ).length;
    return { assigned: count("assigned"), waiting: count("waiting"), agents: this.#agents.length };
  }

  close() {
    clearInterval(this.#trafficTimer);
    for (const client of [...this.#visitors, ...this.#agents]) client.close();
  }

  async #startAgent({ email, password }) {
    const { listen, site } = this.#frontdesk;
    const agent = new Agent(listen, { site, email, password, transport: "websocket" });
    this.#agents.push(agent);
    await agent.setStatus("AGENT_STATUS_ONLINE");
    greetEachChat(agent).catch((error) => console.error(`${email} has stopped: ${error}`));
  }

  async #startChat(number) {
    const { listen, siteKey } = this.#frontdesk;
    const visitor = new Frontdesk(listen, { siteKey, storage: "none", transport: "websocket" });
    this.#visitors.push(visitor);
    await visitor.start({
      name: `Visitor ${number + 1}`,
      text: `Where is my order ${number + 1}?`,
      queue: QUEUES[number % QUEUES.length],
    });
    if ((number + 1) % 1_000 === 0) console.error(`${number + 1} chats are open`);
  }
}

async function greetEachChat(agent) {
  let count = 0;
  for await (const chat of agent.chats()) {
    chat.send("Hello, I am looking into it.");
    await chat.setTags([TAGS[count++ % TAGS.length]]);
  }
}
