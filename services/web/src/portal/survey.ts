// The survey in an email to an address that is only claimed. The address may be mistyped, so the
// page shows nothing of the conversation. Mail servers open links, so only the button sends a rating.

import { rateThroughLink } from "@frontdesk/client";
import { createElement, hasLinkExpired, loadPageTexts, showFailure, showNotice } from "./notices";

const STARS = [1, 2, 3, 4, 5];
const SCORES = [0, ...STARS, 6, 7, 8, 9, 10];

export async function showSurvey(
  baseUrl: string,
  secret: string,
  isScore: boolean,
  clickedRating: string | null,
): Promise<void> {
  const texts = await loadPageTexts(baseUrl);
  const createChoice = (score: number) => {
    const value = `${score}`;
    const input = Object.assign(createElement("input"), {
      type: "radio",
      name: "score",
      value,
      required: true,
      checked: value === clickedRating,
    });
    const label = isScore ? texts.scoreOutOfTen : texts.ratingStars;
    return createElement("label", input, label.replace("{score}", value));
  };
  const choices = (isScore ? SCORES : STARS).map(createChoice);
  const failure = Object.assign(createElement("p"), { role: "alert" });
  const form = createElement(
    "form",
    ...choices,
    createElement("button", texts.sendRating),
    failure,
  );

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      await rateThroughLink(baseUrl, secret, Number(new FormData(form).get("score")));
      showNotice(texts.ratingThanks);
    } catch (error) {
      if (hasLinkExpired(error)) await showFailure(baseUrl, error);
      else failure.textContent = texts.requestFailed;
    }
  });
  showNotice(texts.ratingTitle, form);
}
