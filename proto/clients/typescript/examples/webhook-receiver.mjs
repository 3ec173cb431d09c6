// Receives a webhook, and prints the text of each message.

import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { verifyWebhook } from "@frontdesk/client/webhooks";

const server = createServer(async (request, response) => {
  const isShort = Number(request.headers["content-length"]) <= 1_000_000;
  const body = isShort ? await text(request).catch(() => "") : "";
  const payload = await verifyWebhook(process.env.WEBHOOK_SECRET, request.headers, body);
  if (payload?.type === "message")
    console.log(`${payload.conversationId}: ${payload.data.message.text}`);
  response.writeHead(payload ? 204 : 401).end();
});

server.listen(process.env.PORT ?? 3000, "127.0.0.1", () => {
  console.log(`Listening on http://127.0.0.1:${server.address().port}`);
});
