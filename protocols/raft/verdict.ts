/** The verdict on a run's messages. Only at its end is it known which rules they were fit for. */
import type { Verdict } from "../../core/checker.ts";
import { finished } from "../../core/cluster/traffic/text.ts";
import { isObject } from "../../core/history/json.ts";
import type { Omission } from "../../core/scope.ts";
import type { Content } from "../wire/parser.ts";
import { type Breach, type Breaches, type Doubt, type Premise, RAFT_INVARIANTS, RULES } from "./breaches.ts";
import type { RaftField, RaftProtocol } from "./declaration.ts";
import type { Marks } from "./marks.ts";
import type { Messages, Request } from "./messages.ts";
import type { Voters } from "./voters.ts";

const GUIDE = "docs/guides/raft.md";
const ALL_RULES = "Raft's rules";
const MOST_SAMPLES = 4;

/** What the nodes have sent each other, as far as it limits the verdict. */
export class Sightings {
  bytes = 0;
  /** The messages that the rules were applied to. */
  checked = 0;
  hasVotes = false;
  hasPairs = false;
  /** Whether a node may have passed on the requests of its leader, and their replies. */
  hasRelays = false;
  /** The fault after which nodes may have forgotten. */
  end: string | undefined;
  /** A few of the messages that did not match, by their routes and the names of their fields. */
  readonly samples = new Set<string>();
  lacksSchema = false;
  readonly #routes = new Set<string>();
  readonly #unread = new Set<string>();

