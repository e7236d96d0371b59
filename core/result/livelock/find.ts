/**
 * Finds the loops that explain an outage. A loop goes on through the whole outage, says nothing new, and is much more
 * frequent than in a healthy cluster. A node that also shows steady progress has none.
 */
import type { Verdict } from "../../checker.ts";
import { loggedText } from "../../cluster/logged-errors.ts";
import type { Cluster } from "../../cluster.ts";
import type { History } from "../../history/history.ts";
import type { Nanos, NodeId } from "../../history/op.ts";
import type { Observed } from "../../place.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { isComplaint, isOfElection, isOfSnapshot, isRoutine } from "./lines.ts";
import { EVENT_WORDS, type Livelock } from "./livelock.ts";
import { type Outage, outagesIn } from "./outage.ts";
import { type Counts, type Series, type SeriesKind, Tally } from "./tally.ts";

/** Fewer repetitions also happen in a healthy failover. */
const LEAST = 5;
/** A loop shows in each of so many parts of the outage. */
const PARTS = 3;
/** A loop is so many times as frequent as in a healthy cluster, and as the tester's own requests. */
const UNUSUAL = { healthy: 3, requests: 2 };
/** Heartbeats a second. A store may send none while it has other messages to send, so that none have been seen. */
const HEARTBEATS = { least: 20, most: 70 };
const MOST_SHOWN = 3;
const ELECTIONS: readonly string[] = ["become-candidate", "become-leader"];
const KINDS: readonly SeriesKind[] = ["end", "event", "line", "call", "slowed", "message"];

/** A series that went on through the outage. */
interface Steady extends Counts {
  readonly series: Series;
  readonly usualRate: number;
  readonly isUnusual: boolean;
}

/** The most telling loop of each node, the most telling first. Empty unless a verdict says that progress was lacking. */
export function livelocksIn(
  verdicts: readonly Verdict[],
  history: History,
  { trace, nodeEnds }: Pick<Observed, "trace" | "nodeEnds">,
  { nodes, can, tally = new Tally() }: Pick<Cluster<unknown>, "nodes" | "can" | "tally">,
  end: Nanos,
): Livelock[] {
  const outages = outagesIn(verdicts, history, nodes, end);
  if (outages.length === 0) return [];
  const traced = new Tally();
  for (const { time, node, reason } of nodeEnds) traced.of(node, "end", "").read(time, reason);
  for (const { time, node, kind, detail } of trace)
    if (kind === "logged") traced.of(node, "event", String(detail.event)).count(time, true);
    else if (can.events?.kinds?.includes(kind))
      traced.of(node, "event", kind).read(time, JSON.stringify(detail));
  const all = [...traced.series, ...tally.series].filter(({ node }) => nodes.includes(node));
  const dead = nodes.filter((node) => can.processes?.state(node) === "dead");
  for (const outage of outages) {
    const requests = outage.requests + tally.probes.between(outage.from, outage.until).all;
    const found = loopsIn({ ...outage, requests }, all, nodes, dead);
    if (found.length > 0) return found;
  }
  return [];
}

