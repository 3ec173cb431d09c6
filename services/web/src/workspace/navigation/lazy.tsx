// Components whose code is downloaded when they are first shown.

import type { ComponentChild, ComponentType } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { pageVersion } from "./page-version";

export type LoadComponent<Props = object> = () => Promise<{ default: ComponentType<Props> }>;

/** Safari fails if two imports at once share a module with a top-level await, as our texts have. */
let lastDownload = Promise.resolve();

/**
 * A banner reports a failed download. A dialog is then closed, so that it can be opened again.
 * Children show by themselves until the component is there.
 */
export function lazyComponent<Props extends object>(
  load: LoadComponent<Props>,
  placeholder?: ComponentChild,
) {
  let Loaded: ComponentType<Props> | undefined;
  const preload = () => {
    lastDownload = lastDownload.then(async () => {
      Loaded ??= (await load().catch((error) => void console.warn(error)))?.default;
    });
    return lastDownload;
  };
  function Lazy(props: Props) {
    const [isSettled, setSettled] = useState(false);
    useLayoutEffect(() => {
      if (Loaded) return;
      void preload().then(() => {
        setSettled(true);
        if (Loaded) return;
        pageVersion.reportMissingPart();
        (props as { close?(): void }).close?.();
      });
    }, []);
    if (Loaded) return <Loaded {...props} />;
    return (props as { children?: ComponentChild }).children ?? (!isSettled && placeholder);
  }
  return Object.assign(Lazy, { preload });
}
