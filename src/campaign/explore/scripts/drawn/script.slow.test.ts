import { expect, it } from "vitest";
import { seededRandom } from "../../../../../core/runtime/random.ts";
import { builtins } from "../../../../registry.ts";
import { runInMemory } from "../../../../run/stored-run.ts";
import { whyRefused } from "../../../space/space.ts";
import { MOVE_KINDS } from "./moves.ts";
import { drawScript } from "./script.ts";
import type { Knowledge } from "./sketch.ts";

const SYNC = { name: "fsync", target: "wal/1-1.wal" };
const STORE: Knowledge = {
  ...{ nodes: 3, hasLeader: true, failsOver: true, readsFollowers: true, hasEnding: true },
  ...{ calls: [SYNC], callsOfSnapshots: [SYNC], usualSync: SYNC, events: ["become-leader"] },
  faults: builtins.faults.map(({ name }) => name),
  ...{
    requests: ["snapshot"],
    callsOfRequests: [],
    isSymmetric: true,
  },
  failoverSeconds: 1.5,
  writesPerSnapshot: 20,
  joins: "before its addition",
};

it.each(MOVE_KINDS)(
  "draws scripts that a user could have written, with %s and each other kind of move",
  (kind) => {
    for (const [i, other] of MOVE_KINDS.entries()) {
      const nodes = 3 + (i % 3);
      const script = drawScript({ ...STORE, nodes }, [kind, other], seededRandom(i).fork(kind));
      expect(whyRefused({ registry: builtins } as never, { nodes, script })).toBeUndefined();
    }
  },
);

it.each(["partition", "transfer"])("lets each node lead by means of %s", async (fault) => {
  const script = drawScript(
    { ...STORE, faults: [fault], hasEnding: fault === "partition" },
    [],
    seededRandom(1),
  );
  const { result, trace } = await runInMemory({ nodes: 3, seed: 1, script }, builtins);
  const leaders = new Set(trace.flatMap(({ kind, node }) => (kind === "become-leader" ? node : [])));
  expect([result.validity, leaders.size]).toEqual(["valid", 3]);
});
