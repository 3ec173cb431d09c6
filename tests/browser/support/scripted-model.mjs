// An OpenAI-compatible chat endpoint. It knows the answers for some inputs, and fails for all others.

import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

/** Returns its address. */
export async function startScriptedModel(t, answers) {
  const server = createServer(async (request, response) => {
    const content = answers[(await json(request)).messages[1].content];
    response.writeHead(content ? 200 : 500, { connection: "close" });
    response.end(JSON.stringify({ choices: [{ message: { content } }] }));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}/v1`;
}