  /** Whether something could not be read on a route of Raft's. */
  get hasGap(): boolean {
    return [...this.#unread].some((route) => this.#routes.has(route));
  }

  matched(kind: Request["kind"], { route }: Content, isOver: boolean): void {
    if (kind !== "vote" && kind !== "append") return;
    this.hasVotes ||= kind === "vote";
    this.#routes.add(pathOf(route));
    if (!isOver) this.checked++;
  }

  replied(isOver: boolean): void {
    if (!isOver) this.checked++;
  }

  unmatched({ protocol, route, isCompressed }: Content, body: object | undefined): void {
    if (body === undefined) this.#unread.add(pathOf(route));
    if (this.samples.size === MOST_SAMPLES || (body === undefined && protocol === "tcp")) return;
    this.lacksSchema ||= protocol === "grpc" && body === undefined && !isCompressed;
    const what = body ? namesIn(body) : isCompressed ? "(compressed)" : "";
    this.samples.add(finished(`${pathOf(route)} ${what}`));
  }
}

function pathOf(route: string): string {
  return route.replace(/\?.*/, "").replace(/\/\d+(?=\/|$)/g, "/*");
}

/** Without values, which may be secret. */
export function namesIn(body: object, depth = 0): string {
  const names = Object.entries(body)
    .slice(0, 12)
    .map(([name, value]) => (isObject(value) && depth < 1 ? `${name}: ${namesIn(value, depth + 1)}` : name));
  return `{${names.join(", ")}}`;
}

/** What the observer knows at the end of a run. */
interface Observed {
  readonly breaches: Breaches;
  readonly messages: Messages;
  readonly sightings: Sightings;
  readonly marks: Marks;
  readonly voters: Voters;
  readonly protocol: RaftProtocol;
  readonly nodes: number;
  readonly beganAlone: boolean;
  readonly hasShownLeader: boolean;
}

/** If no rule could be checked, it is a line for the scope instead, so that the other checkers decide the run. */
export function verdictOf(observed: Observed): Verdict | Omission {
  const { breaches, messages, sightings, marks, voters, nodes } = observed;
  const { checked, end } = sightings;
  const checker = RAFT_INVARIANTS;
  const suspicions = [...breaches.suspicions.values()].map(({ name, anomaly, doubt }) => ({
    name,
    anomaly,
    doubt: doubt() ?? (anomaly && voters.doubtOfNode(String(anomaly.facts?.node))),
  }));
  const lackOf = (name: Breach): Doubt | undefined =>
    RULES[name].needs.map((need) => lacking(need, observed)).find(Boolean);
  const { anomaly } = suspicions.find(({ name, doubt }) => !lackOf(name) && !doubt) ?? {};
  const mixture = suspicions.length > 0 ? (messages.doubts.terms ?? marks.groups) : undefined;
  if (mixture !== undefined) return omissionOf(ALL_RULES, mixture);
  if (anomaly === undefined && !observed.hasShownLeader) return whyUnread(observed);
  const notCompared: Omission[] = (Object.keys(RULES) as Breach[]).flatMap((name) => {
    const doubt = lackOf(name) ?? suspicions.find((each) => each.name === name && each.doubt)?.doubt;
    return doubt ? omissionOf(RULES[name].rule, doubt) : [];
  });
  if (end !== undefined)
    notCompared.push({
      what: `${ALL_RULES} after a ${end}`,
      why: "a correct node may forget what it had saved",
    });
  if (2 * voters.majority <= nodes && lacking("voters", observed) === undefined)
    notCompared.push({
      what: "majorities of all nodes",
      why: voters.hasChanged
        ? "after a removal, the fewest members count"
        : "some nodes took part in no election",
    });
  const rules = Object.values(RULES).map(({ rule }) => rule);
  const parts = [ALL_RULES, ...rules.filter((rule) => notCompared.every(({ what }) => what !== rule))];
  const common = {
    checker,
    checked,
    parts,
    evidence: ON_WIRE,
    ...(notCompared.length > 0 && { notCompared }),
  };
  return anomaly === undefined
    ? { ...common, validity: "valid", reason: `${checked} messages keep Raft's rules`, anomalies: [] }
    : {
        ...common,
        validity: "invalid",
        reason: anomaly.explanation,
        anomalies: [anomaly],
        evidence: { ...ON_WIRE, time: anomaly.time ?? 0 },
      };
}

/** The remedy of a doubt is the declaration that would settle it. */
function omissionOf(what: string, { why, remedy }: Doubt): Omission {
  return { what, why, ...(remedy !== undefined && { remedy: `Declare ${remedy}.` }) };
}

const ON_WIRE = { isOnWire: true };

/** Whether it comes from the messages. The Raft KV's own observer has the same name. */
export function isOfWire({ checker, evidence }: Verdict): boolean {
  return checker === RAFT_INVARIANTS && Object(evidence).isOnWire === true;
}

/** Whether a verdict on the messages covers the rules of votes or those of logs, and not only those of terms. */
export function coversVotesOrLogs({ notCompared = [] }: Verdict): boolean {
  const rules = [RULES["double vote"], RULES["log mismatch"]];
  return rules.some(({ rule }) => !notCompared.some(({ what }) => what === rule));
}

/** Why the messages have shown no leader. */
function whyUnread({ messages: { fields }, sightings, protocol }: Observed): Omission {
  const { bytes, samples, lacksSchema, hasVotes } = sightings;
  const what = ALL_RULES;
  const sent = [...samples].join(", ");
  if (bytes === 0) return { what, why: "the nodes sent each other nothing over TCP" };
  if (lacksSchema) {
    const why = protocol.proto ? "protocol.proto does not define every call" : "the nodes speak gRPC";
    return { what, why, detail: sent, remedy: 'Declare `protocol: { name: "raft", proto: "PATH.proto" }`.' };
  }
  if (sent === "")
    return hasVotes
      ? { what: `${what} in a run without a leader`, why: "none was elected" }
      : { what, why: "the nodes sent each other neither JSON nor gRPC" };
  const error = fields.error === undefined ? "" : `; a function of protocol threw ${finished(fields.error)}`;
  return {
    what,
    why: `no message matched ${hasVotes ? "AppendEntries" : "Raft's"}`,
    detail: `the nodes sent ${sent}${error}`,
    remedy: `Declare \`protocol.fields\`, as in ${GUIDE}.`,
  };
}

function lacking(
  need: RaftField | Premise,
  { messages, sightings, marks, protocol, beganAlone }: Observed,
): Doubt | undefined {
  switch (need) {
    case "voters":
      if (protocol.membership === "dynamic") return { why: "the membership may change" };
      return beganAlone
        ? { why: "the first leader asked for no votes, so the membership may change" }
        : undefined;
    case "real votes":
      // Requests also differ in the end of their logs, if that has a name which is not known.
      return marks.preVotes && !messages.seen.has("lastLogIndex")
        ? { why: "no message had lastLogIndex", remedy: "protocol.fields.lastLogIndex" }
        : marks.preVotes;
    case "indexes":
      return messages.doubts.indexes;
    case "all messages":
      if (sightings.hasRelays) return { why: "nodes pass on their leader's requests" };
      return sightings.hasGap ? { why: "some of Raft's messages could not be read" } : undefined;
    case "pairs":
      return sightings.hasPairs
        ? undefined
        : { why: "replies do not say which entries they acknowledge", remedy: "protocol.fields.matchIndex" };
    default:
      return messages.seen.has(need)
        ? undefined
        : { why: `no message had ${need}`, remedy: messages.advice.get(need) ?? `protocol.fields.${need}` };
  }
}
