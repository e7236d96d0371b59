/** The end of a run whose service is its own specification: its store and its replicas are compared, around the probes. */
import {
  type Comparison,
  type EndState,
  newReplica,
  type StaleRead,
  settledKeys,
} from "../../../checkers/end-state/checkers.ts";
import { faultSpans, fields } from "../../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import type { Ending, EndingScene } from "../../../core/runner/ending.ts";
import { endOfBackoff } from "../../../core/runner/patience.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { Omission } from "../../../core/scope.ts";
import type { ListedOperation, Workload } from "../../../core/workload.ts";
import { addOnce, type Control, learn } from "./control.ts";
import { Observer, type Reading } from "./observer.ts";
import { type Disagreement, ReplicaComparison } from "./replicas.ts";
import { compareKeys } from "./stores.ts";

type Subject = Pick<Workload<never, unknown>, "operations" | "exploring">;

/** How long a difference must last, unless `intended.staleMs` is longer. */
const PATIENCE: Nanos = 60 * SECOND;
/** Far above the sum of all waits, so that none of them is taken for a run that is stuck. */
const LIMIT: Nanos = 7_200 * SECOND;

/** How often a minority is broken again, if its write has no effect or a late one may have changed the reads. */
const MOST_REPEATS = 4;

/** The ending of the control run, which hands over what it has learned. */
export function learning(workload: Subject, learned: (control: Control | string) => void): Ending {
  return {
    needs: ["keys"],
    limit: LIMIT,
    async play(scene) {
      const declared = workload.exploring?.().intended.varying ?? [];
      learned(await learn(new Observer(scene), workload.operations?.() ?? [], declared));
      return null;
    },
  };
}

