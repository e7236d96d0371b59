/**
 * Half of the threads change keys and compact; the others back up all keys page by page at one revision, restore
 * the backup beside the original in one transaction, read it again, and discard it. What etcd's own snapshots give on top, the
 * whole database as a file, no client of this interface can ask for.
 */
import { z } from "zod";
import { type Evidence, revisions } from "../../../checkers/etcd/revisions.ts";
import { type Entry, type SnapshotSignature, snapshotChecker } from "../../../checkers/etcd/snapshot.ts";
import type { Client } from "../../../core/client.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import type { Operation } from "../../../core/history/history.ts";
import { int } from "../../../core/plan/bounds.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { finalReads } from "../../final-reads.ts";
import { natural } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, ok } from "../client/outcome.ts";
import type { KeyValue } from "../client/request.ts";
import { keysUnder, sendRead, sendWrite, txn } from "../requests.ts";
import {
  changeFunctions,
  changeHandlers,
  changeOptions,
  drawChange,
  evidenceOfChange,
  NO_EVIDENCE,
  type Pool,
  sightsOf,
} from "./changes.ts";

const Options = z.strictObject({
  keys: int(1, 100).default(20).describe("keys in the pool; a restore is one transaction, which etcd limits"),
  page: int(1, 1_000).default(5).describe("keys fetched by one request of a backup"),
  pinned: z.boolean().default(true).describe("all pages are read at the revision of the first"),
  ...changeOptions,
});
type Options = z.infer<typeof Options>;

const PREFIX = "snapshot/";

/** Among the keys of a backup, but not one of them. */
const MARK = "mark";

/** The id of the final backup. It must succeed, so it is one request: on a slow network, many pages outlast the timeout. */
const FINAL = 0;

const STEPS = ["backup", "restore", "verify", "discard"] as const;
type Step = (typeof STEPS)[number];

/** What one thread is about to do. Its values and backups are its own number plus multiples of the concurrency. */
type Memory = {
  readonly next: number;
  readonly head: number;
  readonly step: Step;
};

export const snapshot: WorkloadFactory<KvApi> = {
  name: "snapshot",
  summary:
    "backs up all keys under load, restores them and reads them again: the backup holds all data of one revision",
  narrow: { page: 1 },
  swarm: { options: { keys: [5, 20], page: [1, 5], compactions: [0, 0.02, 0.1] } },
  create({ options, concurrency }) {
    const parsed = parseOptions("snapshot", Options, options);
    const keys = Array.from({ length: parsed.keys }, (_, i) => `k${String(i).padStart(2, "0")}`);
    const pool: Pool = { ...parsed, keys, lag: 10 };
    const fresh: Memory = { next: 1, head: 1, step: "backup" };
    return untyped<SnapshotSignature, KvApi>({
      name: "snapshot",
      functions: () => {
        const step = { argument: z.strictObject({ id: natural }), example: { id: 1 } };
        return { ...changeFunctions(pool), backup: step, restore: step, verify: step, discard: step };
      },
      generator: eachThread(stateful<SnapshotSignature, Memory>(fresh, traffic(pool, concurrency))),
      final: finalReads({ f: "backup", value: { id: FINAL } }),
      checkers: [
        revisions((operation: Operation<SnapshotSignature>) => evidenceOf(operation, pool)),
        snapshotChecker,
      ],
      open: (api) => open(api, parsed),
    });
  },
};

function traffic(pool: Pool, concurrency: number): Behaviour<SnapshotSignature, Memory> {
  return {
    draw(memory, thread, random) {
      const { next, head, step } = memory;
      const number = thread + next * concurrency;
      const writes = concurrency === 1 ? step === "backup" && random.chance(0.7) : thread % 2 === 0;
      if (!writes) return { call: { f: step, value: { id: number } }, memory };
      const call = drawChange(pool, number, head, random);
      return { call, memory: call.f === "put" ? { ...memory, next: next + 1 } : memory };
    },
    learn(memory, event) {
      if (event.type === "invoke") return memory;
      if (event.f === "put" || event.f === "delete")
        return event.type === "ok" ? { ...memory, head: event.value.revision } : memory;
      if (event.f === "compact") return memory;
      const following = STEPS[STEPS.indexOf(event.f) + 1];
      // One backup after another; what failed on the way is left behind.
      if (event.type !== "ok" || following === undefined)
        return { ...memory, next: memory.next + 1, step: "backup" };
      return { ...memory, step: following };
    },
  };
}

