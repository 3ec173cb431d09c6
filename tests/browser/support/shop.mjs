// A shop on another origin. It serves the pages that a test writes, and passes `/chat/` on to
// Frontdesk, as a reverse proxy does.

import http from "node:http";
import net from "node:net";

const CHAT_PATH = "/chat";
const QUEUE_SNIPPET = "window.frontdesk ??= (...call) => (window.frontdesk.q ??= []).push(call);";

export async function startShop(frontdesk) {
  const upstream = new URL(frontdesk.listen);
  const routes = new Map();
  const sockets = new Set();
  const trackSocket = (socket) => {
    sockets.add(socket);
    socket.once("close", () => sockets.delete(socket));
    socket.on("error", () => socket.destroy());
  };
  const shop = {
    url: "",
    /** Sees each request for Frontdesk first, with its response or socket. True means handled. */
    intercept: undefined,
    /** The script tag. With `throughShop`, the widget reaches Frontdesk below `/chat/`. */
    tag(attributes = "", { throughShop = false } = {}) {
      const base = throughShop ? CHAT_PATH : frontdesk.listen;
      const key = `data-site-key="${frontdesk.siteKey}"`;
      return `<script src="${base}/widget/loader.js" ${key} ${attributes} async></script>`;
    },
    /** Adds a page and returns its address. `script` runs first and may call `frontdesk`. */
    addPage({ html = 'lang="en"', head = "", script, body = shop.tag(), headers = {} } = {}) {
      const calls = script === undefined ? "" : `<script>${QUEUE_SNIPPET}${script}</script>`;
      return shop.addRoute((response) => {
        response.writeHead(200, { "Content-Type": "text/html; charset=utf-8", ...headers });
        response.end(`<!doctype html><html ${html}><title>Shop</title><link rel="icon" href="data:,">
          <meta name="viewport" content="width=device-width">${calls}${head}
          <body><main><h1>Shop</h1></main>${body}</body>`);
      });
    },
    addRoute(respond) {
      const path = `/page-${routes.size}`;
      routes.set(path, respond);
      return shop.url + path;
    },
    async stop() {
      for (const socket of sockets) socket.destroy();
      await new Promise((resolve) => server.close(resolve));
    },
  };

  const server = http.createServer((request, response) => {
    const respond = routes.get(request.url.split("?")[0]);
    if (respond) return respond(response);
    if (!request.url.startsWith(`${CHAT_PATH}/`)) return response.writeHead(404).end();
    if (shop.intercept?.(request, response)) return;
    const { method, headers } = request;
    const path = request.url.slice(CHAT_PATH.length);
    const forwarded = http.request(upstream, { method, headers, path }, (answer) => {
      response.writeHead(answer.statusCode, answer.headers).flushHeaders();
      answer.pipe(response);
    });
    forwarded.on("error", () => response.destroy());
    response.on("close", () => forwarded.destroy());
    request.pipe(forwarded);
  });
  server.on("connection", trackSocket);
  server.on("upgrade", (request, socket) => {
    if (shop.intercept?.(request, socket)) return;
    const forwarded = net.connect(Number(upstream.port), upstream.hostname);
    trackSocket(forwarded);
    const headers = Object.entries(request.headers).map(([name, value]) => `${name}: ${value}\r\n`);
    forwarded.write(`GET ${request.url.slice(CHAT_PATH.length)} HTTP/1.1\r\n${headers.join("")}\r\n`);
    forwarded.pipe(socket).pipe(forwarded);
  });
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  shop.url = `http://localhost:${server.address().port}`;
  return shop;
}
