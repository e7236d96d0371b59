/**
 * Half of the threads change keys; the others keep a copy of all of them, by one list and a watch from there on, over
 * lost connections and compactions. A copy that says it is of some revision must be what the store was then.
 */

import { z } from "zod";
import { type Evidence, revisions } from "../../../checkers/etcd/revisions.ts";
import { type Precondition, requiring } from "../../../checkers/preconditions.ts";
import {
  copyChecker,
  hasChangeAfter,
  lacksDelivery,
  type MirrorSignature,
  openCopies,
  PROGRESS_OF_WATCHES,
} from "../../../checkers/watch/copies.ts";
import { LONGEST_SILENCE } from "../../../checkers/watch/silence.ts";
import type { Client } from "../../../core/client.ts";
import { type Noter, noter } from "../../../core/cluster/client-notes.ts";
import { concat, concurrencyLimit, phases, untilOk } from "../../../core/generator/combinators.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import { sleep } from "../../../core/generator/timing.ts";
import type { History, Operation } from "../../../core/history/history.ts";
import type { Call, Nanos } from "../../../core/history/op.ts";
import { int } from "../../../core/plan/bounds.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import type { ReadBack, Workload, WorkloadFactory } from "../../../core/workload.ts";
import { isAwaited, isUndecided, oneEach } from "../../awaited-watches.ts";
import { FINAL_ATTEMPTS, finalReads } from "../../final-reads.ts";
import { PLAIN_READ } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { inStages } from "../../read-back.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { attemptRead, ok } from "../client/outcome.ts";
import {
  changeFunctions,
  changeHandlers,
  changeOptions,
  drawChange,
  evidenceOfChange,
  NO_EVIDENCE,
  type Pool,
  sightsOf,
} from "../keys/changes.ts";
import { withScan } from "../scan.ts";
import { MirroredCopy, PREFIX } from "./mirrored-copy.ts";

const Options = z.strictObject({
  keys: int(1, 1_000).default(10).describe("keys in the pool"),
  ...changeOptions,
  resume: z
    .enum(["next", "next-but-one", "now"])
    .default("next")
    .describe("where an ended watch resumes; only `next`, after the last event, is right"),
  oneShot: z.boolean().default(false).describe("open a new watch for each response"),
  compacted: z
    .enum(["list", "go-on"])
    .default("list")
    .describe("after a compaction error: list all keys again, or go on with the events that are left"),
});
type Options = z.infer<typeof Options>;

const LOOK: Call<MirrorSignature> = { f: "look", value: null };

/** A client's first look lists the keys, so only a later change reaches its copy through the watch. */
const CHANGE_TO_DELIVER: Precondition = {
  what: PROGRESS_OF_WATCHES,
  why: "no key changed after a client had listed the keys",
  remedy: "let a client call look before a put",
  isListed: true,
  isMet(history) {
    const first = history.client.find(({ f, type }) => f === "look" && type === "ok");
    return hasChangeAfter(history as unknown as History<MirrorSignature>, first?.invokeIndex ?? Infinity);
  },
};

/** Looks at the copies that lack a write, until they have it or have stalled. */
const awaitCopies: ReadBack<MirrorSignature> = (history, pass) => {
  const standings = openCopies(history);
  if (!isUndecided(standings, pass)) return undefined;
  return phases(
    sleep(SECOND),
    oneEach((process) => (isAwaited(standings.get(process)) ? LOOK : undefined)),
  );
};

/** Faults and compactions can keep nearly every event from a correct watch. Then one more write of `key` has to arrive. */
function probe(key: string): ReadBack<MirrorSignature> {
  return (history, pass) => {
    if (pass > 0 || !lacksDelivery(history)) return undefined;
    const greatest = history.byFunction("put").reduce((most, { input }) => Math.max(most, input.value), 0);
    const puts = Array.from(
      { length: FINAL_ATTEMPTS },
      (_, i): Call<MirrorSignature> => ({ f: "put", value: { key, value: greatest + 1 + i } }),
    );
    return phases<MirrorSignature>(
      finalReads(LOOK),
      concurrencyLimit(1, untilOk(concat(...puts))),
      sleep(SECOND),
      finalReads(LOOK),
    );
  };
}

