/** Workloads that use all of `kv`, and hold on every correct store with etcd's API. */
import assert from "node:assert/strict";
import { defineWorkload, type Kv, KvError, uniqueId } from "faultline";
import { counter } from "../../../../examples/cas-counter.ts";

const leases = defineWorkload({
  name: "own-leases",
  operations: ({ write }) => ({
    session: write({
      args: { key: uniqueId },
      async run({ kv }, { key }) {
        const lease = await kv.grant(60);
        await kv.put(key, "here", { lease });
        const isRenewed = await kv.keepAlive(lease);
        await kv.revoke(lease);
        return { isRenewed, isLeft: (await kv.get(key)) !== undefined };
      },
      invariant: {
        "a new lease can be renewed": ({ isRenewed }) => isRenewed,
        "a key ends with its lease": ({ isLeft }) => !isLeft,
      },
    }),
  }),
});

const watches = defineWorkload({
  name: "own-watches",
  operations: ({ write }) => ({
    follow: write({
      args: { id: uniqueId },
      async run({ kv }, { id }) {
        const watch = await kv.watch({ prefix: `${id}/` });
        await kv.put(`${id}/a`, "1");
        // This is the first key after those with the prefix.
        await kv.put(`${id}0`, "2");
        await kv.delete(`${id}/a`);
        const seen: string[] = [];
        for await (const { type, value } of watch) if (seen.push(`${type} ${value}`) === 2) break;
        return seen;
      },
      invariant: { "a watch reports the changes of its keys": (seen) => seen.join() === "put 1,delete " },
    }),
  }),
});

async function useKeys(kv: Kv, prefix: string): Promise<void> {
  const [a, b] = [`${prefix}a`, `${prefix}ü`];
  assert.equal(await kv.get(a), undefined);
  const first = await kv.put(a, "größe ✓");
  const entry = { key: a, value: "größe ✓", version: 1, createRevision: first, modRevision: first };
  assert.deepEqual(await kv.get(a), entry);
  assert.equal(await kv.update(b, (value) => `${value}`), true);
  assert.equal(await kv.update(b, (value) => `${value}!`), true);
  const values = (await kv.get({ prefix })).map(({ value }) => value);
  assert.deepEqual(values, ["größe ✓", "undefined!"]);
  assert.deepEqual(await kv.get({ prefix }, { revision: first }), [entry]);
  assert.ok((await kv.get({ prefix: "" })).some(({ key }) => key === b));
  const lost = await kv.txn({ if: [{ key: a, version: 0 }], then: [{ delete: a }], else: [{ get: a }] });
  assert.deepEqual([lost.succeeded, lost.entries], [false, [entry]]);
  const won = await kv.txn({
    if: [
      { key: a, value: "größe ✓" },
      { key: a, modRevision: first },
      { key: b, version: { above: 1 } },
      { key: b, value: { not: "" } },
      { key: a, createRevision: { below: first + 1 } },
    ],
    then: [{ put: a, value: "2" }, { delete: b }, { get: { prefix } }],
  });
  assert.deepEqual(won.entries, [{ ...entry, value: "2", version: 2, modRevision: won.revision }]);
  assert.deepEqual(await (await kv.watch(a, { from: first })).next(), { type: "put", ...entry });
  assert.equal(await kv.delete({ prefix }), 1);
}

async function useLease(kv: Kv, key: string): Promise<void> {
  const lease = await kv.grant(60);
  await kv.txn({ then: [{ put: key, value: "1", lease }] });
  await kv.update(key, () => "2");
  assert.equal((await kv.get(key))?.lease, lease);
  assert.ok(((await kv.timeToLive(lease)) ?? 0) > 30);
  await kv.revoke(lease);
  assert.deepEqual([await kv.keepAlive(lease), await kv.timeToLive(lease)], [false, undefined]);
  await assert.rejects(kv.revoke(lease), (error) => error instanceof KvError && error.code === "NOT_FOUND");
}

const methods = defineWorkload({
  name: "own-methods",
  setup: ({ kv }) => kv.put("prepared", "yes"),
  operations: ({ write }) => ({
    keys: write({ args: { id: uniqueId }, run: ({ kv }, { id }) => useKeys(kv, `${id}/`) }),
    lease: write({ args: { id: uniqueId }, run: ({ kv }, { id }) => useLease(kv, id) }),
  }),
  final: { read: async ({ kv }) => (await kv.get("prepared"))?.value, check: (value) => value === "yes" },
});

export const config = { workloads: [counter, leases, watches, methods] };
