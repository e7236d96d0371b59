/** The moves of drawn scripts that depend on timing, each with a mistake that needs it. */
import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import type { MoveKind } from "../../src/campaign/explore/scripts/drawn/moves.ts";
import { drawScript } from "../../src/campaign/explore/scripts/drawn/script.ts";
import type { Knowledge } from "../../src/campaign/explore/scripts/drawn/sketch.ts";
import { loadProject } from "../../src/project/load.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { projectsOf } from "./testing/cases.ts";
import { plant } from "./testing/styled.ts";

const open = projectsOf("styled");
const MOST_SCRIPTS = 40;
const STORE: Knowledge = {
  ...{ nodes: 3, hasLeader: true, failsOver: true, readsFollowers: true, hasEnding: true },
  ...{ calls: [], callsOfSnapshots: [], usualSync: undefined, events: ["become-leader"] },
  faults: ["partition", "kill", "pause", "loss", "delay"],
  ...{ requests: [], callsOfRequests: [], isSymmetric: true },
  failoverSeconds: 1.3,
  writesPerSnapshot: undefined,
  joins: "never",
};
const MATCHES = "const matchIndex =";

it.each<[MoveKind, string, string, string]>([
  ["race", "a second vote", "this.storage.save({ term, vote: from });", ""],
  [
    "succession",
    "a pre-vote that hides a term",
    'message.type !== "PreVote"',
    "!/PreVote/.test(message.type)",
  ],
  [
    "straggler",
    "a late request that cuts the log",
    MATCHES,
    `if (first < 0 && message.round < this.seen?.[message.term]) this.storage.log.length = Math.max(this.commit, prevLogIndex);
    this.seen = { [message.term]: round };
    ${MATCHES}`,
  ],
])("a %s shows %s, and the right store passes that script", async (kind, _, from, to) => {
  const [wrong, right] = [open(), open()];
  plant(wrong.path(), [["src/raft.mjs", from, to]]);
  const validityOf = async (copy, seed: number) => {
    const project = await loadProject({ configFile: copy.path("faultline.config.mjs") });
    const script = drawScript(STORE, [kind], seededRandom(seed));
    const plan = { system: "raft", seed, script, availability: { minority: false } };
    return (await runInMemory(plan, project)).result.validity;
  };
  let seed = 0;
  while (seed < MOST_SCRIPTS && (await validityOf(wrong, seed)) !== "invalid") seed++;
  expect(seed).toBeLessThan(MOST_SCRIPTS);
  expect(await validityOf(right, seed)).toBe("valid");
});
