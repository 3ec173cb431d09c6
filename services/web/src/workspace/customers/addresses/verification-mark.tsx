// Shows whether an address or a phone number is claimed, unchecked or verified.

import type { CustomerAddress } from "@frontdesk/client/api";
import { BadgeCheckIcon, CircleDashedIcon, CircleHelpIcon } from "lucide-preact";
import { t } from "./texts";
import "./addresses.css";

/** Only a verified address gets a tick, because an unchecked one may be forged. */
const ICONS = { claimed: CircleHelpIcon, unchecked: CircleDashedIcon, verified: BadgeCheckIcon };

interface MarkProps {
  /** Absent for a claim. */
  verification?: CustomerAddress["verification"];
  /** Otherwise the words are a tooltip. */
  showsWords?: boolean;
}

function levelOf(verification: MarkProps["verification"]): keyof typeof ICONS {
  if (!verification) return "claimed";
  const isUnchecked =
    verification === "VERIFICATION_SENDER" || verification === "VERIFICATION_RELAY";
  return isUnchecked ? "unchecked" : "verified";
}

export function VerificationMark({ verification, showsWords }: MarkProps) {
  const level = levelOf(verification);
  const Icon = ICONS[level];
  const words = t(level);
  return (
    <span
      class="verification-mark"
      data-level={level}
      data-tooltip={showsWords ? undefined : words}
    >
      {showsWords ? <Icon /> : <Icon role="img" aria-label={words} />}
      {showsWords && words}
    </span>
  );
}

export function MarkedAddress({ address, ...mark }: MarkProps & { address?: string }) {
  return (
    <span class="marked-address">
      <bdi>{address}</bdi>
      <VerificationMark {...mark} />
    </span>
  );
}
