import type { Runtime } from "../../../core/runtime/runtime.ts";
import { FOUNDED } from "../node/recovery.ts";
import type { RaftCore } from "../raft/message.ts";
import type { Tuning } from "./member.ts";

/**
 * Spares a new cluster the wait for its first election timeout. The member asks for pre-votes at each tick, since its
 * peers may not be up yet, until the first term is over. A pre-vote changes no term, so it cannot disturb another
 * candidate. Only one founder may do this, or the founders would split their votes.
 */
export function hastenFirstElection(
  runtime: Pick<Runtime, "timer">,
  raft: Pick<RaftCore, "term" | "campaign">,
  { preVote, tick }: Pick<Tuning, "preVote" | "tick">,
): void {
  // The rules of progress watch a node from its first tick, and would miss an earlier pre-vote.
  runtime.timer(tick, () => {
    if (!preVote || raft.term !== FOUNDED.term) return;
    raft.campaign();
    hastenFirstElection(runtime, raft, { preVote, tick });
  });
}
