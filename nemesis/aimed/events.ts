/** Listens for the events of nodes, and for one that can be inferred from others if no node reports it. */
import type { ClusterEvent, Events } from "../../core/cluster.ts";
import { CALL_ACKNOWLEDGED, type Calls } from "../../core/fault.ts";
import type { NodeId } from "../../core/history/op.ts";

export const FIRST_COMMIT = "first-commit-of-term";
const ELECTED = "become-leader";

/** The kinds of which a system has to report one, so that `listen` hears any of `kinds`. */
export function sourcesOf(kinds: readonly string[]): readonly string[] {
  return kinds.includes(FIRST_COMMIT) ? [...kinds, ELECTED] : kinds;
}

/**
 * Like `events.subscribe`. Few systems log a leader's first commit: the first call that is acknowledged after its
 * election then stands for it.
 */
export function listen(
  events: Events,
  calls: Calls | undefined,
  kinds: readonly string[],
  listener: (event: ClusterEvent) => void,
): () => void {
  const ends = [events.subscribe(kinds, listener)];
  if (calls !== undefined && kinds.includes(FIRST_COMMIT) && events.kinds?.includes(FIRST_COMMIT) === false) {
    let elected: NodeId | undefined;
    ends.push(
      events.subscribe([ELECTED], ({ node }) => {
        elected = node;
      }),
      calls.subscribe([CALL_ACKNOWLEDGED], ({ time }) => {
        const node = elected;
        elected = undefined;
        if (node !== undefined) listener({ time, node, kind: FIRST_COMMIT, detail: {} });
      }),
    );
  }
  return () => {
    for (const end of ends) end();
  };
}
