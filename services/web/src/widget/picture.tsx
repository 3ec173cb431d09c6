// A decorative picture from the server. The fallback stands in its place until it has loaded, and
// stays if there is none.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";

interface PictureProps {
  url: string | undefined;
  class: string;
  children?: ComponentChildren;
}

export function Picture({ url, class: className, children }: PictureProps) {
  const [loadedUrl, setLoadedUrl] = useState<string>();
  const isLoaded = url !== undefined && url === loadedUrl;
  return (
    <>
      {url && (
        <img
          key={url}
          class={className}
          src={url}
          alt=""
          hidden={!isLoaded}
          onLoad={() => setLoadedUrl(url)}
        />
      )}
      {!isLoaded && children}
    </>
  );
}
