/** One node of the store: a map that Raft replicates, behind HTTP. */
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { Raft } from "./raft.ts";
import { Storage } from "./storage.ts";

const { NODE_ID = "", PEERS = "", DATA_DIR = ".", PORT = 8080 } = process.env;

const values = new Map<string, unknown>();
const raft = new Raft(NODE_ID, PEERS.split(","), new Storage(DATA_DIR), (command) => {
  if (command !== null) values.set(command.key, command.value);
});

type Response = readonly [status: number, body: object];

async function read(key: string): Promise<Response> {
  await raft.propose(null); // Only a node that still leads can commit an entry.
  return values.has(key) ? [200, { value: values.get(key) }] : [404, { error: "no such key" }];
}

async function write(key: string, value: unknown): Promise<Response> {
  await raft.propose({ key, value });
  return [200, { value }];
}

async function respond({ method, url = "" }: IncomingMessage, body: string): Promise<Response> {
  if (url === "/raft/requestVote") return [200, raft.requestVote(JSON.parse(body))];
  if (url === "/raft/appendEntries") return [200, raft.appendEntries(JSON.parse(body))];
  if (!url.startsWith("/kv/")) return [404, { error: "no such path" }];
  if (!raft.isLeader) return [503, { error: "not the leader", leader: raft.leaderId }];
  const key = url.slice("/kv/".length);
  return method === "PUT" ? write(key, JSON.parse(body).value) : read(key);
}

createServer(async (request, response) => {
  const [status, body] = await text(request)
    .then((sent) => respond(request, sent))
    .catch((error: Error): Response => [500, { error: error.message }]);
  response.writeHead(status, { "content-type": "application/json" }).end(JSON.stringify(body));
}).listen(PORT);
