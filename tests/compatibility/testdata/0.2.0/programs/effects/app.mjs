// A queue of jobs in a file, with a worker that calls the outside world. BUG plants a mistake.
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const { BUG, LISTEN, MAIL } = process.env;
const state = existsSync("state") ? JSON.parse(readFileSync("state", "utf8")) : { rows: [], pending: [] };

function sync(path, flag, text) {
  const file = openSync(path, flag);
  if (text !== undefined) writeSync(file, text);
  fsyncSync(file);
  closeSync(file);
}

function save() {
  sync("state.new", "w", JSON.stringify(state));
  renameSync("state.new", "state");
  sync(".", "r");
}

async function send(id) {
  const headers = BUG === "no-key" ? {} : { "idempotency-key": id };
  const request = {
    method: "POST",
    headers,
    body: JSON.stringify({ id }),
    signal: AbortSignal.timeout(1000),
  };
  await (await fetch(`${MAIL}/send`, request)).json();
}

let working = false;
async function work() {
  if (working) return;
  working = true;
  while (state.pending.length > 0) {
    const sent = await send(state.pending[0]).then(
      () => true,
      () => sleep(200, false),
    );
    if (sent || BUG === "no-retry") state.pending.shift();
    save();
  }
  working = false;
}

createServer(async (request, response) => {
  if (request.method === "GET") return response.end(JSON.stringify(state.rows));
  const { id } = await json(request).catch(() => ({}));
  if (BUG === "send-first") await send(id).catch(() => {});
  if (id !== undefined && !state.rows.includes(id)) {
    state.rows.push(id);
    state.pending.push(id);
    save();
  }
  void work();
  return response.end();
}).listen(8080, LISTEN);
void work();
