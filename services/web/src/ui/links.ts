// Finds web addresses in plain text, so that pages can link them without treating user text as
// HTML.

export interface TextPart {
  text: string;
  /** Only present on web addresses; always http or https. */
  href?: string;
}

/**
 * Characters that change the text direction end an address, because they would display it as a
 * different one. So does Chinese and Japanese punctuation, which has no space after it.
 */
const WEB_ADDRESS_PATTERN =
  /\b(?:https?:\/\/|www\.(?=[\w-]+\.\w))[^\s<>"'`\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069，。、；：！？（）【】《》「」『』“”…]+/gi;
/** Punctuation after an address that belongs to the sentence. */
const TRAILING_PUNCTUATION = ".,;:!?]}";

/** Splits a text into plain parts and addresses. Joined together they are the original text. */
export function splitTextAtLinks(text: string): TextPart[] {
  const parts: TextPart[] = [];
  let plainTextStart = 0;
  for (const match of text.matchAll(WEB_ADDRESS_PATTERN)) {
    const address = trimTrailingPunctuation(match[0]);
    const hasScheme = /^http/i.test(address);
    const href = parseWebAddress(hasScheme ? address : `https://${address}`);
    const isInOtherAddress = !hasScheme && /[@./-]/.test(text.charAt(match.index - 1));
    if (href === undefined || isInOtherAddress || /^www[^/]*@/i.test(address)) continue;
    if (match.index > plainTextStart) parts.push({ text: text.slice(plainTextStart, match.index) });
    parts.push({ text: address, href });
    plainTextStart = match.index + address.length;
  }
  if (plainTextStart < text.length) parts.push({ text: text.slice(plainTextStart) });
  return parts;
}

function trimTrailingPunctuation(address: string): string {
  // Does not use a regular expression, because it would be tried at every character of the text.
  let end = address.length;
  while (TRAILING_PUNCTUATION.includes(address.charAt(end - 1)) && end > 0) end -= 1;
  const trimmed = address.slice(0, end);
  // A closing bracket belongs to the address only when the address also contains the opening one.
  return trimmed.endsWith(")") && !trimmed.includes("(") ? trimmed.slice(0, -1) : trimmed;
}

/** Returns the address if it is a complete http or https URL. */
export function parseWebAddress(text: string): string | undefined {
  try {
    const url = new URL(text);
    return url.protocol === "http:" || url.protocol === "https:" ? url.href : undefined;
  } catch {
    return undefined;
  }
}
