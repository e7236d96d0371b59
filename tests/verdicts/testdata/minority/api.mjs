// A set in etcd, by its JSON gateway. Unless DRIVER is "pinned", it moves on to the next member after an error.
import { createServer } from "node:http";

const members = process.env.ETCD.split(",");
let current = 0;
const encoded = (text) => Buffer.from(text).toString("base64");

async function call(path, request) {
  const member = current;
  try {
    const options = { method: "POST", body: JSON.stringify(request), signal: AbortSignal.timeout(1_000) };
    const response = await fetch(`${members[member]}/v3/kv/${path}`, options);
    if (!response.ok) throw new Error(await response.text());
    return await response.json();
  } catch (error) {
    if (process.env.DRIVER !== "pinned") current = (member + 1) % members.length;
    throw error;
  }
}

async function respond({ method, url }) {
  if (method === "PUT") return call("put", { key: encoded(url), value: encoded(url.slice(1)) }).then(() => null);
  const { kvs = [] } = await call("range", { key: encoded("/"), range_end: encoded("0") });
  return kvs.map(({ value }) => Buffer.from(value, "base64").toString());
}

createServer((request, response) =>
  respond(request).then(
    (body) => response.setHeader("content-type", "application/json").end(JSON.stringify(body)),
    (error) => response.writeHead(503).end(error.message),
  ),
).listen(8080);
