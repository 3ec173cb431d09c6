// Components whose code is downloaded when they are first shown.

import type { ComponentChild, ComponentType } from "preact";
import { useLayoutEffect, useState } from "preact/hooks";
import { pageVersion } from "./page-version";

/** A banner reports a failed download. A dialog is then closed, so that it can be opened again. */
export function lazyComponent<Props extends object>(
  load: () => Promise<ComponentType<Props>>,
  placeholder?: ComponentChild,
) {
  let Loaded: ComponentType<Props> | undefined;
  const preload = async () => {
    Loaded ??= await load().catch(() => undefined);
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
    return Loaded ? <Loaded {...props} /> : !isSettled && placeholder;
  }
  return Object.assign(Lazy, { preload });
}
