// A store with a watch: it appends each write to a log, and streams the writes of a key as lines of JSON.
// MISTAKE switches one mistake on.
import fs from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

const mistake = process.env.MISTAKE;
const file = fs.openSync("log", "a+");
const log = fs.readFileSync(file, "utf8").split("\n").slice(0, -1).map(JSON.parse);
const watchers = new Set();

function write(key, value) {
  const entry = { key, value, index: log.length + 1 };
  fs.writeSync(file, `${JSON.stringify(entry)}\n`);
  fs.fsyncSync(file);
  log.push(entry);
  for (const send of watchers)
    if (mistake === "reorders") setTimeout(send, Math.random() * 20, entry);
    else send(entry);
}

function watch(key, after, response) {
  const send = (entry) => entry.key === key && response.write(`${JSON.stringify(entry)}\n`);
  const catchUp = () => {
    response.write('{ "ready": true }\n');
    if (after) log.slice(mistake === "repeats" ? after - 1 : after).forEach(send);
  };
  const register = () => response.closed || watchers.add(send);
  response.on("close", () => watchers.delete(send));
  catchUp();
  if (mistake === "loses") setTimeout(register, 50);
  else register();
}

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, "http://store");
  const key = pathname.slice(1);
  if (request.method === "GET") return watch(key, Number(searchParams.get("after")), response);
  const body = await json(request).catch(() => undefined);
  if (body) write(key, body.value);
  response.end();
}).listen(4100);
