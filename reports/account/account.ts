/** The rows of a service's failure: calls, faults, errors and results. Each is a recorded fact; only experiments name a cause. */
import { newReplica } from "../../checkers/end-state/checkers.ts";
import { allowanceFor } from "../../checkers/progress/errors.ts";
import { lineOf } from "../../checkers/serial/declarations.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { describeFaults } from "../explain/cause.ts";
import type { Incident, Recording } from "../explain/incident.ts";
import { isFaultless, NO_FAULT, PACKET_LOSS } from "../explain/needs.ts";
import { inOrder, isDecisive, RANK, type Row } from "../explain/row.ts";
import { causeOf } from "../explain/suspects.ts";
import { counted } from "../html/format.ts";
import type { Diagnosis } from "./background.ts";
import { callRows } from "./call-rows.ts";
import { endStateRows } from "./end-state-rows.ts";
import { errorRows } from "./error-rows.ts";
import { etcdBackground } from "./etcd/rows.ts";
import { faultRows } from "./fault-rows.ts";
import { type Focus, focusOf } from "./focus.ts";
import { effectsOfLeaders, leaderRows } from "./leader-rows.ts";
import { hangRows, resultRows } from "./result-rows.ts";
import { staleReadIn, staleRows } from "./stale-reads.ts";
import { IF_INTENDED } from "./text.ts";

export interface Account {
  readonly rows: readonly Row[];
  readonly diagnosis: Diagnosis | undefined;
  /** What the failure needs, and what the chosen `steps` leave out. */
  noteOn(steps: readonly Row[]): string;
}

/** `suspects` are the faults that evidence singles out. Undefined if there are only details. */
export function accountOf(
  incident: Incident<Recording>,
  suspects: readonly FaultSpan[],
): Account | undefined {
  const focus = focusOf(incident);
  const effects = effectsOfLeaders(focus);
  const {
    rows: background,
    requests,
    trouble,
    diagnosis,
  } = etcdBackground(focus, new Set(effects.map(({ request }) => request)));
  const stale = diagnosis ? undefined : staleReadIn(focus, effects.at(-1));
  const ofStale = stale ? staleRows(stale, focus) : [];
  const isReplaced = ({ exchange }: Row): boolean =>
    exchange !== undefined && ofStale.some((row) => row.exchange === exchange);
  const shown = new Set([...requests, ...effects.map(({ request }) => request)]);
  const isLeading = effects.length > 0 || trouble?.isLeading === true;
  const happened = [
    ...background,
    ...leaderRows(effects, focus),
    // Other calls are the routine of the run, unless a fault was aimed at them.
    ...callRows(focus, shown, isLeading).map((row) =>
      diagnosis && row.rank > RANK.essential ? { ...row, rank: RANK.detail } : row,
    ),
    ...faultRows(focus, suspects, trouble),
  ]
    .filter((row) => !isReplaced(row))
    .concat(ofStale);
  const since = Math.min(...happened.flatMap(({ role, time }) => (role === "fault" ? time : [])));
  const rows = [
    ...happened,
    ...errorRows(focus, since, trouble),
    ...hangRows(focus),
    ...endStateRows(focus),
    ...resultRows(focus, isLeading),
  ].sort(inOrder);
  if (rows.every(({ rank }) => rank === RANK.detail)) return undefined;
  const fault = rows.findIndex(({ role }) => role === "fault");
  const centre = fault < 0 ? rows.length : fault;
  const { symptoms } = incident.anomaly.facts ?? {};
  return {
    diagnosis,
    // Among rows of one rank, those near what happened come first.
    rows: rows.map((row, i) =>
      row.role === "wrong"
        ? row
        : { ...row, isEssential: isDecisive(row), rank: row.rank + Math.abs(i - centre) / (rows.length + 1) },
    ),
    noteOn: (steps) =>
      [
        ...(Array.isArray(symptoms) && symptoms.length > 1 ? [`What differs: ${symptoms.join(", ")}.`] : []),
        ...needs(incident),
        ...conditions(incident.run),
        ...omissions(focus, rows.length - steps.length),
        ...[allowanceFor(incident.verdict, incident.anomaly) ?? []].flat(),
        ...(diagnosis || isLeading ? [] : doubts(incident)),
      ].join(" "),
  };
}

/** An experiment that decided nothing is not mentioned. */
function needs(incident: Incident<Recording>): string[] {
  const cause = causeOf(incident);
  if (incident.scene.spans.length === 0) return ["No fault was injected."];
  if (isFaultless(incident)) return [NO_FAULT];
  const faults = cause?.faults.filter(({ isNeeded, without }) => isNeeded || without.failed > 0) ?? [];
  if (cause === undefined || (faults.length === 0 && cause.faults.length > 0)) return [];
  return describeFaults({ ...cause, faults, removed: [] });
}

/** A replica may differ from a new one without any fault, and on purpose. */
function doubts(incident: Incident<Recording>): string[] {
  if (incident.verdict.checker !== newReplica.name) return [];
  const isUntested = incident.scene.spans.length > 0 && causeOf(incident) === undefined;
  const line = lineOf({ varying: [String(incident.anomaly.facts?.field)] });
  return [...(isUntested ? ["Whether it needs a fault was not tested."] : []), `${IF_INTENDED} ${line}`];
}

/** The settings that act like faults. Shrinking resets those that the failure does not need. */
function conditions({ plan }: Recording): string[] {
  const { simulatedClock: clock, network } = plan ?? {};
  return [
    clock?.start && `The run begins at ${clock.start}.`,
    clock?.readMs && `Two readings of the clock in one callback are ${clock.readMs} ms apart.`,
    network?.split && "Writes to sockets may arrive in two pieces.",
    network?.loss && PACKET_LOSS,
  ].filter((sentence) => typeof sentence === "string");
}

function omissions({ incident, isSmall, operations }: Focus, rows: number): string[] {
  const { run, scene } = incident;
  if (isSmall) return rows === 0 ? [] : ["Lesser steps are left out."];
  const faults = scene.spans.length === 0 ? "" : ` and ${counted(scene.spans.length, "fault")}`;
  const whole = counted(run.history.client.length, "operation") + faults;
  return operations.length < run.history.client.length ? [`This is an excerpt of a run with ${whole}.`] : [];
}
