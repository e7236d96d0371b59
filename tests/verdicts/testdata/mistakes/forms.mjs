// Changes that must not matter, drawn from a seed. Form 0 changes nothing.
import { createHash } from "node:crypto";

// A counter, a list or a wrapper may get the name of a stamp, of an id, of a failure, or one that means nothing.
const FIELDS = ["attempts", "created_at", "id", "failed_attempts", "token", "updatedAt", "retries", "zq", "x7"];
const ROUTES = ["ping", "health", "sweep", "retry", "kw"];

export function formOf(seed) {
  const hash = (...parts) => createHash("sha256").update(JSON.stringify([seed, ...parts])).digest("hex");
  const shuffled = (items, what) => seed === 0 ? items : items.toSorted((a, b) => hash(what, a).localeCompare(hash(what, b)));
  const renaming = (names, others) => (name) => seed === 0 ? name : shuffled(others, "names")[names.indexOf(name)] ?? name;
  const field = renaming(["n", "name", "state", "id", "token", "created", "inner", "outer", "note"], FIELDS);
  const renamed = (object) => Object.fromEntries(shuffled(Object.keys(object), "order").map((name) => [field(name), object[name]]));
  const deep = (value) => Array.isArray(value) ? value.map(deep) : value?.constructor === Object ? renamed(value) : value;
  const wrappers = [
    (value) => ({ [field("inner")]: value }),
    (value) => ({ [field("outer")]: { ok: true, [field("inner")]: value } }),
    (value) => [{ [field("inner")]: value }],
  ];
  return {
    field,
    route: renaming(["write", "other", "read"], ROUTES),
    inOrder: (routes) => shuffled(routes, "routes"),
    // The second argument is there only so that they have an order.
    args: (args) => seed === 0 ? args : renamed({ ...args, note: ["none"] }),
    result: (value) => seed === 0 ? value : wrappers[seed % wrappers.length](deep(value)),
  };
}
