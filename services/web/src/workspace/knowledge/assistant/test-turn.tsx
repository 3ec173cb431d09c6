// One message of a test, with the assistant's reply and the team's expectation.

import type { AssistantTestTurn, ExpectedReply, TriedReply } from "@frontdesk/client/api";
import { Trash2Icon } from "lucide-preact";
import { MessageText } from "../../../ui/text/markdown-text";
import {
  Badge,
  Button,
  bindText,
  FieldRow,
  IconButton,
  Labeled,
  Notice,
  renderOptions,
} from "../../kit";
import StepDetails from "./step-details";
import { expectationOf } from "./test-edits";
import { t } from "./texts";

const OUTCOMES = ["answer", "offer", "ask", "confirm", "resolve", "hand_over"] as const;
const LISTS = ["articles", "passages", "contains", "excludes"] as const;

interface TestTurnProps {
  turn: AssistantTestTurn;
  reply: TriedReply | undefined;
  change(turn: AssistantTestTurn): void;
  remove(): void;
  /** Only the last reply has working buttons. */
  press?(label: string): void;
}

function describeCondition(name: string, expected: ExpectedReply = {}): string {
  const value = expected[name as keyof ExpectedReply];
  const text = name === "outcome" ? t.optional(`outcome.${value}`) : [value].flat().join(", ");
  return `${t.optional(`expect.${name}`)}: ${text}`;
}

export function TestTurn({ turn, reply, change, remove, press }: TestTurnProps) {
  const fields = reply?.unmet?.map((name) => describeCondition(name, turn.expect)).join("; ");
  const accept = reply && (
    <Button
      class="secondary small"
      onClick={() => change({ ...turn, expect: expectationOf(reply) })}
    >
      {t("acceptReply")}
    </Button>
  );
  return (
    <li class="stack">
      <div class="test-message">
        <textarea
          rows={1}
          dir="auto"
          aria-label={t("customerMessage")}
          {...bindText(turn.customer, (customer) => change({ ...turn, customer }))}
        />
        <IconButton label={t("removeMessage")} Icon={Trash2Icon} onClick={remove} />
      </div>
      {reply && <Reply reply={reply} press={press} />}
      {fields && (
        <Notice tone="bad" action={accept}>
          {t("unmet", { fields })}
        </Notice>
      )}
      <details>
        <summary>{t("expected")}</summary>
        <ExpectationFields
          expected={turn.expect ?? expectationOf(reply ?? {})}
          change={(expect) => change({ ...turn, expect })}
        />
      </details>
    </li>
  );
}

function Reply({ reply, press }: { reply: TriedReply; press: TestTurnProps["press"] }) {
  return (
    <div class="stack test-reply">
      <div class="cluster">
        <Badge tone="info">{t.optional(`outcome.${reply.outcome}`)}</Badge>
        <span class="caption">{reply.articles?.join(", ")}</span>
      </div>
      {reply.steps?.map(({ data }, index) => (
        <StepDetails key={index} data={data} />
      ))}
      {reply.messages?.map((text, index) => (
        <div key={index}>
          <MessageText text={text} by={{ id: "", kind: "PARTICIPANT_KIND_BOT" }} />
        </div>
      ))}
      {reply.buttons && (
        <div class="cluster">
          {reply.buttons.map((label) => (
            <Button key={label} disabled={!press} onClick={() => press?.(label)}>
              {label}
            </Button>
          ))}
        </div>
      )}
    </div>
  );
}

function ExpectationFields(props: { expected: ExpectedReply; change(next: ExpectedReply): void }) {
  const { expected, change } = props;
  const bind = (name: "outcome" | "action") =>
    bindText(expected[name] ?? "", (text) => change({ ...expected, [name]: text }));
  const bindLines = (name: (typeof LISTS)[number]) =>
    bindText(expected[name]?.join("\n") ?? "", (text) =>
      change({ ...expected, [name]: text ? text.split("\n") : undefined }),
    );
  return (
    <div class="stack">
      <FieldRow>
        <Labeled label={t("expect.outcome")}>
          <select {...bind("outcome")}>
            <option value="">{t("anything")}</option>
            {renderOptions(OUTCOMES.map((name) => [name, t(`outcome.${name}`)] as const))}
          </select>
        </Labeled>
        <Labeled label={t("expect.action")}>
          <input type="text" placeholder={t("anything")} {...bind("action")} />
        </Labeled>
      </FieldRow>
      <FieldRow>
        {LISTS.map((name) => (
          <Labeled key={name} label={t(`expect.${name}`)}>
            <textarea rows={2} placeholder={t("onePerLine")} {...bindLines(name)} />
          </Labeled>
        ))}
      </FieldRow>
    </div>
  );
}
