// Shows one step of the assistant to the staff. Its arguments and its result are untrusted text.

import "./assistant.css";
import { describeAction } from "./action-sentence";
import { type ShownStep, toReadableLines } from "./shown-step";
import { t } from "./texts";

type Detail = "arguments" | "result" | "error";

const SHOWN_LENGTH = 240;
/** The message beside such a step already shows its arguments. */
const BRIEF_STATES = ["asking", "proposed", "confirmed"];

interface StepProps {
  data?: ShownStep;
  /** The agent who has approved or denied an action. */
  author?: string;
  isFolded?: boolean;
}

export default function StepDetails({ data = {}, author, isFolded }: StepProps) {
  const parts = data.state
    ? [describeAction(data)]
    : [t.optional(`step.${data.step}`), data.action];
  const title = [...parts, author].filter(Boolean).join(" · ");
  if (isFolded) return <span>{title}</span>;

  const find = (names: Detail[]) => names.filter((name) => data[name] && data[name] !== "{}");
  const folded = BRIEF_STATES.includes(data.state ?? "") ? [] : find(["arguments", "result"]);
  return (
    <div class="assistant-step">
      {folded.length > 0 ? (
        <details>
          <summary dir="auto">{title}</summary>
          <DetailList data={data} names={folded} />
        </details>
      ) : (
        <span dir="auto">{title}</span>
      )}
      <DetailList data={data} names={find(["error"])} />
    </div>
  );
}

function DetailList({ data, names }: { data: ShownStep; names: Detail[] }) {
  if (names.length === 0) return null;
  return (
    <dl>
      {names.map((name) => (
        <div key={name} data-detail={name}>
          <dt>{t(`detail.${name}`)}</dt>
          <dd dir="auto">
            <Shortened text={toReadableLines(data[name])} />
          </dd>
        </div>
      ))}
    </dl>
  );
}

function Shortened({ text }: { text: string }) {
  if (text.length <= SHOWN_LENGTH) return <span>{text}</span>;
  return (
    <details>
      <summary>{text.slice(0, SHOWN_LENGTH / 4)}…</summary>
      {text}
    </details>
  );
}
