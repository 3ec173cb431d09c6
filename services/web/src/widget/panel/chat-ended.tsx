// The next steps after a chat.

import { Button } from "../../ui/buttons";
import type { ChatViewProps } from "../conversation-view";
import { FieldError } from "../form-field";
import { rejectionText, useDelivery } from "../use-delivery";
import { wasServed } from "../visitor-lines";

export function ChatEndedView({ store, chat }: ChatViewProps) {
  const { texts } = store;
  const [reopening, watchReopening] = useDelivery();
  return (
    <div class="chat-ended">
      <FieldError text={rejectionText(reopening.rejection, texts)} />
      <div class="row">
        {wasServed(chat.state) && (
          <Button onClick={() => reopening.isSending || watchReopening(chat.reopen())}>
            {texts.continueChat}
          </Button>
        )}
        {!store.host.portal && (
          <Button
            // This button can appear under the second half of a double click on "Start chat".
            onClick={(event) => event.detail > 1 || store.desk.forgetChat()}
          >
            {texts.newChat}
          </Button>
        )}
      </div>
    </div>
  );
}
