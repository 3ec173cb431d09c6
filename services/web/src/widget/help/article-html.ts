// Turns the server's well-formed HTML of an article into elements. The browser's own parser would
// fail on pages with Trusted Types. Only the tags and attributes below reach the site's page.

import { type ComponentChild, h } from "preact";
import { decodeEntities } from "../../ui/text/html-entities";

const TAG =
  /^<(\/?)(a|p|h[2-6r]|[uo]l|li|br|em|strong|del|pre|code|img|blockquote|table|thead|tbody|t[rhd])[ >]/;
const ATTRIBUTE = / (href|src|alt|start|tabindex|id)="([^"]*)"/g;

export interface ArticleName {
  language: string;
  slug: string;
}

/** The article of this site whose page has the address. */
export function findArticleName(url: string, site: string | undefined): ArticleName | undefined {
  const [, named, language = "", slug] =
    /\/help\/([\w-]+)\/(\w{2,3})\/([\w-]+)(?:$|[?#])/.exec(url) ?? [];
  return slug && named === site ? { language, slug } : undefined;
}

export function drawArticleHtml(html: string, baseUrl: string): ComponentChild[] {
  const open: ComponentChild[][] = [[]];
  for (const part of html.split(/(<[^>]*>)/)) {
    const [, isEnd, tag] = TAG.exec(part) ?? [];
    if (!tag) open.at(-1)?.push(decodeEntities(part));
    else if (isEnd) open.pop();
    else {
      const children: ComponentChild[] = [];
      // Deeper nesting would overflow the stack.
      if (open.length < 50) open.at(-1)?.push(h(tag, readAttributes(part, baseUrl), children));
      if (!part.endsWith("/>")) open.push(children);
    }
  }
  return open[0] ?? [];
}

function readAttributes(tag: string, baseUrl: string) {
  const props: Record<string, string> = {};
  for (const [, name = "", written = ""] of tag.matchAll(ATTRIBUTE)) {
    const value = decodeEntities(written.replace(/&#(39|x27);/g, "'"));
    if (!/href|src/.test(name) || /^(https?:|mailto:|tel:|#|\/\/)/i.test(value))
      props[name] = value;
    else if (value[0] === "/") props[name] = baseUrl + value;
  }
  return props.href ? { ...props, target: "_blank", rel: "noopener noreferrer" } : props;
}
