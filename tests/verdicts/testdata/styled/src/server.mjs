// A replicated map that is meant to be linearizable. Its variables choose a style, which must not change a verdict.
import { call, oneWay, rpc, serve } from "./network.mjs";
import { Raft, REFUSED, UNKNOWN } from "./raft.mjs";
import { Storage } from "./storage.mjs";

const { ID, HOSTS, FOLLOWERS, MESSAGES, ELECTION_MS, SNAPSHOT_EVERY } = process.env;
const PORT = 4100;
const FORWARDING_MS = 8000;
const hosts = HOSTS.split(",");
const electionMs = Number(ELECTION_MS);

const raft = new Raft({
  id: Number(ID),
  storage: new Storage(hosts.map((_, i) => i + 1)),
  send: (MESSAGES === "rpc" ? rpc : oneWay)(hosts, Math.max(electionMs, 1000), (message) => raft.receive(message)),
  electionMs,
  snapshotEvery: Number(SNAPSHOT_EVERY),
});

async function passOn({ method, url, headers }, body) {
  const host = hosts[raft.leader - 1];
  if (FOLLOWERS === "refuse" || host === undefined || headers.via) return { ...REFUSED, error: "not the leader" };
  if (FOLLOWERS === "redirect") return { status: 307, headers: { location: `http://${host}:${PORT}${url}` } };
  const reply = await call({ host, port: PORT, method, path: url, headers: { via: ID } }, body, FORWARDING_MS);
  return reply ?? UNKNOWN;
}

serve(PORT, (request, body) => {
  const [, route, name] = request.url.split("/");
  if (route === "status") return { role: raft.role, term: raft.term };
  if (route === "snapshot") return raft.takeSnapshot();
  if (raft.role !== "leader") return passOn(request, body);
  if (route === "members") return raft.setMember(Number(name), request.method === "PUT");
  if (route === "transfer") return raft.transfer(Number(name));
  if (route !== "kv") return { status: 404 };
  return request.method === "GET" ? raft.read(name) : raft.propose({ key: name, value: body.value });
});
