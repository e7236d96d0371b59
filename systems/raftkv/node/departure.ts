/** What a member does when it is told to stop, on a real machine and in the simulator alike. */
import type { MemberId, RaftCore } from "../raft/message.ts";

/** How long the requests that are under way may take once a member takes no new ones. */
export const FAREWELL_MS = 2_000;

/** The voter that a leader hands its leadership to. Undefined if the member does not lead, or no voter keeps up. */
export function successorOf(raft: RaftCore, self: MemberId): MemberId | undefined {
  if (raft.role !== "leader") return undefined;
  const { voters } = raft.configuration;
  const [successor] = raft
    .status()
    .progress.filter(
      ({ member, state }) => member !== self && state === "replicate" && voters.includes(member),
    )
    .sort((a, b) => b.match - a.match);
  return successor?.member;
}
