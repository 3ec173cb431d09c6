// The first line of an unread answer, above the launcher. It has the look of a greeting, and never
// takes the focus.

import { initials } from "../ui/format";
import type { PanelStore } from "./panel-store";
import { Picture } from "./picture";
import { firstLineText, staffName } from "./visitor-notices";

export function AnswerPreview({ store }: { store: PanelStore }) {
  const { texts, host, previewedAnswer: answer } = store;
  const dismiss = () => {
    host.launcher.focus();
    store.dismissAnswerPreview();
  };
  // A screen reader only announces changes of a region that was there before.
  return (
    <div
      class="invitation-region"
      role="status"
      onKeyDown={({ key }) => key === "Escape" && dismiss()}
    >
      {answer && (
        <div class="invitation answer-preview" part="preview">
          <button type="button" class="invitation-accept" onClick={() => host.open()}>
            {answer.by.name && (
              <span class="face" aria-hidden="true">
                <Picture class="" url={store.findAgentPictureUrl(answer.by)}>
                  {initials(answer.by.name)}
                </Picture>
              </span>
            )}
            <span>
              <small>{staffName(answer.by, texts)}</small>
              <bdi>{firstLineText(answer.text) || answer.attachments[0]?.name}</bdi>
            </span>
          </button>
          <button
            type="button"
            class="invitation-dismiss"
            aria-label={texts.hidePreview}
            onClick={dismiss}
          />
        </div>
      )}
    </div>
  );
}
