/** The anomalies of transactions, and what their consistency models promise, for whoever has not read the papers. */

/** Adya's and Elle's anomalies, as clauses; of cycles, their classes. */
const ANOMALIES: { readonly [name: string]: string } = {
  G0: "transactions overwrote each other in a circle",
  G1c: "transactions saw or overwrote each other's writes in a circle",
  "G-single": "a transaction missed a part of another that has to come before it",
  "G-nonadjacent": "transactions saw the writes of others in different orders",
  G2: "no order of the transactions explains what each of them read",
  G1a: "a transaction saw a write of one that had failed",
  G1b: "a transaction saw what another wrote and then overwrote itself",
  "garbage-read": "a transaction read a value that nobody had written",
  "duplicate-elements": "a transaction read an element twice that was appended once",
  "dirty-update": "a write took effect on top of one that had failed",
  "incompatible-order": "two transactions read the elements of a list in different orders",
  "future-read": "a transaction read what it wrote only later",
  internal: "a transaction did not see its own reads and writes",
  "lost-update": "two transactions changed the same version of a key, so one change was lost",
  "version-conflict": "what the store says of a version contradicts itself",
  "cyclic-versions": "versions of a key come before each other in a circle",
};
/** What the order besides the data is, by the end of a name. */
const ORDERS: { readonly [suffix: string]: string } = {
  process: ", by the order in which one client ran them",
  realtime: ", as one had ended before the other began",
};

const MODELS: { readonly [name: string]: string } = {
  "read-uncommitted": "Transactions that write the same keys take effect one after another.",
  "read-committed": "A transaction sees only what was committed, never what failed or was not final.",
  "cursor-stability": "What a transaction read and then writes was not changed by anybody in between.",
  "consistent-view": "A transaction that comes after another misses nothing of what that one wrote.",
  "parallel-snapshot-isolation":
    "A transaction sees one state of the data, and no two that write the same key run side by side.",
  "snapshot-isolation":
    "A transaction reads the state of one moment, and nobody else changes what it writes before it commits.",
  "repeatable-read": "Transactions seem to run one at a time, as far as they name the keys that they read.",
  serializable: "Transactions seem to run one at a time, in some order.",
  "strict-serializable":
    "Transactions seem to run one at a time, and one that begins after another has ended comes after it.",
};
const STRENGTHS: readonly (readonly [prefix: string, promise: string])[] = [
  ["strong-session-", " The order in which a client ran its own counts, too."],
  ["strong-", " One that begins after another has ended comes after it."],
];

/** What happened, as a clause; undefined for what is no anomaly of transactions. */
export function transactionAnomaly(name: string): string | undefined {
  const [, base = "", order = ""] = /^(.*?)(?:-item)?(?:-(process|realtime))?$/.exec(name) ?? [];
  const told = ANOMALIES[base];
  return told === undefined ? undefined : `${told}${ORDERS[order] ?? ""}`;
}

/** What the first of several models, separated by commas, promises; undefined for what is none. */
export function transactionPromise(guarantee: string): string | undefined {
  const [name = ""] = guarantee.split(", ");
  const [prefix, more] = STRENGTHS.find(([strength]) => name.startsWith(strength)) ?? ["", ""];
  const model = MODELS[name.slice(prefix.length)];
  return model === undefined ? undefined : `${model}${more}`;
}
