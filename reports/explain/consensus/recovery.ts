/** The first stage of recovery, in which Faultline heals only a quorum and keeps the other nodes cut off from it. */
import { type CoreIsolation, coreIsolationOf, strings } from "../../../core/history/fault-spans.ts";
import type { History } from "../../../core/history/history.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { CLIENTS } from "../../../core/plan/regions.ts";
import { at, listed } from "../../html/format.ts";
import type { Incident, Recording } from "../incident.ts";

export interface RecoveryCut extends CoreIsolation {
  readonly away: readonly NodeId[];
}

/** The result is undefined if the recovery kept no node cut off. */
export function recoveryCutOf(history: History, nodes: readonly NodeId[]): RecoveryCut | undefined {
  const isolation = coreIsolationOf(history);
  if (isolation === undefined || isolation.core.length === 0) return undefined;
  const away = nodes.filter((node) => !isolation.core.includes(node) && node !== CLIENTS);
  return away.length === 0 ? undefined : { ...isolation, away };
}

/** Returns the cut only if the violation is that the quorum did not serve in this stage. */
export function failedRecoveryOf({
  run: { history },
  scene,
  anomaly,
}: Incident<Recording>): RecoveryCut | undefined {
  const isOfStage = history.nemesis.some(
    ({ f, index }) => f === "heal-core" && anomaly.witness.includes(index),
  );
  return isOfStage && anomaly.name === "no recovery" ? recoveryCutOf(history, scene.nodes) : undefined;
}

/** This sentence replaces the checker's explanation, which does not say who was cut off. */
export function describeFailedRecovery(incident: Incident<Recording>): string | undefined {
  const cut = failedRecoveryOf(incident);
  const unserving = strings(incident.anomaly.facts?.nodes);
  if (cut === undefined || unserving.length === 0) return undefined;
  const outcome = `${listed(unserving)} ${unserving.length > 1 ? "do" : "does"} not serve`;
  return `From ${at(cut.from)}, Faultline keeps ${listed(cut.away)} cut off to test the others: ${outcome}.`;
}
