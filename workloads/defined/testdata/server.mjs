// Accounts in a file, with planted bugs. A deposit has an idempotency key.
import { closeSync, existsSync, fsyncSync, openSync, readFileSync, renameSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";

const bug = process.env.BUG;
const deposits = existsSync("deposits") ? JSON.parse(readFileSync("deposits", "utf8")) : [];

function sync(path, flag, text) {
  const file = openSync(path, flag);
  if (text !== undefined) writeSync(file, text);
  fsyncSync(file);
  closeSync(file);
}

function save() {
  sync("deposits.new", "w", JSON.stringify(deposits));
  renameSync("deposits.new", "deposits");
  sync(".", "r");
}

const balanceOf = (name) =>
  deposits.reduce((sum, { account, amount }) => (name === null || account === name ? sum + amount : sum), 0);

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, "http://host");
  if (pathname === "/balance") {
    const balance = balanceOf(searchParams.get("account"));
    return response.end(JSON.stringify(bug === "negative" && balance > 3 ? -balance : balance));
  }
  if (pathname !== "/deposit") return response.writeHead(404).end("no such route");
  const deposit = await json(request).catch(() => undefined);
  if (deposit === undefined) return response.writeHead(400).end();
  if (bug === "no-key" || !deposits.some(({ id }) => id === deposit.id)) deposits.push(deposit);
  if (bug !== "volatile") save();
  await sleep(100);
  return response.end();
}).listen(8080, process.env.LISTEN);
