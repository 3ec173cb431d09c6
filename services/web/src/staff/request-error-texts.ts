// Error messages for the staff when a request fails.

import {
  ConnectionLostError,
  type ErrorCode,
  Refused,
  type RequestKind,
} from "@frontdesk/client/staff";

/** More specific messages for certain requests and error codes. */
const SPECIFIC_ERROR_TEXTS: Partial<Record<RequestKind, Partial<Record<ErrorCode, string>>>> = {
  invite: {
    ERROR_CODE_FAILED_PRECONDITION: "The chat has ended, or your colleague is no longer here.",
  },
  join: {
    ERROR_CODE_FAILED_PRECONDITION: "The chat has ended, or it has too many guests.",
    ERROR_CODE_NOT_FOUND: "You can no longer open this chat.",
  },
  takeOver: {
    ERROR_CODE_FAILED_PRECONDITION: "To take over a chat, you must be online and have a free slot.",
  },
  forceRelease: { ERROR_CODE_FAILED_PRECONDITION: "No agent has this chat any more." },
  setPriority: { ERROR_CODE_FAILED_PRECONDITION: "The chat is no longer waiting." },
  transfer: {
    ERROR_CODE_FAILED_PRECONDITION:
      "The chat is no longer yours, or no available agent of its queue has these skills.",
    ERROR_CODE_INVALID_ARGUMENT: "The chat cannot be transferred there.",
  },
};

export function requestErrorText(error: unknown, kind?: RequestKind): string {
  if (error instanceof ConnectionLostError) return "Not connected. Please try again in a moment.";
  const code = error instanceof Refused ? error.code : "ERROR_CODE_UNSPECIFIED";
  if (code === "ERROR_CODE_UNSPECIFIED") return "That did not work. Please try again.";
  const specific = kind && SPECIFIC_ERROR_TEXTS[kind]?.[code];
  if (specific) return specific;
  if (code === "ERROR_CODE_FAILED_PRECONDITION") return "That is no longer possible.";
  if (code === "ERROR_CODE_NOT_FOUND") return "That no longer exists.";
  if (code === "ERROR_CODE_RATE_LIMITED") return "Too fast. Please try again in a moment.";
  if (code === "ERROR_CODE_PERMISSION_DENIED") return "You may not do that.";
  return "That did not work. Please try again.";
}
