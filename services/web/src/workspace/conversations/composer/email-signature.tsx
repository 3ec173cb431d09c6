// Shows the signature that the server puts below an email, so that the agent does not sign twice.
// A mailbox may add its own below it, which only administrators can read.

import { firstLineText } from "../../../widget/visitor-notices";
import type { ChatProps } from "../../store/chat-props";
import { useQuery } from "../../store/use-workspace";
import { useDestination } from "./reply-destination";
import { t } from "./texts";

export function EmailSignature(props: ChatProps) {
  const destination = useDestination(props);
  const isEmail = destination === "email" || destination === "failingEmail";
  const { data } = useQuery("GetOwnEmailSignature", isEmail ? {} : undefined);
  if (!isEmail) return null;

  const lines = (data?.text ?? "").split("\n").map((line) => firstLineText(line));
  const signature = lines.filter(Boolean).join(" ") || (props.store.me.name ?? "");
  return (
    <p class="composer-signature caption truncated">{data && t("signature", { signature })}</p>
  );
}
