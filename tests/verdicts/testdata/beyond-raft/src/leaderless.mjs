// Every node has a replica of every key, and coordinates the requests that it gets. Reads and writes go to a majority, as in
// the algorithm of Attiya, Bar-Noy and Dolev. A delete writes a tombstone, which an operator's repair purges.
//
// Each purge begins a new generation. A replica refuses entries from requests of an older generation, since a purged
// tombstone can no longer hide them. A version begins with the generation, so that a new write wins over a tombstone that
// only some replicas have purged.
import { Journal } from "./journal.mjs";
import { call, ID, NODES, REFUSED, serve, UNKNOWN } from "./network.mjs";

const MAJORITY = Math.floor(NODES.length / 2) + 1;

/** An entry is { version, value }, and a tombstone is an entry whose value is null. */
const journal = new Journal({ generation: 0, boots: 0, entries: {} }, (state, { entries, purged = [], ...rest }) => {
  Object.assign(state, rest);
  Object.assign(state.entries, entries);
  for (const key of purged) delete state.entries[key];
});
const { state } = journal;
journal.save({ boots: state.boots + 1 });
let writes = 0;

/** Whether the first entry is newer than the second. A missing entry is the oldest. */
function isNewer(entry, other) {
  if (entry === undefined || other === undefined) return entry !== undefined;
  const i = entry.version.findIndex((part, i) => part !== other.version[i]);
  return i >= 0 && entry.version[i] > other.version[i];
}

const select = (entries, wanted) => Object.fromEntries(Object.entries(entries).filter(([key, entry]) => wanted(entry, key)));

function newestOf(replies) {
  const newest = {};
  for (const { entries } of replies) Object.assign(newest, select(entries, (entry, key) => isNewer(entry, newest[key])));
  return newest;
}

function enter(generation) {
  if (generation > state.generation) journal.save({ generation });
}

const replica = {
  fetch({ generation, key, prefix }) {
    enter(generation);
    const entries = key === undefined ? select(state.entries, (_, each) => each.startsWith(prefix)) : { [key]: state.entries[key] };
    return { generation: state.generation, entries };
  },
  store({ generation, entries }) {
    enter(generation);
    if (generation < state.generation) return REFUSED;
    const newer = select(entries, (entry, key) => isNewer(entry, state.entries[key]));
    if (Object.keys(newer).length > 0) journal.save({ entries: newer });
  },
  purge({ generation, tombstones }) {
    enter(generation);
    journal.save({ purged: Object.keys(tombstones).filter((key) => !isNewer(state.entries[key], tombstones[key])) });
    journal.compact();
  },
};

/** Calls all replicas. Resolves to the first `needed` responses, or to undefined if there will not be so many. */
function gather(needed, name, body) {
  return new Promise((resolve) => {
    const replies = [];
    const calls = NODES.map(async (node) => {
      const reply = await call(node, name, body);
      if (reply && replies.push(reply) === needed) resolve([...replies]);
    });
    Promise.all(calls).then(() => resolve(undefined));
  });
}

/** The first phase of every request. It is repeated if a replica knows of a later generation. */
async function query(needed, keys) {
  const { generation } = state;
  const replies = await gather(needed, "fetch", { generation, ...keys });
  if (!replies) return undefined;
  const latest = Math.max(...replies.map((reply) => reply.generation));
  if (latest === generation) return { generation, replies, newest: newestOf(replies) };
  enter(latest);
  return query(needed, keys);
}

/** Read repair: what a read returns must be on a majority, or a later read could miss it. */
async function readEntries(keys) {
  const found = await query(MAJORITY, keys);
  if (!found) return undefined;
  const { generation, replies, newest } = found;
  const entries = select(newest, (entry, key) => replies.some((reply) => isNewer(entry, reply.entries[key])));
  if (Object.keys(entries).length > 0 && !(await gather(MAJORITY, "store", { generation, entries }))) return undefined;
  return newest;
}

const coordinator = {
  async read({ key }) {
    const entries = await readEntries({ key });
    return entries ? { value: entries[key]?.value ?? null } : REFUSED;
  },
  async scan({ prefix }) {
    const entries = await readEntries({ prefix });
    return entries ? { value: Object.values(entries).flatMap(({ value }) => value ?? []) } : REFUSED;
  },
  async write({ key, value }) {
    const found = await query(MAJORITY, { key });
    if (!found) return REFUSED;
    const { generation, newest } = found;
    const counter = (newest[key]?.version[1] ?? 0) + 1;
    // The last three parts make the version unique.
    const entries = { [key]: { version: [generation, counter, ID, state.boots, ++writes], value } };
    return (await gather(MAJORITY, "store", { generation, entries })) ? {} : UNKNOWN;
  },
  delete: ({ key }) => coordinator.write({ key, value: null }),
  /** Brings all replicas up to date. Only then can no replica have a value that a tombstone hides. */
  async repair() {
    const found = await query(NODES.length, { prefix: "" });
    if (!found) return REFUSED;
    const { generation, newest } = found;
    if (!(await gather(NODES.length, "store", { generation, entries: newest }))) return UNKNOWN;
    const tombstones = select(newest, ({ value }) => value === null);
    return (await gather(NODES.length, "purge", { generation: generation + 1, tombstones })) ? {} : UNKNOWN;
  },
};

serve((name, body) => (replica[name] ?? coordinator[name] ?? (() => ({ status: 404 })))(body));
