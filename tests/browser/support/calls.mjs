// Steps on the page of a call, with Chromium's fake devices.

import { openPage } from "./browser.mjs";
import { click } from "./user-actions.mjs";

function recordTracks() {
  window.tracks = [];
  for (const name of navigator.mediaDevices ? ["getUserMedia", "getDisplayMedia"] : []) {
    const open = navigator.mediaDevices[name].bind(navigator.mediaDevices);
    navigator.mediaDevices[name] = async (wanted) => {
      const stream = await open(wanted);
      window.tracks.push(...stream.getTracks());
      return stream;
    };
  }
}

export async function openCallPage(t, browser, url) {
  const user = await openPage(browser);
  t.after(() => user.context.close());
  await user.context.addInitScript(recordTracks);
  await user.page.goto(url);
  return user;
}

/** `source` is "camera" or "screen". */
export async function expectPicture(sender, receiver, source) {
  await click(sender, source === "screen" ? "Share screen" : "Start camera");
  const video = await receiver.page.getByLabel(`The other person’s ${source}`).elementHandle();
  await receiver.page.waitForFunction((video) => video.getVideoPlaybackQuality().totalVideoFrames > 2, video);
}

/** Each page gives the reason, and has stopped its devices. */
export async function expectEnd(reason, ...users) {
  for (const { page } of users) {
    await page.getByRole("status").getByText(reason).waitFor({ timeout: 60_000 });
    await page.waitForFunction(() => (window.tracks ?? []).every((track) => track.readyState === "ended"));
  }
}