function loopsIn(
  outage: Outage,
  all: readonly Series[],
  nodes: readonly NodeId[],
  dead: readonly NodeId[],
): Livelock[] {
  const { from, until, away, requests } = outage;
  const steady = all.flatMap((series) => (away.includes(series.node) ? [] : steadyIn(outage, series, all)));
  const absent = nodes.filter((node) => away.includes(node) || dead.includes(node));
  const hasMajority = 2 * absent.length < nodes.length;
  const isSlowed = (node: NodeId): boolean =>
    steady.some(({ series }) => series.node === node && series.kind === "slowed");

  const isLoop = (each: Steady): boolean => {
    const { kind, node, name, example } = each.series;
    if (kind === "end" || kind === "slowed") return true;
    if (!each.isUnusual || (kind === "line" && isRoutine(example))) return false;
    if (isElection(each.series)) return hasMajority;
    if (4 * each.repeated < 3 * each.all || steady.some((other) => showsProgress(other, node))) return false;
    if (isCatchingUp(each.series)) return true;
    // Without a majority, or without one peer, any store keeps trying.
    const words = kind === "message" ? [name] : example.split(/[^\w-]+/);
    if (!hasMajority || absent.some((peer) => words.includes(peer))) return false;
    if (each.all <= UNUSUAL.requests * requests) return false;
    return (
      isSlowed(node) ||
      (kind === "line" && isComplaint(example)) ||
      !steady.some((other) => bringsNews(other, node) && 2 * other.all >= each.all)
    );
  };

  const loops = steady.filter(isLoop).sort((a, b) => rankOf(a.series) - rankOf(b.series) || b.all - a.all);
  return loops
    .filter(({ series }, i) => loops.findIndex((other) => other.series.node === series.node) === i)
    .slice(0, MOST_SHOWN)
    .map(({ series: { node, kind, name, example }, all: count, usualRate }) => ({
      node,
      kind: kind === "slowed" ? "message" : kind,
      what: kind === "line" ? loggedText(example).trim() || name : kind === "end" ? example : name,
      count,
      from,
      until,
      usualRate,
      ...(isSlowed(node) && { isSlowed: true }),
    }));
}

function steadyIn({ from, until, healthy }: Outage, series: Series, all: readonly Series[]): Steady[] {
  const counts = series.between(from, until);
  const part = (until - from) / PARTS;
  if (counts.all < LEAST) return [];
  for (let i = 0; i < PARTS; i++)
    if (series.between(from + i * part, from + (i + 1) * part).all === 0) return [];
  // Roles change, so a node is compared with whichever node did the most of the same.
  const isMessage = series.kind === "message";
  const alike = all.filter(({ kind, name }) => kind === series.kind && (isMessage || name === series.name));
  const usual = (field: keyof Counts): number => {
    const rates = healthy.map((second) =>
      Math.max(...alike.map((other) => other.between(second, second + SECOND)[field])),
    );
    return rates.sort((a, b) => a - b)[(rates.length - 1) >> 1] ?? 0;
  };
  const usualRate = isMessage
    ? Math.max(usual("repeated"), Math.min(usual("all"), HEARTBEATS.most), HEARTBEATS.least)
    : usual("all");
  // No healthy cluster keeps installing snapshots or holding elections, whatever its first seconds have shown.
  const isUnusual =
    isCatchingUp(series) ||
    (isElection(series) && usualRate <= 1) ||
    ((healthy.length > 0 || series.kind === "event") &&
      counts.all >= (UNUSUAL.healthy * usualRate * (until - from)) / SECOND);
  return [{ ...counts, series, usualRate: isMessage ? usual("repeated") : usualRate, isUnusual }];
}

function isElection({ kind, name, example }: Series): boolean {
  return kind === "event" ? ELECTIONS.includes(name) : kind === "line" && isOfElection(example);
}

/** Whether it is about snapshots or truncations, which bring a node up to date. */
function isCatchingUp({ kind, name, example }: Series): boolean {
  if (kind === "event") return EVENT_WORDS.has(name) && !ELECTIONS.includes(name);
  return kind === "line" && isOfSnapshot(example);
}

/** Whether the node keeps reporting something new, such as a growing index. */
function showsProgress({ series, all, repeated, isUnusual }: Steady, node: NodeId): boolean {
  const { kind, example } = series;
  if (series.node !== node || (kind !== "event" && kind !== "line") || isElection(series)) return false;
  return isUnusual && 4 * repeated < all && !isComplaint(example);
}

/** Whether a peer keeps sending the node messages that it has not sent before. */
function bringsNews({ series, all, repeated }: Steady, node: NodeId): boolean {
  return series.kind === "message" && series.name === node && 4 * repeated < all;
}

/** Smaller is more telling. Elections come after other events and snapshots, since they are often the result. */
function rankOf(series: Series): number {
  const { kind, name, example } = series;
  const events = [...EVENT_WORDS.keys()];
  if (kind === "event" && events.includes(name)) return 1 + events.indexOf(name) / 10;
  if (kind === "line" && isOfSnapshot(example)) return 1.25;
  return KINDS.indexOf(kind) + (kind === "event" ? 0.5 : isElection(series) ? -0.1 : 0);
}
