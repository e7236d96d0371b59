// The first node holds the data, and the others copy it. HABITS lists what else the node does.
import { createServer } from "node:http";
import { connect, createServer as listen } from "node:net";
import { setPriority } from "node:os";
import { json } from "node:stream/consumers";

const { ID, FIRST, HABITS } = process.env;
const has = (habit) => HABITS.split(",").includes(habit);
let state = { applied: 0, data: {}, locks: {} };
if (has("nice")) setPriority(5);

// One byte goes back and forth several times for each request, like the repeated messages of quorum reads.
const waiting = [];
let echo;
if (ID === "1") listen({ noDelay: true }, (socket) => socket.on("error", () => {}).pipe(socket)).listen(4200);
function ping() {
  echo ??= connect({ host: FIRST, port: 4200, noDelay: true }).on("data", (bytes) => {
    for (const done of waiting.splice(0, bytes.length)) done();
  });
  echo.write("?");
  return new Promise((done) => waiting.push(done));
}

async function first(body) {
  return (await fetch(`http://${FIRST}:4100/`, { method: "POST", body: JSON.stringify(body) })).json();
}

async function answer(body) {
  const { f, key, value } = body;
  if (f === "state") {
    if (ID !== "1" && !has("stuck") && !(has("late") && process.uptime() < 10)) state = await first(body);
    return { ...state, role: ID === "1" ? "leader" : "follower", ...(has("lockless") && { locks: {} }) };
  }
  for (let i = 0; has("chatty") && i < 40; i++) await ping();
  if (ID !== "1") return first(body);
  if (f === "write") state = { applied: state.applied + 1, data: { ...state.data, [key]: value }, locks: { [key]: value } };
  return { value: state.data[key] ?? null };
}

createServer(async (request, response) => {
  try {
    const body = JSON.stringify(await answer(await json(request)));
    response.writeHead(200, { "content-type": "application/json" }).end(body);
  } catch {
    response.writeHead(500).end();
  }
}).listen(4100);
