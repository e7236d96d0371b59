import { bugs } from "./bugs.mjs";
import { createServer } from "node:http";
import { text } from "node:stream/consumers";
import { Raft } from "./raft.mjs";
import { Storage } from "./storage.mjs";
const { NODE_ID = "", PEERS = "", DATA_DIR = ".", PORT = 8080 } = process.env;
const values = new Map();
const raft = new Raft(NODE_ID, PEERS.split(","), new Storage(DATA_DIR), (command) => {
  if (command !== null) values.set(command.key, command.value);
});
async function read(key) {
  if (!bugs.includes("stale")) await raft.propose(null);
  return values.has(key) ? [200, { value: values.get(key) }] : [404, { error: "no such key" }];
}
async function write(key, value) {
  await raft.propose({ key, value });
  return [200, { value }];
}
async function respond({ method, url = "" }, body) {
  if (url === "/raft/requestVote") return [200, raft.requestVote(JSON.parse(body))];
  if (url === "/raft/appendEntries") return [200, raft.appendEntries(JSON.parse(body))];
  if (!url.startsWith("/kv/")) return [404, { error: "no such path" }];
  if (!raft.isLeader) return [503, { error: "not the leader", leader: raft.leaderId }];
  const key = url.slice("/kv/".length);
  return method === "PUT" ? write(key, JSON.parse(body).value) : read(key);
}
createServer(async (request, response) => {
  const [status, body] = await text(request).then((sent) => respond(request, sent)).catch((error) => [500, { error: error.message }]);
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(PORT);
