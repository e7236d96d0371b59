/**
 * Aims a fault at the gap after a system call. Calls are of one kind if they have the same name and a similar target.
 * Each kind has the same chance, however rare it is, and a choice depends on no other kind, so it survives shrinking.
 */
import type { SystemCall, SystemCalls } from "../../core/cluster.ts";
import type { FaultOptions } from "../../core/fault.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";

/** Other faults wait meanwhile. */
const LONGEST_WAIT: Nanos = 2 * SECOND;
/** The chance of the first call of a kind. With a small one, frequent kinds are passed over for rare ones. */
const CHANCES = [1 / 2, 1 / 4, 1 / 8];

/** Fields of a fault's value: how long it may wait for a call, and whether it restarts its victims first. */
export function drawAim(random: Random, options: FaultOptions): { readonly [field: string]: Json } {
  if (options.hasSystemCalls !== true || random.chance(1 / 4)) return {};
  const aimMs = Math.ceil(Math.min(LONGEST_WAIT, options.span) / MILLISECOND);
  return random.chance(1 / 4) ? { aimMs, atStartup: true } : { aimMs };
}

export interface Aim {
  readonly victims: readonly NodeId[];
  readonly patience: Nanos;
  readonly random: Random;
}

export interface Hit {
  readonly call: SystemCall;
  readonly effect: Promise<Json>;
}

/** Runs `strike` right after a call of a victim. Resolves to undefined if no call was chosen in time. */
export function atSystemCall(
  calls: SystemCalls,
  { victims, patience, random }: Aim,
  runtime: Runtime,
  strike: (node: NodeId) => Promise<Json>,
): Promise<Hit | undefined> {
  const chance = random.fork("chance").pick(CHANCES);
  const counts = new Map<string, number>();
  return new Promise((resolve) => {
    const timer = runtime.timer(patience, () => {
      unsubscribe();
      resolve(undefined);
    });
    const unsubscribe = calls.subscribe((call) => {
      if (!victims.includes(call.node)) return;
      const kind = kindOf(call);
      const nth = (counts.get(kind) ?? 0) + 1;
      counts.set(kind, nth);
      const stream = random.fork(kind).fork(nth);
      if (!stream.chance(chance / (nth * nth))) return;
      unsubscribe();
      timer.cancel();
      const hit = { call, effect: strike(call.node) };
      // The nemesis must not go on within a callback of the program.
      runtime.timer(0, () => resolve(hit));
    });
  });
}

/** Words with digits are serial numbers, ports or random suffixes. */
function kindOf({ name, target }: SystemCall): string {
  return `${name} ${target.replace(/[a-z\d]+/gi, (word) => (/\d/.test(word) ? "#" : word))}`;
}
