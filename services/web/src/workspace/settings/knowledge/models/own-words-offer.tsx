// Asks whether a connected chat model may use its own words. It must not save a draft of other
// settings with the answer.

import { useEffect } from "preact/hooks";
import { Button, Notice } from "../../kit";
import { useSettings } from "../../settings-store";
import { t } from "./texts";

export function OwnWordsOffer() {
  const settings = useSettings();
  const { document } = settings;
  useEffect(() => void settings.refreshDocument(), [settings]);
  if (!document.saved.queues || document.saved.assistant?.free_wording) return null;

  const allow = async () => {
    await document.refresh();
    const { saved, version } = document.state;
    const assistant = { ...saved.assistant, free_wording: true };
    const [problem] = await document.replaceSaved({ ...saved, assistant }, version);
    settings.staff.showToast(problem ?? t("ownWords.allowed"));
  };
  const action = <Button onClick={() => settings.attempt(allow)}>{t("ownWords.allow")}</Button>;
  return <Notice action={action}>{t("ownWords.offer")}</Notice>;
}
