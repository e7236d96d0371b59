/**
 * The record of the stage in which a minority of a dependency stays broken, and all else is healed. It lies between two
 * calls of the nemesis. Clients first repeat each operation on each node, and then make the final reads.
 *
 * A store has such a stage for each minority of its own nodes. The first call cuts them off and the second heals that, and
 * clients repeat a write and a read until some other node serves them.
 */
import { fields, strings } from "./fault-spans.ts";
import { History } from "./history.ts";
import type { Nanos, NodeId, Op } from "./op.ts";

/** Waits until the other members serve. */
export const AWAIT_MAJORITY = "await-majority";
export const END_MINORITY = "end-minority";

/** The minority is to blame only if the operation succeeds so many times in a row once it is back. */
export const CONTROL_STREAK = 40;

export type Minority = {
  readonly service: string;
  readonly away: readonly NodeId[];
  /** The fault that keeps them away. */
  readonly fault: string;
  /** Whether a caller still reaches one of them. It responds to pings then, so a correct driver may go on using it. */
  readonly isReachable: boolean;
  /** Set if they are nodes of the store that clients connect to. */
  readonly isOwn?: boolean;
  /** Set if that store does not say that a majority suffices, with the role of these nodes. */
  readonly undeclared?: "followers" | "leader";
  /**
   * Set in the second round of a store that has failed the first, and has then had time to rejoin. Also set if a dependency's
   * minority is broken again, only to see whether the replicas follow one write.
   */
  readonly isRepeated?: boolean;
};

/** A node does not serve an operation if, after the bound, so many of the next `calls` fail. */
export function lateLimit({ isReachable }: Minority): { readonly failures: number; readonly calls: number } {
  return isReachable ? { failures: 10, calls: 10 } : { failures: 3, calls: 20 };
}

export interface MinorityStage extends Minority {
  /** The completion of the first call, from which `bound` counts, and that of the second. */
  readonly begin: Op;
  readonly end: Op;
  readonly bound: Nanos;
  /** The nodes that clients connect to. */
  readonly entry: readonly NodeId[];
  readonly hasMajority: boolean;
  /** Whether clients have dialled a broken member themselves. */
  readonly isBypassed: boolean;
}

export function minorityStagesIn({ nemesis }: Pick<History, "nemesis">): MinorityStage[] {
  const calls = nemesis.filter(
    ({ f, type }) => (f === AWAIT_MAJORITY || f === END_MINORITY) && type === "ok",
  );
  return calls.flatMap((begin, i) => {
    const end = calls[i + 1];
    return begin.f === AWAIT_MAJORITY && end?.f === END_MINORITY ? [stageOf(begin, end)] : [];
  });
}

function stageOf(begin: Op, end: Op): MinorityStage {
  const { service, away, fault, isReachable, isOwn, isRepeated, undeclared, bound, entry, recovered } =
    fields(begin.value);
  return {
    isOwn: isOwn === true,
    ...(isRepeated === true && { isRepeated }),
    ...((undeclared === "followers" || undeclared === "leader") && { undeclared }),
    begin,
    end,
    service: String(service),
    away: strings(away),
    fault: String(fault),
    isReachable: isReachable !== false,
    bound: Number(bound),
    entry: strings(entry),
    hasMajority: typeof recovered === "number",
    isBypassed: fields(end.value).dialled !== 0,
  };
}

/** The history as if the wait for the majority had healed everything, so that checkers take the later reads as final. */
export function asIfHealed(events: readonly Op[]): History {
  return new History(
    events.map((event) => (event.f === AWAIT_MAJORITY ? { ...event, f: "heal-all" } : event)),
  );
}
