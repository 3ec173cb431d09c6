// A chat as an agent, a supervisor or a bot sees it.

import type { Delivery, Message } from "./chat-types.js";
import { Conversation } from "./conversation.js";
import { createRandomId } from "./ids.js";
import { isVisitor } from "./messages.js";
import type { TransferTarget } from "./wire/client-requests.js";

/** A chat of the staff. `Agent.chats`, `Agent.accept` and `Agent.watch` return one. */
export class AgentChat extends Conversation {
  /**
   * Yields each message of the visitor that the staff has not answered, and then the new ones. It
   * ends when the chat is closed or no longer belongs to this agent.
   */
  async *questions(): AsyncGenerator<Message, void> {
    let seq: number | undefined;
    for (;;) {
      const { phase, loaded, agent } = this.state;
      if (phase === "gone" || (loaded && (phase !== "assigned" || agent?.id !== this.host.me.id)))
        return;
      const stored = loaded ? this.messages.filter((one) => one.seq && one.kind === "message") : [];
      if (loaded) seq ??= lastAnsweredSeq(stored);
      const question = stored.find((one) => isVisitor(one.by) && (one.seq ?? 0) > (seq ?? 0));
      if (question) {
        seq = question.seq;
        yield question;
      } else await this.nextChange();
    }
  }

  /** Answers a message under the id `re-SEQ`. After a restart, the same answer is not stored twice. */
  reply(question: Message, text: string): Delivery {
    return this.send({ text, id: `re-${question.seq}` });
  }

  /** Adds a note that only the staff sees. Mentioned agents may read the chat from then on. */
  note(text: string, mentionAgentIds: string[] = []): Delivery {
    const clientMsgId = createRandomId();
    return this.deliver(
      { addNote: { conversationId: this.id, clientMsgId, text, mentionAgentIds } },
      clientMsgId,
    );
  }

  /** For supervisors: sends a message that only the staff of this chat sees. */
  whisper(text: string): Delivery {
    const clientMsgId = createRandomId();
    return this.deliver({ whisper: { conversationId: this.id, clientMsgId, text } }, clientMsgId);
  }

  /**
   * Hands the chat to a queue, an agent or any agent with certain skills, after all earlier messages
   * are stored. Rejects with `Refused`.
   */
  async transfer(target: TransferTarget, note = ""): Promise<void> {
    while (this.messages.some((message) => message.status === "sending")) await this.nextChange();
    await this.host.request({ transfer: { ...target, conversationId: this.id, note } });
  }

  /** Replaces all tags. Rejects with `Refused`. */
  async setTags(tags: string[]): Promise<void> {
    await this.host.request({ setTags: { conversationId: this.id, tags } });
  }
}

/** A reply names the message that it answers. Any other message of the staff answers all before it. */
function lastAnsweredSeq(messages: Message[]): number {
  const answer = messages.findLast(
    ({ by }) => !isVisitor(by) && by.kind !== "PARTICIPANT_KIND_SYSTEM",
  );
  return Number(/^re-(\d+)$/.exec(answer?.id ?? "")?.[1] ?? answer?.seq ?? 0);
}
