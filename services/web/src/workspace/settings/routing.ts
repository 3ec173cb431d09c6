// The address after `#/` names the page, such as `#/queues/sales`.

import { useEffect, useState } from "preact/hooks";

export interface AdminRoute {
  page: string;
  /** The part after the page's name. */
  rest: string;
}

export function pageHref(path: string): string {
  return `#/${path.split("/").map(encodeURIComponent).join("/")}`;
}

export function navigate(path: string): void {
  location.hash = pageHref(path);
}

function readRoute(): AdminRoute {
  const [page = "", ...rest] = location.hash.replace(/^#\/?/, "").split("/");
  try {
    return { page, rest: decodeURIComponent(rest.join("/")) };
  } catch {
    return { page, rest: "" };
  }
}

export function useRoute(): AdminRoute {
  const [route, setRoute] = useState(readRoute);
  useEffect(() => {
    const update = () => setRoute(readRoute());
    addEventListener("hashchange", update);
    update();
    return () => removeEventListener("hashchange", update);
  }, []);
  return route;
}
