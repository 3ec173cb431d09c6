// Finds pages of the handbook with the handbook's own search, so that both give the same results.

import { useEffect, useState } from "preact/hooks";

const TYPING_PAUSE_MS = 300;
const MAX_GUIDES = 3;
const MIN_SEARCH_LENGTH = 3;

interface Guide {
  title: string;
  url: string;
}

async function searchHandbook(text: string, signal: AbortSignal): Promise<Guide[]> {
  const response = await fetch(`docs/?${new URLSearchParams({ q: text })}`, { signal });
  // The style in its head would violate this page's content security policy.
  const [, body = ""] = (await response.text()).split("</head>");
  const page = new DOMParser().parseFromString(body, "text/html");
  return [...page.querySelectorAll(".results .links a")].slice(0, MAX_GUIDES).map((link) => ({
    title: link.textContent,
    url: new URL(link.getAttribute("href") ?? "", response.url).href,
  }));
}

/** Empty while it searches, and after a failure. */
export function useGuides(text: string): Guide[] {
  const [found, setFound] = useState<{ text: string; guides: Guide[] }>();
  useEffect(() => {
    // A proxy may log this request's address, so a customer's email address must not be in it.
    if (text.length < MIN_SEARCH_LENGTH || /@|\d{4}/.test(text)) return;
    const request = new AbortController();
    const search = async () =>
      setFound({ text, guides: await searchHandbook(text, request.signal) });
    const timer = setTimeout(() => search().catch(() => {}), TYPING_PAUSE_MS);
    return () => {
      clearTimeout(timer);
      request.abort();
    };
  }, [text]);
  return found?.text === text ? found.guides : [];
}
