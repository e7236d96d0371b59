/**
 * A store that has recovered must survive the next fault. So a last round cuts off one minority of its nodes after
 * another. core/history/minority.ts describes what this stage records.
 */
import type { History } from "../../history/history.ts";
import { AWAIT_MAJORITY, END_MINORITY, type Minority } from "../../history/minority.ts";
import type { NodeId } from "../../history/op.ts";
import { faultStarts } from "../../result/error-kinds.ts";
import { wait } from "../../runtime/wait.ts";
import type { Omission } from "../../scope.ts";
import type { Probe } from "../../workload.ts";
import { membersAmong } from "../members.ts";
import { minoritiesOf } from "../minority.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { type RunStage, sequence } from "../stage.ts";
import type { Store } from "../store/store.ts";
import { recovery } from "./recovery.ts";
import { storeReads } from "./store-reads.ts";

const ENDED_EARLY = "the store did not serve without an earlier minority";

export function storeMinority(run: OngoingRun): RunStage {
  const { recording, healer, minority } = run;
  const store = run.store as Store;
  const afterwards = sequence(run, [recovery, storeReads]);
  const skipped: Omission[] = [];
  return {
    // Each minority may take a write, a read and their control.
    limit: 3 * recording.nodes.length * minority.bound + 4 * healer.bound + afterwards.limit,
    async play() {
      if (run.cut || !isDue(store, recording.history()) || run.nextRound() === "invalid") return "continue";
      run.announce("minority");
      // A node that serves again may still be rejoining, as a learner does. So only a failure after a wait counts.
      if (await failsWithoutMinority(run, store, false, skipped)) {
        await wait(run.runtime, minority.bound);
        await failsWithoutMinority(run, store, true, skipped);
      }
      return afterwards.play();
    },
    omissions: () => ({
      notTried: store.hasHadFault ? [...untried(store, recording.nodes.length), ...skipped] : [],
    }),
  };
}

/** Whether the store has had a fault, and should serve without a minority. */
function isDue(store: Store, history: History): boolean {
  if (!store.shouldServeByMajority || store.exemption !== undefined) return false;
  return store.hasWritten && faultStarts(history).length > 0;
}

/**
 * Cuts off minorities until each node has been in one, while clients repeat a write and a read on the others. Resolves to
 * whether that has failed in a way that bears on the verdict. The minorities that it does not cut off are added to `skipped`.
 */
async function failsWithoutMinority(
  run: OngoingRun,
  { traits, probes, anyNode }: Store,
  isRepeated: boolean,
  skipped: Omission[],
): Promise<boolean> {
  const { test, cluster, recording } = run;
  const { bound } = run.minority;
  const nodes = membersAmong(recording.nodes, cluster);
  const [write, read] = [probes.write, probes.read] as [Probe, Probe];
  const { links } = cluster.can;
  // To the others, a paused node is as good as cut off.
  const fault = links === undefined || links.onlyClients ? "pause" : "partition";
  let [hasFailed, hasServed] = [false, false];
  const skip = (some: readonly (readonly NodeId[])[], why: string): false => {
    for (const away of some) {
      const what = `serving without ${away.toSorted().join(" and ")}`;
      skipped.push({ what, why, remark: `The minority test left out ${what}: ${why}.` });
    }
    return false;
  };
  const all = minoritiesOf(nodes, (await cluster.leaders())[0]);
  const essential = all.filter((away) => away.some((node) => test.plan.essentialNodes?.includes(node)));
  skip(essential, "no minority that has one of the essentialNodes is cut off");
  const minorities = all.filter((away) => !essential.includes(away));
  for (const [i, away] of minorities.entries()) {
    const isLeaderAway = (await cluster.leaders()).some((node) => away.includes(node));
    if (hasFailed && isLeaderAway) return skip(minorities.slice(i), ENDED_EARLY);
    const minority: Minority = {
      service: test.plan.system,
      away,
      fault,
      isReachable: fault === "partition",
      isOwn: true,
      ...(isRepeated && { isRepeated }),
      ...(traits.quorum === undefined && { undeclared: isLeaderAway ? "leader" : "followers" }),
    };
    const begin = await recording.nemesisDoes({ f: AWAIT_MAJORITY, value: minority });
    if (begin.type !== "ok") skip([away], "the minority could not be cut off");
    const rest = nodes.filter((node) => !away.includes(node));
    let unserved: Probe | undefined;
    for (const probe of begin.type === "ok" ? [write, read] : [])
      if (!unserved && !(await anyNode.serves(probe, rest, recording.now() + bound))) unserved = probe;
    await recording.nemesisDoes({ f: END_MINORITY, value: null });
    if (unserved && !(await anyNode.serves(unserved, nodes, recording.now() + bound)))
      return skip(minorities.slice(i + 1), ENDED_EARLY);
    if (unserved && traits.quorum !== undefined) return true;
    if (unserved && isLeaderAway) return skip(minorities.slice(i + 1), ENDED_EARLY);
    hasFailed ||= unserved !== undefined;
    hasServed ||= unserved === undefined;
    if (hasFailed && hasServed) return true;
  }
  return false;
}

function untried(store: Store, nodes: number): Omission[] {
  const what = "serving without a minority";
  const { quorum, hasLeads } = store.traits;
  const why = store.exemption;
  if (why !== undefined) return store.shouldServeByMajority ? [{ what, why }] : [];
  if (quorum !== undefined || !hasLeads || nodes < 3) return [];
  const remedy = 'If a majority of the nodes should keep serving, declare `quorum: "majority"`.';
  return [{ what, why: "the system declares no quorum", remedy }];
}
