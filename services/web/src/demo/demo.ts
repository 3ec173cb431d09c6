// Adds the chat to the demo shop with the same script tag that a real shop uses, and with this
// installation's site key. `?language=zh` in the address selects the chat's language.

import { decodeJson, decodeString, messageDecoder } from "@frontdesk/client/decode";

const decodeDemoConfig = messageDecoder({ siteKey: decodeString }, "siteKey");
const MAX_CONFIG_LENGTH = 64 * 1024;

async function addChatWidget(): Promise<void> {
  const response = await fetch("/demo/config.json");
  if (!response.ok) throw new Error(`no demo site: HTTP status ${response.status}`);
  const config = decodeJson(await response.text(), decodeDemoConfig, MAX_CONFIG_LENGTH);
  if (!config) throw new Error("no demo site: its settings cannot be read");
  const language = new URLSearchParams(location.search).get("language");
  const script = document.createElement("script");
  script.src = "/widget/loader.js";
  script.async = true;
  script.dataset.siteKey = config.siteKey;
  script.dataset.attributeShop = "Harbour & Pine";
  if (language) script.dataset.language = language;
  document.head.append(script);
}

void addChatWidget();
