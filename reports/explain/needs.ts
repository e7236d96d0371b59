/** What a failure needs and does not need, in the few sentences that go below its steps. */
import { coreIsolationOf } from "../../core/history/fault-spans.ts";
import { listed } from "../html/format.ts";
import type { Incident, Recording } from "./incident.ts";
import { turnsIn } from "./last-stage.ts";
import { causeOf } from "./suspects.ts";

export const NO_FAULT = "The failure needs no fault.";
export const PACKET_LOSS = "The network loses packets.";

/**
 * Whether Faultline had disturbed nothing by the time of the violation, not even in the last stages of the run. Of a
 * history that others recorded, that is not known.
 */
export function isFaultless({ run, scene, window, until, isUntimed }: Incident<Recording>): boolean {
  if (run.plan === undefined) return false;
  const beginnings = [
    ...scene.spans.map(({ from }) => from),
    ...scene.outages.flatMap(({ cause, from }) => (cause === "crashed" || cause === "exited" ? [] : from)),
    ...turnsIn(run.history).map(({ begin }) => begin.time),
    coreIsolationOf(run.history)?.from ?? Infinity,
  ];
  const latest = isUntimed ? Number.MAX_VALUE : Math.max(until, window.until);
  return beginnings.every((time) => time > latest);
}

/** Linux does not pass these calls on to a FUSE mount, and a program's use of them cannot always be seen. */
export function unseenSyncsNote({ run, scene, until, isUntimed }: Incident<Recording>): string | undefined {
  const isReal = run.plan !== undefined && run.plan.place !== "simulated";
  return isReal && scene.losses.some(({ time }) => isUntimed || time <= until)
    ? "On real nodes, Faultline's disk sees fsync and fdatasync, but not sync or syncfs. If the program relies on one of the last two, this loss is not its fault."
    : undefined;
}

/** The note below the steps of a picture. Those steps say themselves which faults are needed. */
export function needsNote(incident: Incident<Recording>): string {
  const settings = causeOf(incident)?.settings ?? [];
  const needed = settings.filter(({ isNeeded }) => isNeeded).map(({ setting }) => setting);
  const needless = settings.filter(({ without }) => without.failed > 0).map(({ setting }) => setting);
  const isLossStated = [...needed, ...needless].some((setting) => setting.startsWith("network.loss="));
  return [
    isFaultless(incident) && NO_FAULT,
    incident.run.plan?.network?.loss && !isLossStated && PACKET_LOSS,
    needed.length > 0 && `Needs ${listed(needed)}.`,
    needless.length > 0 && `Does not need ${needless.join(" or ")}.`,
  ]
    .filter(Boolean)
    .join(" ");
}
