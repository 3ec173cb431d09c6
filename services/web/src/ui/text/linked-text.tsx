// Shows user text as plain text with line breaks and clickable addresses.

import type { ComponentChildren } from "preact";
import type { TextPart } from "./link-finder";
import { useTextParsers } from "./use-text-parsers";

export function LinkedText({ text }: { text: string }) {
  return (
    <span class="message-text" dir="auto">
      {linkAddresses(text)}
    </span>
  );
}

export function linkAddresses(text: string) {
  return /https?:\/\/|www\./i.test(text) ? <TextWithAddresses text={text} /> : text;
}

function TextWithAddresses({ text }: { text: string }) {
  const { parsers } = useTextParsers();
  return <>{parsers ? showTextParts(parsers.splitTextAtLinks(text)) : text}</>;
}

export function showTextParts(parts: TextPart[]) {
  // `ltr` isolates the address from characters that change the direction of the text around it.
  return parts.map(({ href, text }) => (href ? outerLink(href, text, "ltr") : text));
}

export function outerLink(href: string, label: ComponentChildren, dir: "ltr" | "auto") {
  return (
    <a dir={dir} href={href} target="_blank" rel="noopener noreferrer nofollow">
      {label}
    </a>
  );
}
