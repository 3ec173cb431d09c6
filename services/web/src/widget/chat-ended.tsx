// Shown after a chat: the rating and the next steps.

import { useState } from "preact/hooks";
import { StarIcon } from "../ui/icons";
import { countExcessCharacters, MAX_TEXT_BYTES } from "../ui/text-limit";
import type { ChatViewProps } from "./conversation-view";
import { excessText, FieldError, FormField } from "./form-field";
import { useDelivery } from "./use-delivery";
import { fillPlaceholders } from "./widget-texts";

const RATING_SCORES = [1, 2, 3, 4, 5];

export function ChatEndedView({ store, chat }: ChatViewProps) {
  const { texts } = store;
  const [reopening, watchReopening] = useDelivery();
  const wasAssigned = chat.state.events.some((event) => event.assigned);
  return (
    <div class="chat-ended">
      {!chat.state.rating && wasAssigned && <RatingForm store={store} chat={chat} />}
      <FieldError text={reopening === "refused" ? texts.requestFailed : ""} />
      <div class="row">
        {wasAssigned && (
          <button
            type="button"
            class="secondary"
            onClick={() => reopening === "sending" || watchReopening(chat.reopen())}
          >
            {texts.continueChat}
          </button>
        )}
        <button
          type="button"
          class="secondary"
          // This button can appear under the second half of a double click on "Start chat".
          onClick={(event) => event.detail > 1 || store.desk.forgetChat()}
        >
          {texts.newChat}
        </button>
      </div>
    </div>
  );
}

function RatingForm({ store, chat }: ChatViewProps) {
  const { texts, language } = store;
  const [score, setScore] = useState(0);
  const [comment, setComment] = useState("");
  const [delivery, watchDelivery] = useDelivery();
  const error = excessText(store, countExcessCharacters(comment, MAX_TEXT_BYTES.ratingComment));
  const canSend = score > 0 && !error && delivery !== "sending";
  return (
    <form
      class="rating-form"
      onSubmit={(event) => {
        event.preventDefault();
        if (canSend) watchDelivery(chat.rate(score, comment.trim()));
      }}
    >
      <fieldset>
        <legend>{texts.ratingTitle}</legend>
        <div class="stars">
          {RATING_SCORES.map((value) => (
            <label key={value} class="star" data-filled={value <= score}>
              <input
                type="radio"
                name="score"
                value={value}
                checked={value === score}
                aria-label={fillPlaceholders(texts.ratingStars, {
                  score: value.toLocaleString(language),
                })}
                onChange={() => setScore(value)}
              />
              <StarIcon />
            </label>
          ))}
        </div>
      </fieldset>
      {score > 0 && (
        <>
          <FormField
            kind="text"
            label={texts.ratingComment}
            hint={texts.optional}
            error={error}
            value={comment}
            onInput={setComment}
          />
          <FieldError text={delivery === "refused" ? texts.requestFailed : ""} />
          <button type="submit" class="primary" part="button" disabled={!canSend}>
            {texts.sendRating}
          </button>
        </>
      )}
    </form>
  );
}
