// Stand-ins for the APIs of Zendesk, Intercom, Help Scout and Chatwoot. They reject unknown paths and parameters. Files
// are on a second origin, which must never see a token.
import { once } from "node:events";
import { createServer } from "node:http";
import { chatwoot } from "./chatwoot.mjs";
import { helpScout } from "./help-scout.mjs";
import { makeFile, makeHistory } from "./history.mjs";
import { intercom } from "./intercom.mjs";
import { zendesk } from "./zendesk.mjs";

const PRODUCTS = { zendesk, intercom, helpscout: helpScout, chatwoot };

/**
 * Takes the options of `makeHistory`, and `pageSize`, which makes pages smaller than the product's.
 * A test may change `login.token`, and set `beforeRequest(url, response)`, which may wait or answer by itself.
 * `violations` lists what an importer must not have done.
 */
export async function startImportSource(kind, { pageSize = Infinity, ...options } = {}) {
  const history = makeHistory(options);
  const api = await listen((request, response) => answerApi(desk, product, request, response));
  const storage = await listen((request, response) => answerFile(desk, request, response));

  const login = { url: api.url, user: "", token: `token-of-${kind}`, docsToken: "" };
  const fileUrl = (file) => `${storage.url}/${file.id}/${file.name}`;
  const product = PRODUCTS[kind]({ history, login, fileUrl, limit: (size) => Math.min(size, pageSize) });
  const desk = {
    login: Object.assign(login, product.login),
    history,
    oldArticlePath: product.oldArticlePath,
    violations: [],
    beforeRequest: undefined,
    listConversations: () =>
      Array.from({ length: history.conversations }, (_, index) => history.conversationAt(index)).map((one) => ({ ...one, messages: history.messagesOf(one) })),
    close: () => Promise.all([api.close(), storage.close()]),
  };
  return desk;
}

async function listen(answer) {
  const server = createServer(answer).listen(0, "127.0.0.1");
  await once(server, "listening");
  const close = () => new Promise((resolve) => server.close(resolve).closeAllConnections());
  return { url: `http://127.0.0.1:${server.address().port}`, close };
}

/** A route is a pattern, the names of its parameters, and a function that returns JSON, a status or a redirect's URL. */
async function answerApi(desk, product, request, response) {
  const url = new URL(request.url, desk.login.url);
  await desk.beforeRequest?.(url, response);
  if (response.writableEnded || request.destroyed) return;

  const query = request.method === "POST" ? new URLSearchParams((await request.toArray()).join("")) : url.searchParams;
  const [pattern, parameters, respond] = product.routes.find(([pattern]) => pattern.test(url.pathname)) ?? [];
  let answer = 401;
  if (!pattern || [...query.keys()].some((name) => !parameters.split(" ").includes(name))) {
    desk.violations.push(`unknown request ${request.url}`);
    answer = 400;
  } else if (product.isAuthorized(request.headers, url.pathname)) {
    answer = respond(Object.fromEntries(query), ...pattern.exec(url.pathname).slice(1).map(Number));
  }

  if (typeof answer === "number") response.writeHead(answer).end();
  else if (answer instanceof URL) response.writeHead(302, { location: answer.href }).end();
  else response.setHeader("content-type", "application/json").end(JSON.stringify(answer));
}

function answerFile(desk, request, response) {
  if (request.headers.authorization ?? request.headers["api-access-token"]) {
    desk.violations.push(`a token was sent for the file ${request.url}`);
  }
  response.end(makeFile(Number(request.url.split("/")[1])).bytes);
}
