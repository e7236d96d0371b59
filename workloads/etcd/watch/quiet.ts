/**
 * Writes in bursts with silence between them, and waits: for replicas, watches, progress notifications and locks. New
 * traffic hides a lost retry or wake-up, so the run ends with its faults healed and nothing but local reads.
 */
import { z } from "zod";
import { catchUp } from "../../../checkers/progress/catch-up.ts";
import type { QuietSignature, Release } from "../../../checkers/progress/signature.ts";
import { wakeUp } from "../../../checkers/progress/wake-up.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import { eachThread } from "../../../core/generator/threads.ts";
import { timeLimit } from "../../../core/generator/timing.ts";
import type { Call, Nanos } from "../../../core/history/op.ts";
import { between, positive } from "../../../core/plan/bounds.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { deferred } from "../../deferred.ts";
import { persisting } from "../../final-reads.ts";
import { keyUnder, PLAIN_READ } from "../../functions.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../../options.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import type { KvApi } from "../client/api.ts";
import { PREFIX, QuietClient } from "./quiet-client.ts";

const Options = z.strictObject({
  burstMs: positive(3_600_000).default(2_000).describe("length of a burst"),
  silenceMs: between(0, 3_600_000)
    .default(6_000)
    .describe("time between two bursts, with only local reads and watches"),
  locks: between(0, 0.5).default(0.1).describe("share of a burst's operations that hand a lock over"),
  catchUpMs: between(1_000, 300_000)
    .default(30_000)
    .describe("how long a node may lag without progress; raise it for election timeouts above a few seconds"),
  patienceMs: between(100, 3_600_000)
    .default(1_500)
    .describe("how long a client waits to be woken; raise it for ticks above half a second"),
});
type Options = z.infer<typeof Options>;

const KEYS = 4;
const RELEASES: readonly Release[] = ["unlock", "delete", "revoke", "quit"];
const POLL: Call<QuietSignature> = { f: "poll", value: null };
/** Between two operations of a silence, and between two polls of a client at the end. */
const SILENT_PACE: Nanos = 100 * MILLISECOND;
const LAST_PACE: Nanos = 500 * MILLISECOND;
/** Polls in a row that may fail at the end: whether a node comes back at all is for `liveness`. */
const FAILURES = 10;

export const quiet: WorkloadFactory<KvApi> = {
  name: "quiet",
  summary: "writes in bursts and waits: replicas, watches and waiters for locks catch up without new traffic",
  swarm: {
    options: { burstMs: [300, 2_000], silenceMs: [0, 3_000, 6_000], locks: [0, 0.1, 0.3] },
    weight: 2,
  },
  create(run) {
    const { options, timeout } = run;
    const parsed = parseOptions("quiet", Options, options);
    const bound = boundOf(run, parsed, "catchUpMs", FAILOVER_ROUND_TRIPS);
    const patience = boundOf(run, parsed, "patienceMs", 10);
    let head = 0;
    const wrote = (revision: number): void => {
      head = Math.max(head, revision);
    };
    return untyped<QuietSignature, KvApi>({
      name: "quiet",
      waits: ["poll", "replay", "notify", "handover"],
      functions: () => ({
        put: { argument: z.strictObject({ key: keyUnder(PREFIX) }), draw: () => ({ key: `${PREFIX}0` }) },
        poll: PLAIN_READ,
        replay: PLAIN_READ,
        notify: PLAIN_READ,
        handover: {
          argument: z.strictObject({ name: keyUnder("quiet-lock/"), release: z.enum(RELEASES) }),
          draw: (serial) => ({ name: `quiet-lock/${serial}`, release: "unlock" }),
          unique: ({ name }) => [name],
        },
      }),
      generator: stateful<QuietSignature, Memory>(
        { locks: 0, due: 0 },
        bursts(parsed, () => head > 0),
      ),
      quiet: deferred(() => timeLimit(2 * bound + 10 * SECOND, eachThread(pollsUpTo(head)))),
      checkers: [catchUp(bound), wakeUp],
      open: (api, _process, runtime) => new QuietClient(api, runtime, { patience, timeout, wrote }),
    });
  },
};

type Memory = { readonly locks: number; readonly due: Nanos };

/** The first burst lasts until a write has succeeded, since a silence before that tests nothing. */
function bursts(
  { burstMs, silenceMs, locks }: Options,
  hasWritten: () => boolean,
): Behaviour<QuietSignature, Memory> {
  return {
    draw(memory, _thread, random, { time }) {
      const isSilent = hasWritten() && (time / MILLISECOND) % (burstMs + silenceMs) >= burstMs;
      if (isSilent && time < memory.due) return { until: memory.due };
      if (isSilent || random.chance(0.3)) {
        const f = random.pick(["poll", "poll", "poll", "replay", "notify"] as const);
        return { call: { f, value: null }, memory: { ...memory, due: time + SILENT_PACE } };
      }
      if (!random.chance(locks / 0.7))
        return { call: { f: "put", value: { key: PREFIX + random.below(KEYS) } }, memory };
      const value = { name: `quiet-lock/${memory.locks}`, release: random.pick(RELEASES) };
      return { call: { f: "handover", value }, memory: { ...memory, locks: memory.locks + 1 } };
    },
  };
}

/** A client polls until its node has reached `head`. */
function pollsUpTo(head: number): OpGenerator<QuietSignature> {
  return persisting<QuietSignature, boolean>(false, {
    attempts: FAILURES,
    pause: LAST_PACE,
    call: (isDone) => (isDone ? undefined : POLL),
    after: (_, event) => event.f === "poll" && event.value.revision >= head,
  });
}
