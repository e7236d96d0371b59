/** Faults at single calls from one node to another. Each hit is recorded with its call, and its error or byte. */

import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { WireCall } from "../../core/cluster/traffic/traffic.ts";
import type { LinkHandle } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Fields } from "../../core/history/fault-spans.ts";
import type { NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { drawNth } from "../network/connection.ts";
import { drawEnds } from "../network/ends.ts";
import { nthOf, type SpanFault, spanFault } from "../spans.ts";
import { resolveTarget } from "../targets.ts";
import { resolvePaths } from "./paths.ts";

/** How many hits the history lists. The trace has them all. */
const LISTED = 10;

interface CallFault extends Pick<SpanFault, "name" | "summary" | "colour" | "draw"> {
  /** Whether a call counts towards `nth`; all do by default. */
  counts?(call: WireCall): boolean;
  /** Why the fault has no effect if there are calls, and none counts. */
  readonly obstacle?: string;
  open(value: Fields, runtime: Runtime): Actor;
}

/** What one injection does with the calls on its paths. */
export interface Actor {
  /** Gets every call, before `act` gets those that `nth` selects. */
  observe?(call: WireCall): void;
  act(call: WireCall, random: Random, record: (hit: Fields) => void): void;
  /** Undoes what still lasts. */
  heal?(): Promise<void>;
}

/** Without `nth`, every call is hit. */
export function callFault({ counts, obstacle, open, ...described }: CallFault): Fault {
  return spanFault({
    ...described,
    needs: ["traffic"],
    effect: "degraded",
    leastLength: () => SECOND,
    async begin(cluster, value, random, runtime) {
      const { nodes, includes } = await resolvePaths(cluster, value, random);
      const nths = value.nth === undefined ? undefined : nthOf(value);
      const hits: Fields[] = [];
      const actor = open(value, runtime);
      let count = 0;
      let hasCalls = false;
      const end = abilityOf(cluster, "traffic").subscribe((call) => {
        if (!includes(call)) return;
        hasCalls ||= !call.isRoutine;
        actor.observe?.(call);
        if (counts?.(call) === false) return;
        const nth = ++count;
        if (nths?.includes(nth) === false) return;
        const record = (did: Fields): void => {
          const hit = { nth, from: call.from, to: call.to, operation: call.operation, ...did };
          hits.push(hit);
          runtime.trace("fault-call", { fault: described.name, ...hit });
        };
        actor.act(call, random.fork(nth), record);
      });
      return {
        evidence: { ...asGiven(value), ...(nths && { nth: nths.join(" ") }), nodes },
        hits: () => hits.length,
        async heal() {
          end();
          if (actor.heal) await actor.heal();
          const why = hasCalls && count === 0 && obstacle !== undefined && { obstacle };
          return { evidence: { calls: hits.slice(0, LISTED), ...why }, hits: hits.length };
        },
      };
    },
  });
}

const errorReply = callFault({
  name: "error-reply",
  summary:
    "a dependency replies with an error: 429, 5xx, a timeout, a conflict, READONLY, OOM; some after applying the call",
  colour: "#cd6155",
  draw: (random, options) => ({
    ...drawEnds(random, options, "server"),
    ...(random.chance(0.8) && { nth: drawNth(random) }),
  }),
  counts: ({ errors }) => errors.length > 0,
  obstacle: "its calls are encrypted, or have no known error; switch TLS off, or use lost-reply",
  open: (value) => ({
    act(call, random, record) {
      const error = String(value.error ?? random.pick(call.errors));
      call.fail(error, (applied) => record({ action: "error", error, applied }));
    },
  }),
});

/** Parsers mostly fail within a header, a terminator or a character, so those bytes are preferred. */
function drawByte(bytes: Uint8Array, random: Random): number {
  const all = Array.from({ length: bytes.length - 1 }, (_, i) => i + 1);
  const kinds = [
    all,
    all,
    all.slice(0, 5),
    all.slice(-2),
    all.filter((at) => (bytes[at - 1] as number) < 0x20),
    all.filter((at) => (bytes[at] as number) >> 6 === 0b10),
  ];
  return random.pick(random.pick(kinds.filter(({ length }) => length > 0)));
}

function atByte(action: "split" | "cut"): Pick<CallFault, "name" | "open"> {
  return {
    name: `${action}-reply`,
    open: (value) => ({
      act: (call, random, record) =>
        call.onReply((reply) => {
          const given = value.whole === true ? 0 : value.byte;
          if (reply.bytes.length <= Number(given ?? 1)) return;
          const byte = Number(given ?? drawByte(reply.bytes, random));
          reply[action](byte);
          record({ action, byte });
        }),
    }),
  };
}

const splitReply = callFault({
  ...atByte("split"),
  summary: "replies of a dependency arrive in two pieces, split at any byte",
  colour: "#48a999",
  draw: (random, options) => drawEnds(random, options, "server"),
});

const cutReply = callFault({
  ...atByte("cut"),
  summary:
    "a dependency's connection closes cleanly within a reply or in place of it: the request was applied",
  colour: "#a0522d",
  draw: (random, options) => ({
    ...drawEnds(random, options, "server"),
    nth: drawNth(random),
    ...(random.fork("whole").chance(0.5) && { whole: true }),
  }),
});

/** After so long without a call, each operation counts again. */
const LULL = 10 * SECOND;

/** `nth` counts different operations, so that a worker which polls does not get every pause. */
const longPause = spanFault({
  name: "long-pause",
  summary: "pauses a node between two of its calls, for a quarter of the run: beyond its leases and timers",
  colour: "#7d6608",
  needs: ["processes", "links", "traffic"],
  stretch: 0,
  draw: (random, options) => ({
    target: options.target ?? "all",
    nth: [random.pick([1, 2, 2, 2, 3, 3, 4, 6])],
    // Otherwise requests queue up, and may repair the damage as soon as the node resumes.
    refuse: random.chance(0.8),
  }),
  leastLength: (_, __, { load }) => (load ? 0.24 * (load.until - load.from) : 0),
  async begin(cluster, value, random, runtime) {
    const { processes } = cluster.can;
    const callers = await resolveTarget(String(value.target ?? "all"), cluster, random);
    const [nth] = nthOf(value);
    const seen = new Set<string>();
    const last = { at: 0, burst: 0 };
    const struck: NodeId[] = [];
    let refusal: Promise<LinkHandle> | undefined;
    let isOver = false;
    const end = abilityOf(cluster, "traffic").subscribe(({ from, to, operation, isRoutine, onReply }) => {
      if (isRoutine || !callers.includes(from)) return;
      const now = runtime.clock.monotonic();
      if (now - last.at > LULL) last.burst++;
      last.at = now;
      if (seen.add(`${last.burst} ${to} ${operation}`).size !== nth) return;
      end();
      onReply(() => {
        if (isOver || processes?.state(from) !== "running") return;
        struck.push(from);
        runtime.trace("fault-call", { fault: "long-pause", from, to, operation, action: "pause" });
        void processes.pause(from);
        if (value.refuse === true) refusal = linksOf(cluster).inject([[CLIENTS, from]], { refuse: true });
      });
    });
    return {
      evidence: asGiven(value),
      hits: () => struck.length,
      async heal() {
        end();
        isOver = true;
        await (await refusal)?.heal();
        for (const node of struck) await processes?.resume(node);
        return { evidence: { struck }, hits: struck.length };
      },
    };
  },
});

export const callFaults: readonly Fault[] = [errorReply, splitReply, cutReply, longPause];
