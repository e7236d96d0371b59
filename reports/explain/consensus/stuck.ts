/**
 * Finds the node to blame when a majority of a store does not serve. The node on which requests fail is often its
 * healthy leader, so that is no evidence.
 */
import { type FaultSpan, fields, strings, tookEffect } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { at, listed } from "../../html/format.ts";
import type { Incident, Recording } from "../incident.ts";
import { turnsIn } from "../last-stage.ts";
import { RANK, type Row } from "../row.ts";
import { isOutage } from "./repetitions.ts";

export interface Stuck {
  readonly node: NodeId;
  /** The sentence that says how that is known. */
  readonly evidence: string;
}

/** A period in which a fault or the run's last stage kept some nodes from taking part. */
interface Absence {
  readonly away: readonly NodeId[];
  readonly from: Nanos;
  readonly until: Nanos;
}

/** The majority that was tested alone and did not serve; undefined if the violation is another. */
export function failedMajorityOf(incident: Incident<Recording>): readonly NodeId[] | undefined {
  if (!isOutage(incident)) return undefined;
  const { run, scene, anomaly } = incident;
  const turn = turnsIn(run.history).find(({ begin }) => anomaly.witness.includes(begin.index));
  const heal = run.history.nemesis.findLast(
    ({ f, index }) => f === "heal-core" && anomaly.witness.includes(index),
  );
  const nodes = turn?.entry ?? strings(fields(heal?.value ?? null).core);
  return nodes.length > 1 && nodes.length < scene.nodes.length ? nodes : undefined;
}

/** Undefined unless the run singles out one node. */
export function stuckIn(incident: Incident<Recording>): Stuck | undefined {
  if (!isOutage(incident)) return undefined;
  const { history } = incident.run;
  const failedTurn = turnsIn(history).findLast(
    ({ begin, end, bound }) => begin.time <= incident.until && end.time - begin.time >= bound,
  );
  const majority = failedMajorityOf(incident) ?? failedTurn?.entry;
  if (majority === undefined) return laggardOf(incident, bareMajorityIn(incident));
  return laggardOf(incident, majority) ?? bystanderOf(incident, majority);
}

/** The nodes that a script's faults left during the outage. It is empty unless a majority needed every one of them. */
function bareMajorityIn({ scene: { spans, nodes }, from, until }: Incident<Recording>): readonly NodeId[] {
  const middle = (from + until) / 2;
  const away = spans.flatMap((span) =>
    span.from <= middle && span.until >= middle ? awayIn(span, nodes) : [],
  );
  const rest = nodes.filter((node) => !away.includes(node));
  return away.length > 0 && rest.length === Math.floor(nodes.length / 2) + 1 ? rest : [];
}

export function stuckStep({ node, evidence }: Stuck, { from, until }: Incident<Recording>): Row {
  const marks = [{ node, time: from, until, kind: "violation", label: "stuck" } as const];
  return { text: evidence, time: until, order: from, rank: RANK.essential, isEssential: true, marks };
}

/** The one node that `admin.state` showed behind all others at the end. */
function laggardOf({ run }: Incident<Recording>, majority: readonly NodeId[]): Stuck | undefined {
  const { evidence = null } = run.result?.verdicts.find(({ checker }) => checker === "final-state") ?? {};
  const positions = Object.entries(fields(fields(evidence).positions ?? null));
  const latest = Math.max(...positions.map(([, position]) => Number(position)));
  const [behind, another] = positions.filter(([, position]) => position !== latest);
  if (behind === undefined || another !== undefined || !majority.includes(behind[0])) return undefined;
  const [node, position] = behind;
  return { node, evidence: `${node} stays at position ${position ?? 0}, while the others reach ${latest}.` };
}

/**
 * A majority has served without this node, and none that needed it has served since its last fault. Each other node of
 * the failed majority must have shown that it works after all faults: as the leader, or in a majority that needed it.
 */
function bystanderOf(incident: Incident<Recording>, majority: readonly NodeId[]): Stuck | undefined {
  const { run, scene, from } = incident;
  const { nodes, leaderships } = scene;
  const faults = scene.spans.filter((span) => tookEffect(span) && span.from <= from);
  const turns = turnsIn(run.history).map(({ away, begin, end }) => ({
    away,
    from: begin.time,
    until: end.time,
  }));
  const absences: Absence[] = [...faults.map((span) => ({ ...span, away: awayIn(span, nodes) })), ...turns];
  const writes = run.history.client.filter(({ type, input }) => type === "ok" && input !== null);
  const served = absences
    .filter(({ away }) => away.length > 0 && nodes.length - away.length === Math.floor(nodes.length / 2) + 1)
    .flatMap(({ away, ...period }) => {
      const write = writes.findLast(
        ({ invokeTime, completeTime }) => invokeTime >= period.from && completeTime <= period.until,
      );
      return write ? { away, time: write.invokeTime } : [];
    });
  const healed = Math.max(0, ...faults.map(({ until }) => until));
  const isOfLeader = ({ node, invokeTime }: Operation): boolean => {
    const leadership = leaderships.findLast((each) => each.from <= invokeTime);
    return leadership !== undefined && !leadership.isInferred && leadership.node === node;
  };
  const works = (node: NodeId): boolean =>
    served.some(({ away, time }) => time >= healed && !away.includes(node)) ||
    writes.some((write) => write.node === node && write.invokeTime >= healed && isOfLeader(write));
  const [node, another] = majority.filter((each) => !works(each));
  const last = served.toSorted((a, b) => a.time - b.time).at(-1);
  if (node === undefined || another !== undefined || !last?.away.includes(node)) return undefined;
  const others = nodes.filter((each) => !last.away.includes(each));
  const evidence = `${listed(others)} serve without ${node} at ${at(last.time)}, but ${listed(majority)} do not serve together.`;
  return { node, evidence };
}

/** The nodes that a fault has hit, or has cut off from a majority. */
export function awayIn({ nodes: hit, cut }: FaultSpan, nodes: readonly NodeId[]): readonly NodeId[] {
  const isCut = (a: NodeId, b: NodeId): boolean =>
    a !== b && cut.some((pair) => pair.includes(a) && pair.includes(b));
  const isCutOff = (node: NodeId): boolean =>
    2 * nodes.filter((other) => isCut(node, other)).length >= nodes.length;
  return cut.length > 0 ? nodes.filter(isCutOff) : hit;
}
