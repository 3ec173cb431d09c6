// The site's public document, `GET /v1/widget/{site key}`. A member that is absent or malformed has
// its default, so the widget works with any answer.

import {
  type Decoded,
  type Decoder,
  decodeString,
  listDecoder,
  mapDecoder,
  messageDecoder,
} from "@frontdesk/client/decode";
import type { DocumentWidget } from "../generated/site-document";

const patternDecoder =
  <Text extends string>(pattern: RegExp): Decoder<Text> =>
  (value) =>
    typeof value === "string" && pattern.test(value) ? (value as Text) : undefined;

/** The id of an image. A preview has the `blob:` address of a file that is not saved yet. */
const decodeImage = patternDecoder(/^([\w-]+$|blob:)/);

const CHECKED_MEMBERS = {
  color: patternDecoder(/^#[\da-f]{6}$/i),
  position: patternDecoder<"left" | "right">(/^(left|right)$/),
  theme: patternDecoder<"light" | "dark">(/^(light|dark)$/),
  logo: decodeImage,
  team_picture: decodeImage,
  goals: listDecoder(decodeString),
  /** By language, and then by the key in `texts/en.json`. */
  texts: mapDecoder(mapDecoder(decodeString)),
  /** The code for invitations decodes them. Only sites that have some load it. */
  invitations: (value: unknown) =>
    Array.isArray(value) && value[0] ? (value as unknown[]) : undefined,
};
const decodeCheckedMembers = messageDecoder(CHECKED_MEMBERS);

/** The section `widget` of the site's document, and what follows from the site's rules. */
export type WidgetDocument = DocumentWidget & Decoded<typeof decodeCheckedMembers>;

/** A setting that is on or off needs no decoder of its own. */
export function decodeWidgetDocument(json: unknown): WidgetDocument {
  const switches = Object.entries(json ?? {}).filter(
    ([name, value]) => typeof value === "boolean" && !(name in CHECKED_MEMBERS),
  );
  return { ...Object.fromEntries(switches), ...decodeCheckedMembers(json) };
}

export function imageUrl(baseUrl: string, image: string | undefined): string | undefined {
  return !image || image.startsWith("blob:") ? image : `${baseUrl}/v1/images/${image}`;
}
