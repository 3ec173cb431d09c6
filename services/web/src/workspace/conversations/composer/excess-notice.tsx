// Tells the writer that a text is longer than the server accepts.

import { t } from "./texts";

export function ExcessNotice({ excess }: { excess: number }) {
  if (excess === 0) return null;
  return (
    <p class="error-text field-error" role="alert">
      {t("tooLong", { count: excess })}
    </p>
  );
}
