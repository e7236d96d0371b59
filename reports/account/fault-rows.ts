/** The rows of faults, by what they did. A fault that is aimed at a call is stated in the row of that call. */

import { serviceName } from "../../core/cluster/traffic/remote-calls.ts";
import { type FaultSpan, fields, strings, tookEffect } from "../../core/history/fault-spans.ts";
import type { Nanos } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import { CAUSES, type Outage } from "../../core/timeline/node-outages.ts";
import { faultLabel, victimsOf } from "../explain/fault-effects.ts";
import { RANK, type Row } from "../explain/row.ts";
import { effectOf, essentialFaults } from "../explain/suspects.ts";
import { lasting, listed } from "../html/format.ts";
import type { Trouble } from "./background.ts";
import { type Call, IN_FLIGHT } from "./calls.ts";
import type { Focus } from "./focus.ts";

const MOST_FAULTS = 3;
/** A node that is down for this long does more than restart. */
const LONG: Nanos = 5 * SECOND;
/** These faults let a node shut down. */
const GRACEFUL = /stop|restart|upgrade/;
/** For faults whose names do not say it. */
const EFFECTS = new Map<string, (nodes: string) => string>([
  ["reset", (nodes) => `connections of ${nodes} are reset`],
  ["idle-drop", (nodes) => `idle connections to ${nodes} are dropped in silence`],
  ["demote", (nodes) => `open connections to ${nodes} become read-only`],
  ["slow-commit", () => "some SQL writes are held before their commit"],
  ["new-address", (nodes) => `the name of ${nodes} gets a new address`],
  ["restore", (nodes) => `the data of ${nodes} is restored from a backup`],
]);

/** For faults that cut one caller off. */
const LINKS = new Map<string, (caller: string) => string>([
  ["outage", (caller) => `as seen from ${caller}`],
  ["watch-outage", (caller) => `in which ${caller} loses its watch twice`],
  ["compact", (caller) => `while ${caller} is cut off`],
]);

/** A long run shows only its `suspects`, or the faults that were active when its `trouble` began, and the essential ones. */
export function faultRows(focus: Focus, suspects: readonly FaultSpan[], trouble?: Trouble): Row[] {
  const { incident, isSmall, hits, until } = focus;
  const { scene } = incident;
  const all = scene.spans.filter((span) => span.from <= until && tookEffect(span));
  const hitting = all.filter((span) => hits.some((call) => mayHaveHit(span, call)));
  const troubling = trouble?.isLeading ? nearest(all, trouble) : [];
  const chosen = [troubling, hitting].find(({ length }) => length > 0) ?? suspects;
  const essential = essentialFaults(incident, chosen).filter((span) => all.includes(span));
  // The last ones are kept.
  const spans = [
    ...(isSmall && all.length <= MOST_FAULTS ? all : chosen).filter((span) => !essential.includes(span)),
    ...essential,
  ];
  const outages = scene.outages.filter(
    ({ cause, from }) => cause !== "crashed" && from <= until && from < focus.compared,
  );
  const rows = spans.flatMap((span): Row[] => {
    const own = outages.filter(({ node, from }) =>
      scene.spans.length === 1 ? from >= span.from : isCausedBy(span, node, from),
    );
    const isAimed = fields(span.did).nth !== undefined || hits.some(({ hitBy }) => hitBy === span.fault);
    if (own.length === 0 && isAimed && hitting.includes(span)) return [];
    const texts =
      own.length > 0 && !span.needs?.includes("backups")
        ? own.map((each) => outageText(each, span, until))
        : [spanText(span, focus)];
    const text = [...new Set(texts)].join("; ") + effectOf(incident, span, { withCall: hits.length === 0 });
    const time = own[0]?.from ?? span.from;
    // What a node sent in the instant of its end came first.
    const order = time + Math.sign(own.length);
    return [
      {
        time,
        order,
        node: own[0]?.node,
        invocation: span.index,
        who: "fault",
        text,
        role: "fault",
        rank: RANK.essential,
      },
    ];
  });
  return rows.slice(-Math.max(MOST_FAULTS, essential.length));
}

function mayHaveHit(span: FaultSpan, { request, replies: [reply] }: Call): boolean {
  const victims = victimsOf(span);
  const isOnPath = victims.length === 0 || victims.includes(request.from) || victims.includes(request.to);
  const end = reply?.arrived ?? (reply?.sent ?? request.sent) + IN_FLIGHT;
  return isOnPath && request.sent <= span.until && end >= span.from;
}

/** Those nearest to its beginning, of the faults of that time that were not aimed only at other nodes. */
function nearest(
  spans: readonly FaultSpan[],
  { node, store, from, noticeable, until }: Trouble,
): FaultSpan[] {
  const distance = (span: FaultSpan): number => Math.max(span.from - noticeable, noticeable - span.until, 0);
  const possible = spans.filter((span) => {
    const victims = [...victimsOf(span), ...strings([fields(span.did).from ?? null])];
    const replicas = victims.filter((victim) => serviceName(victim) === serviceName(node));
    const isOnStore = victims.length === 0 || victims.some((victim) => serviceName(victim) === store);
    // A compaction concerns every caller, whichever it cuts off.
    const isForAll = replicas.length === 0 || "compactedTo" in fields(span.healed);
    return span.from <= until && span.until >= from && (replicas.includes(node) || (isOnStore && isForAll));
  });
  return possible.sort((a, b) => distance(a) - distance(b)).slice(0, MOST_FAULTS);
}

function spanText(span: FaultSpan, { incident, until }: Focus): string {
  const effect = span.nodes.length > 0 && EFFECTS.get(span.fault)?.(listed(span.nodes));
  if (effect) return effect;
  const [caller] = strings([fields(span.did).from ?? null]);
  const link = caller && LINKS.get(span.fault)?.(caller);
  const label = faultLabel(span, incident.scene.nodes) + (link ? `, ${link},` : "");
  return !span.isOpen && span.until < until && span.until > span.doneBy
    ? `${label} for ${lasting(span.until - span.from)}`
    : label.replace(/,$/, "");
}

function outageText({ node, kind, cause, from, until }: Outage, { fault }: FaultSpan, end: number): string {
  const verb = CAUSES[cause !== "down" ? cause : GRACEFUL.test(fault) ? "stopped" : "killed"];
  // A member that stays down for a check restarts in the instant in which that check fails.
  if (until >= end) return `${node} ${verb}${kind === "down" && end - from >= LONG ? " and stays down" : ""}`;
  if (kind === "paused") return `${node} ${verb} for ${lasting(until - from)}`;
  return `${node} ${verb} and restarts${until - from >= LONG ? ` ${lasting(until - from)} later` : ""}`;
}
