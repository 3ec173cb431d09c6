// The controls with which a visitor answers a question or a survey.

import type { Ask } from "@frontdesk/client";
import { StarIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { countExcessCharacters, MAX_TEXT_BYTES } from "../../ui/text-limit";
import { EMAIL_PATTERN, excessText, FieldError, FormField } from "../form-field";
import type { PanelStore } from "../panel-store";
import { choiceLabel, scoreText } from "./answer-texts";

interface QuestionFormProps {
  store: PanelStore;
  question: Ask;
  /** Otherwise the prompt stands in the message above. */
  showsPrompt?: boolean;
  /** An answer is on its way. The form is hidden, and keeps its content for a rejection. */
  isSending?: boolean;
  error?: string;
  onAnswer(value: string, comment?: string): void;
}

const MAX_ANSWER_BYTES = 2_000;
const STARS = [1, 2, 3, 4, 5];
const SCORES = [0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10];
const TEXT_FIELDS = {
  QUESTION_KIND_TEXT: { kind: "text", label: "yourAnswer" },
  QUESTION_KIND_EMAIL: { kind: "email", label: "yourEmail" },
  QUESTION_KIND_PHONE: { kind: "tel", label: "yourPhone" },
  QUESTION_KIND_CODE: { kind: "one-time-code", label: "yourCode" },
} as const;
type TextField = (typeof TEXT_FIELDS)[keyof typeof TEXT_FIELDS];

export function QuestionForm(props: QuestionFormProps) {
  const { kind, prompt, choices = [] } = props.question;
  const isChoice = kind === "QUESTION_KIND_CHOICE";
  const isScale = kind === "QUESTION_KIND_STARS" || kind === "QUESTION_KIND_SCORE";
  const field = (TEXT_FIELDS as Record<string, TextField>)[kind ?? ""];
  // The visitor can answer a question of a newer kind with a plain message.
  if (!isChoice && !isScale && !field) return null;
  return (
    <fieldset class="question" part="question" data-card={!isChoice} hidden={props.isSending}>
      <legend class={props.showsPrompt ? undefined : "visually-hidden"}>{prompt}</legend>
      {isScale && <ScaleForm {...props} />}
      {field && <TextAnswerForm {...props} field={field} />}
      {choices.length > 0 && <ChoiceButtons {...props} />}
      <FieldError text={props.error ?? ""} />
    </fieldset>
  );
}

function ChoiceButtons({ store, question, onAnswer }: QuestionFormProps) {
  return (
    <div class="choices">
      {question.choices?.map((choice) => (
        <button
          key={choice.value}
          type="button"
          part="choice"
          dir="auto"
          // The next question's buttons can appear under the second half of a double click.
          onClick={(event) => event.detail > 1 || onAnswer(choice.value ?? "")}
        >
          {choiceLabel(choice, store.texts)}
        </button>
      ))}
    </div>
  );
}

function TextAnswerForm({ store, field, onAnswer }: QuestionFormProps & { field: TextField }) {
  const { texts } = store;
  const [typed, setTyped] = useState("");
  const [wasSubmitted, setWasSubmitted] = useState(false);
  const value = field.kind === "one-time-code" ? typed.replace(/\s/g, "") : typed.trim();
  const isEmailWrong = field.kind === "email" && !EMAIL_PATTERN.test(value);
  const lengthError = excessText(store, countExcessCharacters(value, MAX_ANSWER_BYTES));
  const canSend = value !== "" && !lengthError;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setWasSubmitted(true);
    if (canSend && !isEmailWrong) onAnswer(value);
  };
  return (
    <form noValidate onSubmit={submit}>
      <FormField
        kind={field.kind}
        label={texts[field.label]}
        error={wasSubmitted && isEmailWrong ? texts.emailInvalid : lengthError}
        value={typed}
        onInput={setTyped}
      />
      <button type="submit" class="primary" part="button" disabled={!canSend}>
        {texts.sendAnswer}
      </button>
    </form>
  );
}

/** Stars from 1 to 5, or a score from 0 to 10. Both may have a comment. */
function ScaleForm({ store, question, onAnswer }: QuestionFormProps) {
  const { texts, language } = store;
  const { portal } = store.host;
  const hasStars = question.kind === "QUESTION_KIND_STARS";
  const scale = hasStars ? STARS : SCORES;
  const [score, setScore] = useState(scale.find((one) => `${one}` === portal?.clickedRating) ?? -1);
  const [comment, setComment] = useState("");
  const error = excessText(store, countExcessCharacters(comment, MAX_TEXT_BYTES.ratingComment));
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    if (portal) portal.clickedRating = null;
    if (score >= 0 && !error) onAnswer(`${score}`, comment.trim());
  };
  return (
    <form onSubmit={submit}>
      <div class={hasStars ? "stars" : "scores"}>
        {scale.map((value) => (
          <label key={value} data-filled={hasStars ? value <= score : value === score}>
            <input
              type="radio"
              name="score"
              checked={value === score}
              aria-label={scoreText(question, value, texts, language)}
              onChange={() => setScore(value)}
            />
            {hasStars ? <StarIcon /> : value.toLocaleString(language)}
          </label>
        ))}
      </div>
      {!hasStars && (
        <p class="score-ends">
          <span>{texts.scoreLowest}</span> <span>{texts.scoreHighest}</span>
        </p>
      )}
      {score >= 0 && (
        <>
          <FormField
            kind="text"
            label={texts.ratingComment}
            hint={texts.optional}
            error={error}
            value={comment}
            onInput={setComment}
          />
          <button type="submit" class="primary" part="button" disabled={error !== ""}>
            {texts.sendRating}
          </button>
        </>
      )}
    </form>
  );
}
