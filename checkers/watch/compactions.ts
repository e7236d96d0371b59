/** What is known of compactions: which may have happened by when. */
import { type Causes, causesIn } from "../../core/history/causes.ts";
import {
  type FaultCompaction,
  faultCompactions,
  mayHaveReached,
} from "../../core/history/fault-compactions.ts";
import type { History, OperationOf } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { WatchOperation, WatchSignature } from "./signature.ts";

type Compaction = OperationOf<WatchSignature, "compact">;

/** A node may be a proxy for several members, which apply a compaction within this time unless a fault hinders them. */
const SPREAD: Nanos = SECOND;

export class Compactions {
  readonly #requested: readonly Compaction[];
  readonly #byFaults: readonly FaultCompaction[];
  readonly #isShared: boolean;
  /** In a shared store, the revisions of the compactions by which watches were canceled. */
  readonly #reported = new Set<number>();
  /** In a shared store, the oldest revision that each watch could still deliver. */
  readonly #kept: { readonly revision: number; readonly by: WatchOperation }[] = [];
  /** Undefined if the history may lack faults. */
  readonly #causes: Causes | undefined;

  /** A store that `isShared` may be compacted by others at any time. */
  constructor(history: History<WatchSignature>, isShared: boolean, hasAllFaults: boolean) {
    this.#causes = hasAllFaults ? causesIn(history as unknown as History) : undefined;
    this.#isShared = isShared;
    for (const by of isShared ? history.byFunction("watch") : []) {
      if (by.type !== "ok") continue;
      const responses = by.output.watches.flatMap((watch) => watch.responses);
      for (const { compactRevision } of responses) this.#reported.add(compactRevision);
      const oldest = responses.find(({ events }) => events.length > 0)?.events[0];
      if (oldest && !by.input.continues) this.#kept.push({ revision: oldest.revision, by });
    }
    this.#requested = history.byFunction("compact").filter(({ type }) => type !== "fail");
    this.#byFaults = faultCompactions(history);
  }

  /**
   * Whether others may have compacted at `revision` or later. They had not if the node of the `canceled` watch delivered
   * older changes afterwards. A node that restarts may do so until it has caught up, which it has by the final watches.
   */
  othersMayHaveReached(revision: number, canceled: WatchOperation): boolean {
    const isConclusive = ({ input, invokeTime, completeTime }: WatchOperation): boolean =>
      input.until > 0 ||
      (invokeTime >= canceled.completeTime + SPREAD &&
        this.#causes?.({ from: canceled.invokeTime, until: completeTime }).length === 0);
    return (
      this.#isShared &&
      !this.#kept.some(
        ({ revision: oldest, by }) =>
          oldest < revision &&
          by.node === canceled.node &&
          by.invokeIndex > canceled.completeIndex &&
          isConclusive(by),
      )
    );
  }

  /** Whether a shared store has canceled some watch because of a compaction at `revision`. */
  isReported(revision: number): boolean {
    return this.#reported.has(revision);
  }

  /** Whether the state before `revision` may have been gone before the event `index`. */
  mayHideStateBefore(revision: number, index: number): boolean {
    return (
      mayHaveReached(this.#byFaults, revision, index) ||
      this.#requested.some((c) => c.input.revision >= revision && c.invokeIndex < index)
    );
  }

  /** Whether the store may have been compacted at `revision` before the event `index`. */
  mayBeAt(revision: number, index: number): boolean {
    return (
      mayHaveReached(this.#byFaults, revision, index) ||
      this.#requested.some((c) => c.input.revision === revision && c.invokeIndex < index)
    );
  }

  /** Those that were acknowledged before `time`. */
  before(time: Nanos): readonly Compaction[] {
    return this.#requested.filter(({ type, completeTime }) => type === "ok" && completeTime < time);
  }
}
