import { expect, it } from "vitest";
import { NEMESIS, type Op } from "../history/op.ts";
import { unreachedNodes } from "./unreached.ts";

const REFUSED = "GET /a: no connection (connect ECONNREFUSED)";
const read = (node: string, error?: string) => [
  { process: 0, type: "invoke", f: "read", node },
  { process: 0, f: "read", ...(error ? { type: "fail", error } : { type: "ok" }) },
];
const call = (f: string, value = {}) =>
  ["invoke", "ok"].map((type) => ({ process: NEMESIS, type, f, value }));
const verdictsOf = (parts: object[][]) => unreachedNodes({ events: [read("n1"), ...parts].flat() as Op[] });

it.each([
  ["has no port", [read("n2", "http: /a has no port; give the system ports")]],
  ["refuses connections", [read("n2", REFUSED)]],
  [
    "refuses connections after the recovery",
    [call("start-kill"), call("heal-all", { nodes: ["n1", "n2"], recovered: 1 }), read("n2", REFUSED)],
  ],
])("does not pass a run with a node that %s", (_, parts) => {
  expect(verdictsOf(parts)).toMatchObject([
    { validity: "unknown", reason: expect.stringContaining("reached n2 (") },
  ]);
});

it.each([
  ["gets no requests", []],
  ["refuses requests itself", [read("n2", "not the leader")]],
  ["was reached once", [read("n2", REFUSED), read("n2")]],
  ["got requests only during faults", [call("start-kill"), call("heal-kill"), read("n2", REFUSED)]],
  [
    "has been removed",
    [call("start-membership"), call("heal-all", { nodes: ["n1"], recovered: 1 }), read("n2", REFUSED)],
  ],
])("has no objection to a node that %s", (_, parts) => expect(verdictsOf(parts)).toEqual([]));
