/** Scripts may make legal requests that no generator draws. A correct store passes them. */
import { expect, it } from "vitest";
import { resolve } from "../../src/run/resolve.ts";
import { play } from "../../src/search/shrink/testing/shrinking.ts";

const put = (key, value) => ({ f: "put", value: { key, value } });
const api = (request) => ({ f: "kv", value: { request } });
const DELETE = { type: "delete", key: "watch/a" };
const BY_VALUE = { kind: "range", key: "a", rangeEnd: "z", sortTarget: "value", limit: 1 };

it.each([
  ["watch", [put("watch/a", "1"), { f: "txn", value: { changes: [DELETE, DELETE] } }]],
  ["kv", [put("kv/0", "1"), { f: "compact", value: 0 }]],
  [
    "kv",
    [
      { f: "grant", value: "9" },
      { f: "put", value: { key: "kv/0", value: "1", lease: "9" } },
      { f: "txn", value: { compare: [{ key: "kv/0", target: "lease", operator: "<", operand: "10" }] } },
    ],
  ],
  [
    "api",
    [
      ...["a", "b", "c"].map((key, i) => api({ kind: "put", key, value: `${3 - i}` })),
      api(BY_VALUE),
      api({ ...BY_VALUE, minModRevision: 1 }),
    ],
  ],
])("passes a script of %s (%#)", async (workload, script) => {
  const { result } = await play(resolve({ nodes: 1, workload, script }));
  expect(result).toMatchObject({ validity: "valid" });
});

it("refuses a range of kv that sorts without an order", async () => {
  const script = [{ f: "range", value: { key: "kv/0", end: "kv0", sortTarget: "value" } }];
  await expect(async () => play(resolve({ nodes: 1, workload: "kv", script }))).rejects.toThrow(
    "add sortOrder: ascend",
  );
});
