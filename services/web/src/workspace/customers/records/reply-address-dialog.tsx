// Asks for the email address to which a conversation's replies go from now on.

import { useState } from "preact/hooks";
import { bindText, FormDialog, Labeled } from "../../kit";
import type { ChatDialogProps } from "../../store/chat-props";
import { sendRepliesTo } from "./customer-actions";
import { t } from "./texts";

export default function ReplyAddressDialog(props: ChatDialogProps) {
  const [address, setAddress] = useState("");
  return (
    <FormDialog
      title={t("replyByEmail")}
      submitLabel={t("add")}
      submit={() => sendRepliesTo(props, address.trim())}
      close={props.close}
    >
      <Labeled label={t("email")} help={t("replyByEmailHint")}>
        <input type="email" autofocus required maxLength={254} {...bindText(address, setAddress)} />
      </Labeled>
    </FormDialog>
  );
}
