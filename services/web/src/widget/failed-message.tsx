// Says why a visitor's message was not sent, and offers another attempt.

import type { MessageLine } from "../ui/thread/thread-lines";
import type { PanelStore } from "./panel-store";
import { reasonText, rejectionText, useDelivery } from "./use-delivery";

export function FailedMessage({ line, store }: { line: MessageLine; store: PanelStore }) {
  const { texts, chat } = store;
  const [reopening, watchReopening] = useDelivery();
  const retry = () => {
    if (chat?.state.phase !== "resolved") return chat?.retry(line.key);
    if (reopening.isSending) return;

    // A resolved chat takes no message.
    const delivery = chat.reopen();
    watchReopening(delivery);
    delivery.stored.then(
      () => chat.retry(line.key),
      () => {},
    );
  };

  const error = chat?.messages.find(({ id }) => id === line.key)?.error;
  const cameTooLate = error?.reason === "conversation_resolved";
  const cause = cameTooLate ? texts.endedBeforeMessage : error && reasonText(error, texts);
  const explanation = rejectionText(reopening.rejection, texts) || cause;
  return (
    <>
      {explanation && (
        <span class="send-explanation" role="alert">
          {explanation}
        </span>
      )}
      <span class="send-error">{texts.statusFailed}</span>
      <button type="button" class="link-button" onClick={retry}>
        {texts.retryMessage}
      </button>
      <button type="button" class="link-button" onClick={() => store.discardMessage(line)}>
        {texts.removeMessage}
      </button>
    </>
  );
}
