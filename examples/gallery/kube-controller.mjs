// Gives each ConfigMap with the label "owner" a child. With `bug`, it marks the owner as done before the child exists.
import { appendFileSync, statSync } from "node:fs";
import { createServer } from "node:http";
import { request } from "node:https";
import { createInterface } from "node:readline";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const { urls, tls, lists, bug, listen, directory } = JSON.parse(process.env.SETTINGS);
let maps;
let known;

/** Each start and each error leads to the next API server, as behind a load balancer. */
function nextServer() {
  appendFileSync(`${directory}/turns`, ".");
  return urls[(statSync(`${directory}/turns`).size - 1) % urls.length];
}

async function send(method, path, body, timeout = 2000) {
  const response = await new Promise((resolve, reject) => {
    const options = { method, ...tls, signal: AbortSignal.timeout(timeout) };
    request(maps + path, options, resolve)
      .on("error", reject)
      .end(JSON.stringify(body));
  });
  const exists = method === "POST" && response.statusCode === 409;
  if (response.statusCode >= 300 && !exists) throw new Error(`${method}: ${response.statusCode}`);
  return response;
}

async function reconcile(owner) {
  const { name } = owner.metadata;
  known.add(name);
  if (owner.data?.done) return;
  const done = { ...owner, data: { done: "yes" } };
  if (bug) await json(await send("PUT", `/${name}`, done));
  await json(await send("POST", "", { metadata: { name: `${name}-child` } }));
  if (!bug) await json(await send("PUT", `/${name}`, done));
}

createServer((_, response) => {
  response
    .writeHead(known ? 200 : 503, { "content-type": "application/json" })
    .end(String(known?.size ?? null));
}).listen(8080, listen);

for (; ; await sleep(200))
  try {
    maps = `${nextServer()}/api/v1/namespaces/default/configmaps`;
    const list = await json(
      await send("GET", `?${lists === "any" ? "resourceVersion=0&" : ""}labelSelector=owner`),
    );
    known = new Set(list.items.map(({ metadata }) => metadata.name));
    for (const owner of list.items) await reconcile(owner);
    const watch = `?watch=1&resourceVersion=${list.metadata.resourceVersion}&labelSelector=owner`;
    // A watch that this loop has left still ends with an error.
    const lines = createInterface(await send("GET", watch, undefined, 10_000)).on("error", () => {});
    for await (const line of lines) {
      const { type, object } = JSON.parse(line);
      if (type === "ADDED") await reconcile(object);
    }
  } catch (error) {
    console.log(`listing again after: ${error.message}`);
  }
