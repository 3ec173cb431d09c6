import { expect, it } from "vitest";
import { restoreArticle } from "./restored-article";

it("keeps later translations, and publishes nothing that is hidden now", () => {
  const earlier = {
    version: 1,
    texts: [
      { language: "en", body: "Old" },
      { language: "fr", body: "Retiré" },
    ],
  };
  const current = {
    version: 4,
    staffOnly: true,
    texts: [
      { language: "en", body: "New", draft: true },
      { language: "de", body: "Neu" },
    ],
  };

  expect(restoreArticle(earlier, current)).toEqual({
    version: 4,
    staffOnly: true,
    texts: [
      { language: "en", body: "Old", draft: true },
      { language: "fr", body: "Retiré", draft: true },
      { language: "de", body: "Neu" },
    ],
  });
});
