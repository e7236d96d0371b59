/** What the nodes believed: who took itself for the leader, and who for whose follower, when they answered. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { SHORTLY } from "../../../reports/explain/faults.ts";
import { type DoubleReign, doubleReigns, type Reign } from "../../../reports/explain/leadership.ts";
import { heardAt } from "../../../reports/explain/watches.ts";
import { at, capital, counted, lasting, listed, whose } from "../../../reports/html/format.ts";
import { doubt } from "../../etcd/explain/value-origin.ts";
import { mistakeOf } from "./clients.ts";
import type { Belief } from "./leadership.ts";
import { LEASED, renewedBy } from "./leases.ts";
import type { Told } from "./told.ts";

/** Two leaders at once, and what their clients got meanwhile. */
export interface Rivals extends DoubleReign {
  /** When operations succeeded at nodes of either side, and those nodes. */
  readonly olderSide: Side;
  readonly newerSide: Side;
}

interface Side {
  readonly answers: readonly Nanos[];
  readonly nodes: readonly NodeId[];
}

/**
 * The two leaders at once that are nearest to the witness, if the proof has an answer from the side of each. Others are
 * nothing unusual: a leader that was deposed learns of it late. Of two leaders in one term, nobody can tell whom the
 * others follow: then a side is its leader alone.
 */
export function rivalsOf({
  run,
  scene,
  beliefs,
  answeredAt,
  witness,
  from,
  until,
}: Told): Rivals | undefined {
  const isOnSide = (reign: Reign, { older, newer }: DoubleReign, op: Operation): boolean =>
    op.type === "ok" &&
    op.node !== undefined &&
    beliefs.of(op.node, answeredAt(op))?.term === reign.term &&
    (older.term !== newer.term || op.node === reign.node);
  const near = doubleReigns(scene.reigns)
    .filter((pair) => pair.from <= until && pair.until >= from - SHORTLY)
    .filter((pair) =>
      [pair.older, pair.newer].every((reign) => witness.some((op) => isOnSide(reign, pair, op))),
    )
    .sort((a, b) => distance(a, from, until) - distance(b, from, until) || a.from - b.from)[0];
  if (near === undefined) return undefined;
  const meanwhile = run.history.client.filter((op) => {
    const time = answeredAt(op);
    return time >= near.from && time <= near.until;
  });
  const side = (reign: Reign): Side => {
    const answered = meanwhile.filter((op) => isOnSide(reign, near, op));
    const nodes = new Set(answered.map(({ node }) => node));
    return {
      answers: answered.map(answeredAt),
      nodes: scene.nodes.filter((node) => nodes.has(node)),
    };
  };
  const [olderSide, newerSide] = [side(near.older), side(near.newer)];
  return olderSide.answers.length > 0 && newerSide.answers.length > 0
    ? { ...near, olderSide, newerSide }
    : undefined;
}

function distance(pair: DoubleReign, from: Nanos, until: Nanos): number {
  return Math.max(0, from - pair.until) + Math.max(0, pair.from - until);
}

const LEADERS_TOLD = 6;

