// Finds web addresses in plain text, so that pages can link them without treating user text as
// HTML. `services/lib/conversation/src/content/messages/bare_links.rs` does the same for emails.

import { LinkifyIt, REBuilder } from "linkify-it";
import { parseWebAddress } from "./links";

export interface TextPart {
  text: string;
  /** Only present on web addresses; always http or https. */
  href?: string;
}

/** Lets a path contain `’` and `–`, where `BORDERS` has left them. */
class Patterns extends REBuilder {
  override get_path_extra() {
    return /[’–]|/;
  }
}

/** A name without `www.` stays text, because it may be a file such as `invoice.zip`. */
const finder = new LinkifyIt({ fuzzyEmail: false, urlAuth: true, rebuilder: new Patterns() })
  .add("ftp:", null)
  .add("mailto:", null)
  .add("//", null)
  .add("www.", {
    validate(text, position, { re }) {
      if (/[@./-]/.test(text.charAt(position - "www.".length - 1))) return 0;
      const rest = re.get_relative_proto_validator();
      rest.lastIndex = position;
      const address = rest.exec(text)?.[0] ?? "";
      return /^[^/]*@/.test(address) ? 0 : address.length;
    },
  });

/**
 * The library takes most characters beyond ASCII for a part of an address. But Chinese has no spaces
 * around one, emoji and typographic quotes touch it, and a character that changes the direction of
 * the text would display it as another one. These end an address:
 * 1. a letter of a script without spaces, after a Latin letter or a digit
 * 2. any such character before the beginning of an address
 * 3. all that are not letters, except as in `Poe’s_lamp` and `Bose–Einstein`
 * 4. the `:` of a sentence, and its `?!`, which the library would keep
 */
const BORDERS =
  /([a-z\d])[\u0e00-\u0eff\u3040-\u30ff\u3400-\u9fff가-힣]|\P{ASCII}(?=https?:\/\/|www\.)|(?![’–][a-z\d])[^\p{ASCII}\p{L}\p{N}\p{M}]|(?::|\?!)(?!\S)/giu;

/** Splits a text into plain parts and addresses. Joined together they are the original text. */
export function splitTextAtLinks(text: string): TextPart[] {
  const blanked = text.replace(BORDERS, (border, kept = "") => kept.padEnd(border.length));
  const parts: TextPart[] = [];
  let plainTextStart = 0;
  for (const { index, lastIndex, raw, schema } of finder.match(blanked) ?? []) {
    const href = parseWebAddress(schema === "www." ? `https://${raw}` : raw);
    if (href === undefined) continue;
    if (index > plainTextStart) parts.push({ text: text.slice(plainTextStart, index) });
    parts.push({ text: raw, href });
    plainTextStart = lastIndex;
  }
  if (plainTextStart < text.length) parts.push({ text: text.slice(plainTextStart) });
  return parts;
}
