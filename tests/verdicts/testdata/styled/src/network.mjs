// Two ways for messages to travel. Each takes `receive`, which returns the reply, and returns `send`.
import http from "node:http";
import net from "node:net";

const PEER_PORT = 4200;
const agent = new http.Agent({ keepAlive: true });

function readJson(stream, use) {
  let text = "";
  stream.on("error", () => {}).on("data", (chunk) => (text += chunk));
  stream.on("end", () => use(text ? JSON.parse(text) : undefined));
}

/** `respond` gives the body, and within it any status and headers. */
export function serve(port, respond) {
  const server = http.createServer((request, response) =>
    readJson(request, async (given) => {
      const { status = 200, headers, ...body } = (await respond(request, given)) ?? {};
      response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(body));
    }),
  );
  server.listen(port);
}

/** Resolves to the response in the form that `serve` takes, or to undefined if there was none. */
export function call(options, body, timeoutMs) {
  return new Promise((resolve) => {
    const request = http.request({ agent, ...options }, (response) =>
      readJson(response, (reply) => {
        clearTimeout(timer);
        resolve({ ...reply, status: response.statusCode });
      }),
    );
    const timer = setTimeout(() => resolve(void request.destroy()), timeoutMs);
    request.on("error", () => resolve(clearTimeout(timer))).end(JSON.stringify(body));
  });
}

/** A request over HTTP, whose response is its reply. */
export function rpc(hosts, timeoutMs, receive) {
  serve(PEER_PORT, (_, message) => receive(message));
  return async (to, message) => {
    const reply = await call({ host: hosts[to - 1], port: PEER_PORT, method: "POST", path: `/${message.type}` }, message, timeoutMs);
    if (reply?.type) receive(reply);
  };
}

/** Lines of JSON over TCP. A sender cannot tell that its connection is stuck, so it renews it regularly. */
export function oneWay(hosts, timeoutMs, receive) {
  const sockets = new Map();
  const send = (to, message) => {
    if (!sockets.get(to)?.writable) {
      const socket = net.connect({ port: PEER_PORT, host: hosts[to - 1], noDelay: true }).on("error", () => {});
      setTimeout(() => socket.end(), timeoutMs);
      setTimeout(() => socket.destroy(), 2 * timeoutMs);
      sockets.set(to, socket.resume());
    }
    sockets.get(to).write(`${JSON.stringify(message)}\n`);
  };
  const server = net.createServer((socket) => {
    let text = "";
    socket.on("error", () => {}).on("data", (chunk) => {
      const lines = (text + chunk).split("\n");
      text = lines.pop();
      for (const message of lines.map((line) => JSON.parse(line))) {
        const reply = receive(message);
        if (reply) send(message.from, reply);
      }
    });
  });
  server.listen(PEER_PORT);
  return send;
}
