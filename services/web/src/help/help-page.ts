// Adds search as you type and the way to the team to `/help/` and `/docs/`. The server draws all
// results, and the pages work without this script.

import "../ui/article-body.css";
import "./help-page.css";
import { SEARCH_DELAY_MS, SEARCH_FINISHED_MS } from "./search-times";

function searchWhileTyping(field: HTMLInputElement, main: HTMLElement): void {
  const first = { content: [...main.childNodes], address: location.href };
  let timer: number | undefined;
  const show = (content: Iterable<Node>, address: string) => {
    main.replaceChildren(...content);
    history.replaceState(null, "", address);
    offerContact();
  };
  const overview = field.form?.action;
  const search = async (text: string) => {
    if (!text.trim()) return show(first.content, first.address);
    const address = `${overview}?${new URLSearchParams({ q: text })}`;
    const html = await (await fetch(`${address}&typing=true`)).text();
    const found = new DOMParser().parseFromString(html, "text/html").querySelector("main");
    if (!found || field.value !== text) return;
    show(found.childNodes, address);
    if (main.querySelector(".nothing"))
      timer = window.setTimeout(() => fetch(address).catch(() => {}), SEARCH_FINISHED_MS);
  };
  field.addEventListener("input", () => {
    main.ariaLive = "polite";
    clearTimeout(timer);
    // After a failure, Enter still sends the form.
    timer = window.setTimeout(() => search(field.value).catch(() => {}), SEARCH_DELAY_MS);
  });
}

function offerContact(): void {
  const button = document.querySelector<HTMLElement>(".contact");
  if (!button) return;
  button.hidden = false;
  button.onclick = () => window.frontdesk?.("open");
}

// A search changes the page's address, on which relative links depend.
for (const link of document.querySelectorAll<HTMLAnchorElement>("header a"))
  link.setAttribute("href", link.href);
const [field, main] = [document.querySelector("input"), document.querySelector("main")];
field?.form?.setAttribute("action", field.form.action);
if (field && main) searchWhileTyping(field, main);
offerContact();
