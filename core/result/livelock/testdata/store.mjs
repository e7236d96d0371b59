// A register on n1. The other nodes pull its log, one entry at a time, and are ready once they have all of it.
// With LOOP set, a node that has restarted asks for a snapshot, and then forgets that it has installed it.
import { existsSync, writeFileSync } from "node:fs";
import http from "node:http";
import net from "node:net";
import { createInterface } from "node:readline";

const { NAME, LISTEN, PRIMARY, DIRECTORY, LOOP } = process.env;
const ENTRIES = 600;
const hasRestarted = existsSync(`${DIRECTORY}/started`);
writeFileSync(`${DIRECTORY}/started`, "");
const values = new Map();
let applied = NAME === "n1" || !hasRestarted ? ENTRIES : 0;

function onLines(socket, handle) {
  createInterface({ input: socket.setNoDelay() })
    .on("line", handle)
    .on("error", () => {});
}

if (NAME === "n1")
  net.createServer((socket) => onLines(socket, (line) => socket.write(`${line}\n`))).listen(7000, LISTEN);
else if (applied < ENTRIES) {
  const socket = net.connect(7000, PRIMARY);
  const pull = () => socket.write(LOOP ? "snapshot\n" : `entry ${applied + 1}\n`);
  onLines(socket, (line) => {
    console.log(new Date().toISOString(), line === "snapshot" ? "installed the snapshot" : "got an entry");
    if (line !== "snapshot") applied++;
    if (applied < ENTRIES) pull();
  });
  pull();
}

http
  .createServer(async (request, response) => {
    const [, verb, key, value] = request.url.split("/");
    response.setHeader("content-type", "application/json");
    if (applied < ENTRIES || (verb !== "ready" && NAME !== "n1")) {
      console.log("cannot serve", verb);
      return response.writeHead(503).end("null");
    }
    if (verb === "write") values.set(key, value);
    response.end(values.get(key) ?? "null");
  })
  .listen(8000, LISTEN);
