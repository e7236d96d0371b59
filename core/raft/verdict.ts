/** The verdict on a run's messages. Only at its end is it known which rules they were fit for. */
import type { Verdict } from "../checker.ts";
import { isObject } from "../history/json.ts";
import type { Omission } from "../scope.ts";
import type { Content } from "../wire/parser.ts";
import { finished } from "../wire/text.ts";
import { type Breach, type Breaches, type Premise, RAFT_INVARIANTS, RULES, type Rule } from "./breaches.ts";
import type { RaftField, RaftProtocol } from "./declaration.ts";
import type { Messages, Request } from "./messages.ts";

const GUIDE = "see docs/guides/raft.md";
const MOST_SAMPLES = 4;

/** What the nodes have sent each other, as far as it limits the verdict. */
export class Sightings {
  bytes = 0;
  /** The messages that the rules were applied to. */
  checked = 0;
  hasVotes = false;
  hasPairs = false;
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

  replied(isPaired: boolean, isOver: boolean): void {
    this.hasPairs ||= isPaired;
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
function namesIn(body: object, depth = 0): string {
  const names = Object.entries(body)
    .slice(0, 12)
    .map(([name, value]) => (isObject(value) && depth < 1 ? `${name}: ${namesIn(value, depth + 1)}` : name));
  return `{${names.join(", ")}}`;
}

interface Cluster {
  readonly nodes: number;
  readonly voters: number;
  readonly beganAlone: boolean;
  readonly hasShownLeader: boolean;
}

type Lack = Pick<Omission, "why" | "remedy">;

export function verdictOf(
  breaches: Breaches,
  messages: Messages,
  sightings: Sightings,
  protocol: RaftProtocol,
  cluster: Cluster,
): Verdict {
  const { checked, end } = sightings;
  const checker = RAFT_INVARIANTS;
  const doubt = doubtOf(messages, sightings, protocol, cluster);
  const lackOf = ({ needs }: Rule): Lack | undefined =>
    needs.map((need) => lacking(need, messages, sightings, protocol, cluster)).find(Boolean);
  const [, anomaly] = [...breaches.first].find(([name]) => lackOf(RULES[name]) === undefined) ?? [];
  if (doubt !== undefined && (anomaly === undefined || messages.sortsOfVotes.size > 1))
    return { checker, validity: "unknown", reason: doubt, checked: 0, anomalies: [] };
  const notCompared: Omission[] = (Object.keys(RULES) as Breach[]).flatMap((name) => {
    const lack = lackOf(RULES[name]);
    return lack ? { what: RULES[name].rule, ...lack } : [];
  });
  if (end !== undefined)
    notCompared.push({
      what: `Raft's rules after a ${end}`,
      why: "a correct node may forget what it had saved",
    });
  if (
    cluster.voters < cluster.nodes &&
    lacking("voters", messages, sightings, protocol, cluster) === undefined
  )
    notCompared.push({ what: "majorities of all nodes", why: "some nodes took part in no election" });
  const common = { checker, checked, evidence: ON_WIRE, ...(notCompared.length > 0 && { notCompared }) };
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

const ON_WIRE = { isOnWire: true };

/** Whether it comes from the messages. The Raft KV's own observer has the same name. */
export function isOfWire({ checker, evidence }: Verdict): boolean {
  return checker === RAFT_INVARIANTS && Object(evidence).isOnWire === true;
}

/** Why the messages say nothing of the rules, if that is so. */
function doubtOf(
  { sortsOfVotes, fields }: Messages,
  { bytes, samples, lacksSchema, hasVotes }: Sightings,
  { proto }: RaftProtocol,
  { hasShownLeader }: Cluster,
): string | undefined {
  if (sortsOfVotes.size > 1)
    return `the nodes ask for votes in two ways: ${finished([...sortsOfVotes].join(" and "))}. If one is a pre-vote or of another group, let protocol.ignore return true for it; if not, write ignore: () => false`;
  if (hasShownLeader) return undefined;
  if (bytes === 0) return "the nodes sent each other nothing over TCP";
  const missing = hasVotes ? "no message matched AppendEntries" : "no message matched Raft's";
  const seen = [...samples].join(", ");
  if (lacksSchema && proto === undefined)
    return `${missing}: the nodes speak gRPC (${seen}). Write protocol: { name: "raft", proto: "PATH.proto" }`;
  if (lacksSchema) return `${missing}: protocol.proto does not define all of ${seen}`;
  if (seen === "")
    return hasVotes
      ? "no leader was elected"
      : `${missing}: the nodes sent each other neither JSON nor gRPC; ${GUIDE}`;
  const error = fields.error === undefined ? "" : ` (a function of protocol threw ${finished(fields.error)})`;
  return `${missing}${error}; the nodes sent ${seen}. Map their fields, as in protocol: { name: "raft", fields: { term: "NAME", prevLogIndex: "NAME" } }; ${GUIDE}`;
}

function lacking(
  need: RaftField | Premise,
  { seen }: Messages,
  { hasGap, hasPairs }: Sightings,
  { membership }: RaftProtocol,
  { beganAlone }: Cluster,
): Lack | undefined {
  switch (need) {
    case "voters":
      if (membership === "dynamic") return { why: "the membership may change" };
      return beganAlone
        ? { why: "the first leader asked for no votes, so the membership may change" }
        : undefined;
    case "all messages":
      return hasGap ? { why: "some of Raft's messages could not be read" } : undefined;
    case "pairs":
      return hasPairs ? undefined : { why: "one-way replies do not say which request they answer" };
    default:
      return seen.has(need)
        ? undefined
        : { why: `no message had ${need}`, remedy: `protocol.fields.${need}` };
  }
}
