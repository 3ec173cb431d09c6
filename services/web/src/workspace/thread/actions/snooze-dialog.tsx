// Asks until when conversations are snoozed.

import { AlarmClockIcon, CalendarIcon, ReplyIcon } from "lucide-preact";
import { useState } from "preact/hooks";
import { bindText, Dialog, FormDialog, Labeled, OptionList } from "../../kit";
import { useStaffStore } from "../../store/use-workspace";
import { listSnoozeTimes, MAX_SNOOZE_MS, toLocalDateTime } from "../../tickets/snooze-times";
import { formatMoment } from "../../tickets/ticket-texts";
import { t } from "../texts";

/** `onSnooze` gets no time for "until the customer answers". */
export function SnoozeDialog({
  onSnooze,
  close,
}: {
  onSnooze(until?: string): unknown;
  close(): void;
}) {
  const now = useStaffStore().serverTimeMs();
  const times = listSnoozeTimes(now);
  const [typedTime, setTypedTime] = useState<string>();
  const title = t("command.snooze");
  const snooze = (until: number | string | undefined) => {
    close();
    onSnooze(until ? new Date(until).toISOString() : undefined);
  };
  if (typedTime !== undefined) {
    return (
      <FormDialog title={title} submit={() => snooze(typedTime)} close={close}>
        <Labeled label={t("snoozeUntil")} help={t("snoozeHint")}>
          <input
            type="datetime-local"
            autofocus
            required
            min={toLocalDateTime(now + 60_000)}
            max={toLocalDateTime(now + MAX_SNOOZE_MS)}
            {...bindText(typedTime, setTypedTime)}
          />
        </Labeled>
      </FormDialog>
    );
  }
  const options = [
    { value: "reply", label: t("untilReply"), leading: <ReplyIcon /> },
    ...times.map(({ name, untilMs }) => ({
      value: name,
      label: t(`snoozeTime.${name}`),
      hint: formatMoment(untilMs, now),
      leading: <AlarmClockIcon />,
    })),
    { value: "typed", label: `${t("chosenTime")}…`, leading: <CalendarIcon /> },
  ];
  const findTime = (value: string) => times.find(({ name }) => name === value)?.untilMs;
  const pick = (value: string) =>
    value === "typed"
      ? setTypedTime(toLocalDateTime(findTime("tomorrow") ?? now))
      : snooze(findTime(value));
  return (
    <Dialog title={title} layout="palette" close={close}>
      <OptionList
        label={t("snoozeUntil")}
        placeholder={`${title}…`}
        options={options}
        onPick={pick}
      />
    </Dialog>
  );
}
