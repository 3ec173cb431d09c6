// Switches the assistant on with one click. It must not save a draft of other settings with it.

import { useEffect } from "preact/hooks";
import { Button, Notice } from "../../../kit";
import { useSettings } from "../../settings-store";
import { t } from "../../texts";

export default function AssistantSwitch() {
  const settings = useSettings();
  const { document } = settings;
  useEffect(() => void settings.refreshDocument(), [settings]);
  const switchOn = async () => {
    await document.refresh();
    const { saved, version } = document.state;
    const assistant = { ...saved.assistant, enabled: true };
    const [problem] = await document.replaceSaved({ ...saved, assistant }, version);
    settings.staff.showToast(problem ?? t("assistantIsOn"));
  };
  const action = <Button onClick={() => settings.attempt(switchOn)}>{t("switchOn")}</Button>;
  const isOff = document.saved.queues && !document.saved.assistant?.enabled;
  return isOff ? <Notice action={action}>{t("assistantIsOff")}</Notice> : null;
}