export const mirror: WorkloadFactory<KvApi> = {
  name: "mirror",
  summary:
    "clients cache keys by listing and then watching them: each cache equals the store at the same revision",
  hasSessions: true,
  swarm: {
    options: {
      keys: [2, 10],
      deletes: [0.2, 0.5],
      compactions: [0, 0.02, 0.1],
      oneShot: [false, false, true],
    },
  },
  create({ options, concurrency }) {
    const parsed = parseOptions("mirror", Options, options);
    const keys = Array.from({ length: parsed.keys }, (_, i) => `k${i}`);
    const pool: Pool = { ...parsed, keys, lag: 3 };
    const workload: Workload<MirrorSignature, KvApi> = {
      name: "mirror",
      waits: ["look"],
      functions: () => ({ ...changeFunctions(pool), look: PLAIN_READ }),
      generator: eachThread(
        stateful<MirrorSignature, Memory>(
          { next: 1, head: 1, lookedAt: 0, looks: 0 },
          traffic(pool, concurrency),
        ),
      ),
      final: phases<MirrorSignature>(sleep(SECOND), finalReads(LOOK)),
      readBack: inStages(awaitCopies, probe("k0"), awaitCopies),
      settlesWithin: LONGEST_SILENCE,
      checkers: [
        revisions((operation: Operation<MirrorSignature>) => evidenceOf(operation, pool)),
        requiring(copyChecker, CHANGE_TO_DELIVER),
      ],
      open: (api, process, runtime) => open(api, runtime, parsed, noter(runtime, process)),
    };
    return withScan(workload, PREFIX, (operation) => {
      if (operation.f === "put") return [[PREFIX + operation.input.key, String(operation.input.value)]];
      return operation.f === "delete" ? [[PREFIX + operation.input.key, null]] : [];
    });
  },
};

/** The values of a thread are its own number plus multiples of the concurrency. */
/** `looks` counts those that have ended at the time `lookedAt`. */
type Memory = {
  readonly next: number;
  readonly head: number;
  readonly lookedAt: Nanos;
  readonly looks: number;
};

/** A look takes no simulated time, so without a rate a client would look for ever, unless it pauses after some. */
const IN_A_ROW = { looks: 20, pause: 50 * MILLISECOND };

function traffic(pool: Pool, concurrency: number): Behaviour<MirrorSignature, Memory> {
  return {
    draw(memory, thread, random, { time }) {
      const { next, head, lookedAt, looks } = memory;
      if (looks >= IN_A_ROW.looks && time < lookedAt + IN_A_ROW.pause)
        return { until: lookedAt + IN_A_ROW.pause };
      if (concurrency === 1 ? random.chance(0.5) : thread % 2 === 1) return { call: LOOK, memory };
      const call = drawChange(pool, thread + next * concurrency, head, random);
      return { call, memory: call.f === "put" ? { ...memory, next: next + 1 } : memory };
    },
    learn(memory, event, { time }) {
      if (event.type !== "invoke" && event.f === "look")
        return { ...memory, lookedAt: time, looks: time === memory.lookedAt ? memory.looks + 1 : 1 };
      if (event.type !== "ok" || (event.f !== "put" && event.f !== "delete")) return memory;
      return { ...memory, head: event.value.revision };
    },
  };
}

function open(api: KvApi, runtime: Runtime, options: Options, note: Noter): Client<MirrorSignature> {
  const copy = new MirroredCopy(api, runtime, options, note);
  return {
    invoke: {
      ...changeHandlers(api, PREFIX),
      look: () => attemptRead(async () => ok(await copy.look())),
    },
    close() {
      copy.close();
      api.close();
    },
  };
}

function evidenceOf(operation: Operation<MirrorSignature>, pool: Pool): Evidence {
  if (operation.f !== "look") return evidenceOfChange(operation);
  if (operation.output === undefined) return NO_EVIDENCE;
  const { revision, entries } = operation.output;
  // A copy may be old, but not wrong.
  return { linearizable: false, revision, changes: [], sees: sightsOf(pool, entries, revision) };
}
