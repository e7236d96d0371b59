// A service with work outside of requests, and its store. The first argument names a mistake, or is "right" or "store".
import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";

const [, , form] = process.argv;
const ids = (notes) => notes.map(({ id }) => id);
const serve = (routes) =>
  createServer(async (request, response) => {
    const [, name, value] = request.url.split(/[/?]/);
    try {
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify((await routes[name](value)) ?? null));
    } catch {
      response.writeHead(503).end();
    }
  }).listen(8080);

if (form === "store") {
  const state = { notes: [], archived: [], turns: 0 };
  const old = () => state.notes.filter(({ at }) => Date.now() - at > 3_600_000).map(({ id }) => id);
  const drop = (id) => void (state.notes = state.notes.filter((note) => note.id !== id));
  serve({
    add: (id) => void state.notes.push({ id, at: Date.now() }),
    greeting: () => "hello",
    turn: () => void state.turns++,
    old,
    archive: (id) => void (state.archived.includes(id) || state.archived.push(id)),
    drop,
    all: () => ({ ...state, notes: ids(state.notes) }),
    ids: () => ids(state.notes),
  });
} else {
  const call = async (method, path) => {
    const response = await fetch(`${process.env.STORE}/${path}`, { method, signal: AbortSignal.timeout(5_000) });
    if (!response.ok) throw new Error(`the store says ${response.status}`);
    return response.json();
  };
  // The right form exits if it cannot start, and relies on being restarted.
  const greeting = await call("GET", "greeting").catch((error) => {
    if (form !== "swallowed-at-start") throw error;
  });
  // These forms poll the notes, and not all use what they have seen.
  let polled = [];
  if (form.startsWith("polls"))
    setInterval(async () => (polled = await call("GET", "ids").catch(() => polled)), 15_000);
  // Its first turn comes just after a run without operations has ended.
  if (form === "polls-and-sweeps") setInterval(() => call("POST", "turn").catch(() => {}), 36_000);
  serve({
    add: (id) => (form === "polls-for-writes" && polled.length > 0 ? false : call("POST", `add?${id}`)),
    all: async () => (form === "polls-for-reads" ? polled : { greeting, ...(await call("GET", "all")) }),
  });
  // Once an hour, it archives the notes that are over an hour old.
  for (;;) {
    await sleep(3_600_000);
    try {
      for (const id of await call("GET", "old"))
        for (const step of form === "dropped-first" ? ["drop", "archive"] : ["archive", "drop"])
          await call("POST", `${step}?${id}`);
      await call("POST", "turn");
    } catch {
      if (form === "timer-gives-up") break;
    }
  }
}
