// The passage in which a search has found its words.

import type { SearchHit } from "@frontdesk/client/api";

/** The found words must stay visible where the passage is cut at its end. */
const LONG_LEAD = /^.{8,}\s(?=.{12,24}$)/su;

export function HitExcerpt({ hit: { excerpt = [] } }: { hit: SearchHit }) {
  return excerpt.map(({ text = "", isMatch }, index) => {
    if (isMatch) return <mark key={index}>{text}</mark>;
    return index === 0 && excerpt.length > 1 ? text.replace(LONG_LEAD, "… ") : text;
  });
}