/** `controlOf` gives a string if there is no control, which says why. */
export function comparing(workload: Subject, controlOf: () => Control | string): Ending {
  const notCompared: Omission[] = [];
  let state: EndState = {};
  let why = "the run did not come to a healthy end";
  /** What was behind while a minority was broken. Its `seenAfter` is a time of the runtime's clock. */
  let behind: Comparison<StaleRead> | undefined;
  /** How often in a row a read has changed when a minority came back, so that it was broken again for the whole bound. */
  let repeats = 0;
  /** The last reading before it was. */
  let before: Reading | undefined;
  /** What has ended the rounds, and when. */
  let differing: (Disagreement & { readonly at: Nanos }) | undefined;
  const staleness = (): Nanos => (workload.exploring?.().intended.staleMs ?? 0) * MILLISECOND;
  const patienceIn = ({ history, faults }: EndingScene): Nanos =>
    Math.max(PATIENCE, staleness()) + Math.max(0, endOfBackoff(history, faults) - history.end);
  const replicasIn = (scene: EndingScene, patience: Nanos): ReplicaComparison | undefined => {
    const control = controlOf();
    if (typeof control === "string") return undefined;
    return new ReplicaComparison(new Observer(scene), control.reads, workload.operations?.() ?? [], patience);
  };
  return {
    needs: ["keys"],
    limit: LIMIT,
    async isWrong(scene) {
      if (behind !== undefined) return true;
      const found = await replicasIn(scene, patienceIn(scene))?.disagreement();
      differing = found && { ...found, at: scene.runtime.clock.monotonic() };
      return found !== undefined;
    },
    async lag(scene, { away, fault }, bound) {
      const waited = Math.max(bound, staleness());
      const lag = await replicasIn(scene, waited)?.lag(before);
      if (lag === undefined) return undefined;
      const seenAfter = scene.runtime.clock.monotonic();
      return async (healed) => {
        const {
          changed = [],
          confirmed = [],
          reading,
        } = (await replicasIn(healed, waited)?.caughtUp(lag)) ?? {};
        // A member that comes back applies the writes that have waited there, also those that a service has retried.
        const isExact = repeats > 0 && !hasUnknownWrite(healed, fault, workload.operations?.() ?? []);
        const wrong = isExact ? changed : confirmed;
        const compared = lag.reading.length;
        if (wrong.length > 0 && lag.hasWaited)
          behind = { compared, seenAfter, waited, wrong: wrong.map((read) => ({ ...read, without: away })) };
        const isOpen = behind === undefined && (changed.length > 0 || lag.hasFollowed === false);
        if (isOpen && repeats === MOST_REPEATS)
          notCompared.push({
            what: `reads without ${away.join(", ")}`,
            why: "the result changed when the node came back, perhaps because of a late write",
          });
        repeats = isOpen && repeats < MOST_REPEATS ? repeats + 1 : 0;
        before = repeats > 0 ? reading : undefined;
        return repeats > 0;
      };
    },
    async play(scene, probe) {
      const control = controlOf();
      why = typeof control === "string" ? control : "no read was left to compare";
      if (typeof control === "string") return probe();
      const observer = new Observer(scene);
      const operations = workload.operations?.() ?? [];
      const patience = patienceIn(scene);
      const began = scene.runtime.clock.monotonic();
      let replicas = behind && { ...behind, seenAfter: behind.seenAfter - began };
      const { comparison: keys, omissions } = await compareKeys(observer, control, operations, patience);
      const comparison = new ReplicaComparison(observer, control.reads, operations, patience);
      replicas ??= await (differing
        ? comparison.decide(differing, differing.at - began)
        : comparison.amongOld());
      const spare = spareIn(scene);
      if (replicas === undefined && spare !== undefined && keys.wrong.length === 0) {
        const early = await comparison.withNew(spare);
        if (early?.wrong.length) replicas = early;
      }
      const probed = await probe();
      // After a failure, a restart would only lengthen the account.
      const hasFailed =
        keys.wrong.length > 0 || probed.unserved.some(({ certain }) => certain) || scene.isOver();
      if (hasFailed) why = "the run did not come to a healthy end";
      else if (replicas === undefined) {
        await addOnce(observer, control, operations);
        replicas = await comparison.withNew();
      }
      notCompared.push(
        ...control.reads.omissions(operations.flatMap(({ f, isRead }) => (isRead ? f : []))),
        ...[...comparison.unsettled].map((what) => ({
          what,
          why: "the value also differs between new replicas",
        })),
        ...omissions,
      );
      const wrong = replicas?.wrong.map((read) => ({ ...read, ended: Number(read.ended) - began })) ?? [];
      state = { keys, ...(replicas && { replicas: { ...replicas, wrong } }) };
      return { ...probed, ...state };
    },
    omissions: () => ({
      notCompared: [
        ...(state.replicas?.compared ? [] : [{ kind: "checker", what: newReplica.name, why } as const]),
        ...(state.keys ? [] : [{ kind: "checker", what: settledKeys.name, why } as const]),
        ...notCompared,
      ],
    }),
  };
}

/** Whether a write has had no certain outcome since the `fault` last started. */
function hasUnknownWrite(
  { history }: EndingScene,
  fault: string,
  operations: readonly ListedOperation[],
): boolean {
  const since = history.nemesis.findLast(({ f }) => f === `start-${fault}`)?.index ?? 0;
  return operations.some(
    ({ f, isRead }) =>
      !isRead &&
      history.byFunction(f).some(({ type, completeIndex }) => type === "info" && completeIndex > since),
  );
}

/**
 * A fault of a dependency may leave all replicas stale alike, and the writes of the probes may repair them. So one is
 * replaced before the probes: the one that faults have hit least, since a restart also repairs what the probes look for.
 */
function spareIn({ nodes, history }: EndingScene): NodeId | undefined {
  const victims = faultSpans(history).map((span) =>
    nodes.filter((node) => [...span.nodes, ...span.cut.flat(), fields(span.did).from].includes(node)),
  );
  const hits = (node: NodeId): number => victims.filter((each) => each.includes(node)).length;
  const isShared = victims.some(({ length }) => length === 0 || length === nodes.length);
  return isShared && nodes.length > 1 ? nodes.toSorted((a, b) => hits(a) - hits(b))[0] : undefined;
}
