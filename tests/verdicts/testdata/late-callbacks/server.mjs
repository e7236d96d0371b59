// A correct store of one node, with a file for each key and a cache that only reads fill.
import fs from "node:fs/promises";
import http from "node:http";

const cache = new Map();
/** Counts the writes, so that a read can tell whether one has overtaken it. */
let version = 0;
let writing = Promise.resolve();

async function read(key) {
  for (let last; last !== writing; ) await (last = writing);
  if (cache.has(key)) return cache.get(key);
  const before = version;
  const value = JSON.parse(await fs.readFile(key, "utf8").catch(() => "null"));
  if (version === before) cache.set(key, value);
  return value;
}

async function write(key, text) {
  version++;
  cache.delete(key);
  await fs.writeFile("new", text);
  await fs.rename("new", key);
}

http
  .createServer(async (request, response) => {
    const [, key, text] = request.url.split("/");
    const value = await (text ? (writing = writing.then(() => write(key, text))) : read(key));
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify({ value }));
  })
  .listen(8080);
