// A store of numbers, and small services on it. They need no server but Node, so their cases are cheap.
import { randomBytes } from "node:crypto";
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const { STORE, MAIL } = process.env;
const right = process.env.RIGHT === "true";
async function call(method, url) {
  const response = await fetch(url, { method });
  if (!response.ok) throw new Error(`status ${response.status}`);
  return response.json();
}
const get = (key = "n") => call("GET", `${STORE}/get?key=${key}`);
const add = (by, key = "n", most = Infinity) => call("POST", `${STORE}/add?key=${key}&by=${by}&most=${most}`);
const mail = () => call("POST", `${MAIL}/send`);
const take = () => call("POST", `${STORE}/take`).catch(() => {});
if (process.argv[2] === "quick-worker") setInterval(take, 5_000);
const numbers = {};
let connections = 10;

const services = {
  store: {
    get: ({ key }) => numbers[key] ?? 0,
    add({ key, by, most }) {
      const sum = (numbers[key] ?? 0) + Number(by);
      if (sum <= Number(most)) numbers[key] = sum;
      return sum <= Number(most);
    },
    mark: () => !numbers.done && (numbers.due = true),
    take: () => !numbers.done && numbers.due === true && (numbers.done = true),
  },
  "last-seat": {
    read: async () => ({ sold: await get(), at: Date.now(), trace: randomBytes(3).toString("base64") }),
    write: async () => ({ sold: right ? await add(1, "n", 3) : (await get()) < 3 && (await add(1)) }),
  },
  "leaking-pool": {
    read: () => get(),
    async write() {
      if (connections === 0) throw new Error("no connection is free");
      connections--;
      await add(1).finally(() => right && connections++);
      if (!right) connections++;
    },
  },
  "queue-in-memory": {
    read: () => get(),
    async write({ id }) {
      const save = () => add(1, id === "id-1" ? "n" : id, 1).catch(() => sleep(100).then(save));
      if (right) await save();
      else void sleep(500).then(save);
    },
  },
  "swallowed-last-retry": {
    read: () => get(),
    async write() {
      for (let attempt = 0; attempt < 3; attempt++) if ((await add(1, "n", 1).catch(() => null)) !== null) return;
      if (right) throw new Error("not saved");
    },
  },
  // A job is due until a worker takes it, which a write wakes at once.
  "quick-worker": { read: () => get("done"), write: () => call("POST", `${STORE}/mark`).finally(() => void take()) },
  "resent-mail": { read: () => 0, write: async () => void (await mail().catch(mail)) },
  "double-refund": {
    async write({ id }) {
      await add(1, id);
      return { id };
    },
    refund: async ({ id }) => (right ? add(1, id, 2) : (await get(id)) === 1 && add(1, id)),
    read: ({ id }) => get(id),
  },
};

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, "http://service");
  try {
    const result = await services[process.argv[2]][pathname.slice(1)](Object.fromEntries(searchParams));
    response.writeHead(200, { "content-type": "application/json" }).end(JSON.stringify(result ?? null));
  } catch {
    response.writeHead(500).end();
  }
}).listen(8080);