/** Who led at once, and for each node that a witness asked, what it took itself and others for when it answered. */
export function tellBeliefs(told: Told, rivals: Rivals | undefined): string[] {
  const { run, anomaly, verdict, witness, until } = told;
  const [only, another] = told.scene.reigns;
  const isSteady = run.history.nemesis.length === 0 && another === undefined && witness.length > 0;
  if (isSteady && only?.end === "end of run")
    return [`${only.node} was the cluster's only leader, from ${at(only.from)} to the end.`];
  const sentences: string[] = [];
  if (rivals !== undefined) {
    const { older, newer, olderSide, newerSide } = rivals;
    sentences.push(
      `${older.node} and ${newer.node} took themselves for the leader at the same time, for ${lasting(rivals.until - rivals.from)}: ${reignWords(older)}; ${reignWords(newer)}.`,
    );
    if (older.term !== newer.term)
      sentences.push(`Meanwhile ${sideWords(older, olderSide)}, and ${sideWords(newer, newerSide)}.`);
  }
  const leaders = told.scene.reigns.filter(({ from }) => from <= until);
  if (rivals === undefined && leaders.length > 1 && leaders.length <= LEADERS_TOLD)
    sentences.push(
      `These had taken office: ${listed(leaders.map(({ node, term, from }) => `${node} for term ${term} at ${at(from)}`))}.`,
    );
  const said = new Set<string>();
  /** By what a node believed: where the sentence stands that says so, and which answers it gave meanwhile. */
  const answered = new Map<string, { readonly place: number; readonly answers: string[] }>();
  for (const op of witness.slice(-6).sort((a, b) => told.answeredAt(a) - told.answeredAt(b))) {
    const heard = heardAt(op, anomaly.time);
    // What else a watch was told is not the point, let alone when it ended.
    const isBeside = heard === undefined && verdict.checker === "watch" && op.f === "watch";
    // What its client took for the answer may have been another: that says nothing of its node.
    if (mistakeOf(run, told.exchanges, op) !== undefined) continue;
    if (op.node === undefined || isBeside) continue;
    const when = heard ?? Math.min(told.answeredAt(op), until);
    // A node that went down in the moment of its answer had given that first.
    const isLast = op.type === "ok" && told.beliefs.of(op.node, when)?.downSince === when;
    const held = told.beliefs.of(op.node, isLast ? when - 1 : when);
    if (held === undefined) continue;
    const disputed = told.scene.reigns.some(
      ({ node, term, from }) => node !== op.node && term >= held.term && from <= when,
    );
    const words =
      held.downSince !== undefined
        ? `had been down since ${at(held.downSince)}${held.role === "leader" ? `, and had led term ${held.term} until then` : ""}`
        : {
            leader: `${disputed ? "took itself for" : "was"} the leader of term ${held.term}`,
            follower: `${followerWords(held, op.node)}${leaseWords(run, op)}`,
            candidate: `was looking for a leader, in term ${held.term}${leaseWords(run, op)}`,
          }[held.role];
    const line = `${op.node} ${words}`;
    if (heard === undefined && op.type === "ok") {
      const { place, answers } = answered.get(line) ?? { place: sentences.length, answers: [] };
      answers.push(`${whose(op)} at ${at(when)}`);
      answered.set(line, { place, answers });
      sentences[place] = `When ${op.node} answered ${listed(answers)}, it ${words}.`;
      continue;
    }
    if (said.has(line) || answered.has(line)) continue;
    said.add(line);
    if (Number.isFinite(op.completeTime))
      // A failure may be the client's own finding: its node need not have answered.
      sentences.push(
        `When ${whose(op)} ${heard !== undefined ? "got the wrong response" : doubt(op.error ?? "").length > 0 ? "was given up" : "failed"} at ${at(when)}, ${line}.`,
      );
    else sentences.push(`${capital(whose(op))} was never answered; at ${at(when)}, ${line}.`);
  }
  // Elections among clients have terms of their own.
  return anomaly.guarantee.startsWith("election")
    ? sentences.map((told) => told.replace(/\bterm\b/g, "raft's term"))
    : sentences;
}

function followerWords({ term, leader, orphaned, restarted }: Belief, node: NodeId): string {
  const inTerm = `was in term ${term}`;
  if (leader === undefined) return inTerm;
  if (restarted !== undefined)
    return `had been started again at ${at(restarted)}, and had not heard from a leader yet`;
  if (leader === node) return `${inTerm}, which it led no longer`;
  return `${inTerm}${orphaned ? `, whose leader, ${leader}, had lost its office by going down` : `, led by ${leader}`}`;
}

/** Followers ask the leader for a lease: who that was may have changed when they answer. */
function leaseWords(run: FinishedRun, op: Operation): string {
  const renewal = LEASED.has(op.f) ? renewedBy(run, op) : undefined;
  return renewal === undefined ? "" : `; ${renewal.node} had answered for the lease at ${at(renewal.time)}`;
}

function sideWords({ term }: Reign, { answers, nodes }: Side): string {
  return `${counted(answers.length, "operation")} got an answer at ${listed(nodes)}, in term ${term}`;
}

function reignWords(reign: Reign): string {
  const end = {
    "gave up": `until it gave up at ${at(reign.until)}`,
    ended: `until its process ended at ${at(reign.until)}`,
    "taken down": `until it was taken down at ${at(reign.until)}`,
    "fell silent": `and was last heard of as leader at ${at(reign.until)}`,
    "end of run": "until the end of the run",
  }[reign.end];
  return `${reign.node} of term ${reign.term} from ${at(reign.from)} ${end}`;
}
