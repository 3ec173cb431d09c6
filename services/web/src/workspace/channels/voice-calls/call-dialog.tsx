// Offers a call. The call has a tab of its own.

import { useState } from "preact/hooks";
import { markOwnCall } from "../../../call/own-call";
import { chooseLanguage } from "../../../widget/widget-texts";
import { bindText, Dialog, FormDialog, Labeled, Notice } from "../../kit";
import { TEXTS_LANGUAGE } from "../../language/page-language";
import type { ChatDialogProps, ChatProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
import messages from "./offer-messages.json";
import { t } from "./texts";

/** Without a message, it opens the running call. */
export async function openCallTab(
  { store, chat }: ChatProps,
  message?: typeof messages.en,
): Promise<boolean> {
  // A browser opens a tab only during the click.
  const tab = window.open();
  if (!tab) {
    store.showToast(t("tabBlocked"));
    return false;
  }
  const page = `${store.session.baseUrl}/call/`;
  const text = message && `${message.text}\n\n[${message.link}](${page})`;
  const request = { conversationId: chat.id, text };
  const offer = await store.attempt(() => store.call("OfferCall", request));
  markOwnCall(offer?.secret ?? "");
  if (offer) tab.location.replace(`${page}#${offer.secret}`);
  else tab.close();
  return offer !== undefined;
}

export default function CallDialog(props: ChatDialogProps) {
  const wanted = props.chat.chosenLanguage || props.chat.language || TEXTS_LANGUAGE;
  const language = chooseLanguage([wanted], Object.keys(messages)) as keyof typeof messages;
  const [message, setMessage] = useState(messages[language].text);
  const relay = useQuery("GetCallRelay", {}).data;
  const frame = { title: t("offerCall"), close: props.close };
  if (!window.isSecureContext) return <Dialog {...frame}>{t("needsHttps")}</Dialog>;
  return (
    <FormDialog
      {...frame}
      submitLabel={t("sendLink")}
      focusesSubmit
      canSubmit={message.trim() !== ""}
      submit={() => openCallTab(props, { ...messages[language], text: message.trim() })}
    >
      <Labeled label={t("message")} help={t("messageHelp")}>
        <textarea rows={3} {...bindText(message, setMessage)} />
      </Labeled>
      {relay && !relay.urls && <Notice tone="warning">{t("noRelay")}</Notice>}
    </FormDialog>
  );
}
