/** What the messages of a store that declares Raft add to a failure: the rule that broke first, or else the terms. */
import type { Anomaly, Verdict } from "../../core/checker.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { isOfWire } from "../../protocols/raft/verdict.ts";
import { at, listed } from "../html/format.ts";
import { elected, rivalsOf } from "./circumstances.ts";
import { isOutage } from "./consensus/repetitions.ts";
import type { Incident, Recording } from "./incident.ts";
import type { Leadership } from "./leadership.ts";
import { type NodeEvent, RANK, type Row } from "./row.ts";

/** The steps that name the breach, or the election before the wrong operation. */
export function raftSteps(incident: Incident<Recording>): Row[] {
  const breach = breachIn(incident);
  if (breach !== undefined) return breachSteps(breach, breach === incident.anomaly);
  const leadership = leadershipOf(incident.window.culprit, incident);
  const rivals = rivalsOf(incident);
  if (leadership === undefined || leadership === rivals?.older || leadership === rivals?.newer) return [];
  const { node, term, from: time } = leadership;
  const { detail } =
    incident.run.trace.find((event) => event.kind === "become-leader" && event.time === time) ?? {};
  const others = strings(detail?.votes).filter((voter) => voter !== node);
  const votes = others.length === 0 ? "" : `, elected by ${listed(others)}`;
  return [
    {
      text: `${node} wins term ${term} at ${at(time)}${votes}.`,
      time,
      rank: 0.8,
      marks: [elected(leadership)],
    },
  ];
}

/** From what a node had sent to its breach, if the report is about that. The faults between the two are suspects. */
export function periodOfBreach({ verdict, anomaly, until }: Incident<Recording>): [Nanos, Nanos] | undefined {
  const { time } = fields(anomaly.facts?.earlier ?? null);
  return isOfWire(verdict) && typeof time === "number" ? [time, until] : undefined;
}

/** The end of a headline about what clients saw. */
export function inTerms(incident: Incident<Recording>): string {
  const { anomaly, window } = incident;
  const breach = breachIn(incident);
  if (breach === anomaly) return "";
  if (breach !== undefined) return ` (first breach, in term ${breach.facts?.term}: ${breach.name})`;
  const [own, other] = [window.culprit, window.against].map((operation) => leadershipOf(operation, incident));
  if (own === undefined || isOutage(incident)) return "";
  const { node = own.node } = window.culprit ?? {};
  if (node !== own.node) return ` (on ${node}, while ${own.node} led term ${own.term})`;
  if (other === undefined || other === own) return ` (in term ${own.term}, led by ${own.node})`;
  return own.term < other.term
    ? ` (${own.node} still led term ${own.term} after ${other.node} had won term ${other.term})`
    : ` (${other.node} led term ${other.term}, and then ${own.node} won term ${own.term})`;
}

export function verdictIn({ result }: Recording): Verdict | undefined {
  return result?.verdicts.find(isOfWire);
}

/** A later breach explains nothing. */
export function breachIn({ run, until }: Incident<Recording>): Anomaly | undefined {
  return verdictIn(run)?.anomalies.find(({ time = 0 }) => time <= until);
}

/** That of the operation's node while it ran, or else the latest. */
function leadershipOf(
  operation: Operation | undefined,
  { run, scene }: Incident<Recording>,
): Leadership | undefined {
  if (operation === undefined || verdictIn(run) === undefined) return undefined;
  const begun = scene.leaderships.filter(({ from, term }) => term > 0 && from <= operation.completeTime);
  return (
    begun.findLast(({ node, until }) => node === operation.node && until >= operation.invokeTime) ??
    begun.at(-1)
  );
}

function breachSteps({ name, explanation, time = 0, facts = {} }: Anomaly, isHeadline: boolean): Row[] {
  const mark: NodeEvent = { node: String(facts.node), time, kind: "violation", label: name };
  const { node, time: then, label } = fields(facts.earlier ?? null);
  const earlier: NodeEvent[] =
    typeof then === "number"
      ? [
          {
            node: String(node),
            time: then,
            kind: String(label).startsWith("leads") ? "elected" : "other",
            label: String(label),
          },
        ]
      : [];
  const text = isHeadline
    ? `${mark.node} breaks the rule "${facts.rule}" at ${at(time)}.`
    : `At ${at(time)}, ${explanation}`;
  const marks = [mark, ...earlier];
  return [
    ...earlier.map((event) => ({
      text: `${event.node} ${event.label} at ${at(event.time)}.`,
      time: event.time,
      rank: isHeadline ? RANK.essential : 1.9,
      marks: [event],
    })),
    {
      text,
      time,
      rank: RANK.essential,
      isEssential: true,
      marks,
      conflict: earlier.length > 0 ? `term ${facts.term}` : undefined,
    },
  ];
}
