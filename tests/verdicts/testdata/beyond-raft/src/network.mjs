// Clients and peers call a node in the same way: `POST /NAME` with a JSON body. Nodes are numbered from 1.
import http from "node:http";

const PORT = 4100;
const TIMEOUT_MS = 1000;
const hosts = process.env.HOSTS.split(",");
const agent = new http.Agent({ keepAlive: true });

export const ID = Number(process.env.ID);
export const NODES = hosts.map((_, i) => i + 1);

/** The request had no effect. */
export const REFUSED = { status: 503 };
/** The request may have taken effect, or may still do so. */
export const UNKNOWN = { status: 504 };
export const redirect = (node, name) => ({ status: 307, headers: { location: `http://${hosts[node - 1]}:${PORT}/${name}` } });

let handle;

function readJson(stream, use) {
  let text = "";
  stream.on("error", () => {}).on("data", (chunk) => (text += chunk));
  stream.on("end", () => use(text ? JSON.parse(text) : {}));
}

/** `respond` gets the name and the body of a request. It returns the response's body, and within it any status and headers. */
export function serve(respond) {
  handle = async (name, body) => ({ status: 200, ...(await respond(name, body)) });
  const server = http.createServer((request, response) =>
    readJson(request, async (given) => {
      const { status, headers, ...body } = await handle(request.url.slice(1), given);
      response.writeHead(status, { "content-type": "application/json", ...headers }).end(JSON.stringify(body));
    }),
  );
  server.listen(PORT);
}

/** Resolves to the body of the response, or to undefined if the node refused or did not respond in time. */
export function call(node, name, body = {}) {
  if (node === ID) return handle(name, body).then((reply) => (reply.status === 200 ? reply : undefined));
  return new Promise((resolve) => {
    const finish = (reply) => {
      clearTimeout(timer);
      resolve(reply);
    };
    const request = http.request({ agent, host: hosts[node - 1], port: PORT, method: "POST", path: `/${name}` }, (response) =>
      readJson(response, (reply) => finish(response.statusCode === 200 ? reply : undefined)),
    );
    const timer = setTimeout(() => finish(void request.destroy()), TIMEOUT_MS);
    request.on("error", () => finish()).end(JSON.stringify(body));
  });
}

export const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
