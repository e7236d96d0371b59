/** Bugs of the server around a node. Only real nodes have them, so the zoo, which is simulated, leaves them out. */
import type { PlantedBug } from "./bug.ts";

export type ServerBug = Pick<PlantedBug, "name" | "mutation" | "workload" | "checker">;

const found = { workload: "lapse", checker: "lapse" } as const;

export const serverBugs: readonly ServerBug[] = [
  {
    name: "stream-ignores-leader",
    mutation: "a stream that requires a leader is checked only when it is opened",
    ...found,
  },
  { name: "token-never-expires", mutation: "the expiry of a JSON Web Token is not checked", ...found },
  { name: "compaction-once", mutation: "automatic compaction stops after its first time", ...found },
  {
    name: "idle-token-stays",
    mutation: "a simple token never expires; needs `workloadOptions.tokens=simple`",
    ...found,
  },
  {
    name: "compaction-never-due",
    mutation: "compaction by revision ignores its interval; needs `workloadOptions.compaction=revision`",
    ...found,
  },
  {
    name: "retention-too-short",
    mutation:
      "compaction by revision keeps one revision too few; needs `workloadOptions.compaction=revision`",
    ...found,
  },
];