function open(api: KvApi, options: Options): Client<SnapshotSignature> {
  let backup: { readonly id: number; readonly entries: readonly Entry[] } | undefined;
  /** The backup that was restored last, for certain: of any other, nobody could say what should be there. */
  let restoredId: number | undefined;
  return {
    invoke: {
      ...changeHandlers(api, PREFIX),
      backup: ({ id }) =>
        attemptRead(async () => {
          const taken = await readPages(api, id === FINAL ? 0 : options.page, options.pinned);
          backup = { id, entries: taken.entries };
          return ok(taken);
        }),
      async restore({ id }) {
        if (backup?.id !== id) return { type: "fail", error: `there is no backup ${id}` };
        const entries = restored(id, backup.entries);
        const request = txn(entries.map(({ key, value }) => ({ kind: "put", key, value: String(value) })));
        return sendWrite(api, request, ({ header }) => {
          restoredId = id;
          return { revision: header.revision, entries };
        });
      },
      async verify({ id }) {
        if (restoredId !== id) return { type: "fail", error: `backup ${id} was not restored` };
        return sendRead(api, { kind: "range", ...keysUnder(placeOf(id)) }, ({ kvs, header }) => ({
          revision: header.revision,
          entries: kvs.map((kv) => entryOf(kv, placeOf(id))).filter(({ key }) => key !== MARK),
        }));
      },
      discard({ id }) {
        if (restoredId === id) restoredId = undefined;
        const request = { kind: "delete-range", ...keysUnder(placeOf(id)), prevKv: true } as const;
        return sendWrite(api, request, ({ prevKvs, header }) => ({
          revision: header.revision,
          deleted: prevKvs.map(({ key }) => key),
        }));
      },
    },
    close: () => api.close(),
  };
}

async function readPages(
  api: KvApi,
  limit: number,
  pinned: boolean,
): Promise<SnapshotSignature["backup"]["out"]> {
  const entries: Entry[] = [];
  let revision: number | undefined;
  for (let key = PREFIX; ;) {
    const at = revision === undefined || !pinned ? {} : { revision };
    const { kvs, more, header } = await api.request({
      kind: "range",
      ...keysUnder(PREFIX),
      key,
      limit,
      ...at,
    });
    revision ??= header.revision;
    for (const kv of kvs) entries.push(entryOf(kv, PREFIX));
    const last = kvs.at(-1);
    if (!more || last === undefined) return { revision, entries };
    key = `${last.key}\0`;
  }
}

function placeOf(id: number): string {
  return `restored/${id}/`;
}

/** The entries under their new keys, and a mark that makes even an empty backup a change. */
function restored(id: number, backup: readonly Entry[]) {
  const place = placeOf(id);
  return [{ key: place + MARK, value: id }, ...backup.map(({ key, value }) => ({ key: place + key, value }))];
}

function entryOf({ key, value, modRevision, createRevision, version }: KeyValue, prefix: string): Entry {
  return { key: key.slice(prefix.length), value: Number(value), modRevision, createRevision, version };
}

function evidenceOf(operation: Operation<SnapshotSignature>, pool: Pool): Evidence {
  if (operation.f === "put" || operation.f === "delete" || operation.f === "compact")
    return evidenceOfChange(operation);
  const nothing: Evidence = { ...NO_EVIDENCE, revision: operation.output?.revision };
  switch (operation.f) {
    case "backup": {
      const { output } = operation;
      return output === undefined
        ? nothing
        : { ...nothing, sees: sightsOf(pool, output.entries, output.revision) };
    }
    case "restore":
      return { ...nothing, changes: operation.output?.entries ?? restored(operation.input.id, []) };
    case "discard": {
      const deleted = operation.output?.deleted ?? [placeOf(operation.input.id) + MARK];
      return { ...nothing, changes: deleted.map((key) => ({ key, value: null })) };
    }
    case "verify": {
      if (operation.output === undefined) return nothing;
      const { entries, revision: at } = operation.output;
      const place = placeOf(operation.input.id);
      return { ...nothing, sees: entries.map((entry) => ({ ...entry, key: place + entry.key, at })) };
    }
  }
}
