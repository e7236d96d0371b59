/**
 * At the end of a run, nodes that have applied the same entries of the log hold the same state.
 *
 * A difference is a violation only if the nodes are at one position, and the differing part is known to be replicated
 * data. Any other lasting difference makes the run unknown, since a field may describe the node itself. So does a node that
 * stays behind, since it may only wait for the next write.
 */
import type { Verdict } from "../../../core/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import { isObject } from "../../../core/history/json.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { digestOf } from "../../digest.ts";
import type { AdminOperations } from "../program.ts";
import { Lag } from "./lag.ts";
import { NodeFields } from "./node-fields.ts";
import { type Replica, stateIn } from "./node-state.ts";
import type { ManagedNodes } from "./nodes.ts";
import { PROBE_PAUSE, type Requests } from "./requests.ts";

const CHECKER = "final-state";
/** A node may be amid an entry, or amid work in the background: only a difference that stays for so many looks counts. */
const STEADY_LOOKS = 5;
/** So many looks come in quick succession. They are all that nodes get which keep up with each other and never stand still. */
const QUICK_LOOKS = 20;
/** The wait ends even if a node is still catching up, so that the run as a whole does not count as stuck. */
const LONGEST_WAIT: Nanos = 600 * SECOND;
/** A request may fail by chance, as on a busy machine. */
const MOST_FAILURES = 3;
/** Characters of a part that an explanation shows. */
const SHOWN = 120;

const CUT_SHORT: Verdict = {
  checker: CHECKER,
  validity: "unknown",
  reason: "the run was ended before its replicas agreed",
  checked: 0,
  anomalies: [],
};
const DIFFERENT = "the replicas differ in a way that may or may not be a bug";

/** Undefined if nodes never stood still, or did not answer: then nothing was compared. */
export async function compareStates(
  nodes: ManagedNodes,
  requests: Requests,
  state: NonNullable<AdminOperations["state"]>,
  hurry?: AbortSignal,
): Promise<Verdict | undefined> {
  const members = nodes.names.filter((node) => !nodes.get(node).vacant && !nodes.get(node).leaving);
  if (members.length < 2) return undefined;
  const read = async (node: NodeId): Promise<Replica> => {
    const found = stateIn(await requests.send(node, state));
    if (found === undefined) throw new Error("it has no state");
    return { ...found, node };
  };
  // This is also the time that a store gets for its recovery.
  const patience = 15 * nodes.failover + 30 * SECOND;
  const began = nodes.now();
  const [lag, own] = [new Lag(began), new NodeFields()];
  let steady = { seen: "", looks: 0 };
  let differed: { verdict: Verdict; looks: number } | undefined;
  let laggard: Verdict | undefined;
  let failures = 0;
  for (let look = 1; ; look++) {
    const replicas = (await Promise.all(members.map((node) => read(node).catch(() => [])))).flat();
    const now = nodes.now();
    own.note(replicas);
    // A store that needs all of its nodes may have a log for each.
    const hasKeptUp = lag.note(replicas, now) || nodes.system.quorum === "all";
    const groups = [...groupBy(replicas, ({ position }) => JSON.stringify(position ?? null)).values()];
    const differences = groups.flatMap((group) => differenceIn(group, own, now) ?? []);
    const verdict = differences.find(({ validity }) => validity === "invalid") ?? differences[0];
    const seen = JSON.stringify(replicas.map(({ position, parts }) => [position, parts]));
    steady = { seen, looks: seen === steady.seen ? steady.looks + 1 : 1 };
    if (verdict?.validity === "invalid" && steady.looks >= STEADY_LOOKS) return verdict;
    if (verdict !== undefined) differed = { verdict, looks: (differed?.looks ?? 0) + 1 };
    const isWhole = replicas.length === members.length;
    if (groups.length > 1 || isWhole)
      laggard = hasKeptUp || groups.length === 1 ? undefined : behind(groups, now - began);
    const lasting = differed && differed.looks >= STEADY_LOOKS ? unproven(differed.verdict) : undefined;
    if (verdict === undefined) {
      // Two nodes are enough to show a difference, but only all of them can show that there is none.
      if (groups.length === 1 && isWhole) return agreement(replicas);
      failures = groups.length > 1 ? 0 : failures + 1;
      if ((lasting ?? laggard) === undefined && (failures >= MOST_FAILURES || look >= QUICK_LOOKS))
        return undefined;
    }
    if (now - lag.gainedAt >= patience || now - began >= LONGEST_WAIT) return lasting ?? laggard;
    if (hurry?.aborted && look >= QUICK_LOOKS) return CUT_SHORT;
    await nodes.sleep(look < QUICK_LOOKS ? 2 * PROBE_PAUSE : SECOND);
  }
}

/** Other runs of a campaign may find equal replicas, and must not make up for this run. */
function undecided(why: string, reason: string): Verdict {
  const notCompared = [{ what: "the equality of the replicas", why, detail: reason, isRequired: true }];
  return { checker: CHECKER, validity: "unknown", reason, checked: 0, anomalies: [], notCompared };
}

/** A node that keeps applying entries may have read its position and its data at different moments. */
function unproven(verdict: Verdict): Verdict {
  const [anomaly] = verdict.anomalies;
  if (anomaly === undefined) return verdict;
  return undecided(
    DIFFERENT,
    `${anomaly.explanation} The nodes never stood still; check that admin.state reads the position and the data at the same moment`,
  );
}

function behind(groups: readonly (readonly [Replica, ...Replica[]])[], waited: Nanos): Verdict {
  const where = groups.map((group) => `${namesOf(group)} at ${JSON.stringify(group[0].position) ?? "none"}`);
  const positions = Object.fromEntries(groups.flat().map(({ node, position }) => [node, position ?? null]));
  const reason = `the nodes stayed at different positions for ${Math.round(waited / SECOND)} s (${where.join(", and ")}); if a replica may take longer to catch up, raise the system's failoverMs`;
  return { ...undecided("a replica stayed behind", reason), evidence: { positions } };
}

function agreement(replicas: readonly Replica[]): Verdict {
  const [{ position, parts }] = replicas as [Replica];
  const values = Object.values(parts);
  if (values.length > 0 && values.every((value) => value === null || value === ""))
    return undecided(
      "admin.state returned no data",
      `admin.state returned only ${clipped(JSON.stringify(parts))} on every node; let it return the replicated data, or their digest`,
    );
  const notCompared = differing(replicas.map(({ others }) => others)).map((name) => ({
    what: `the field ${name} of admin.state`,
    why: "it differs between nodes, but may describe the node rather than its data",
  }));
  const after = position === undefined ? "" : ` after entry ${position}`;
  const reason = `${clipped(Object.keys(parts).join(", ") || "the empty state")} of ${replicas.length} nodes compared${after}`;
  const valid = { checker: CHECKER, validity: "valid", anomalies: [] } as const;
  return { ...valid, reason, checked: replicas.length, ...(notCompared.length > 0 && { notCompared }) };
}

/** For nodes at one position. One part stands for all, since a write that only some have applied changes several. */
function differenceIn(replicas: readonly Replica[], own: NodeFields, time: Nanos): Verdict | undefined {
  const [{ position }] = replicas as [Replica];
  const names = differing(replicas.map(({ parts }) => parts));
  const proven = names.find((name) => isProof(replicas, name));
  const part =
    proven ??
    names[0] ??
    differing(replicas.map(({ others }) => others)).find((name) => !own.describesNode(name, replicas));
  if (part === undefined) return undefined;
  const { path, values } = narrowed(
    part,
    replicas.map(({ parts, others }) => ({ ...others, ...parts })[part]),
  );
  const textOf = (replica: Replica): string => JSON.stringify(values[replicas.indexOf(replica)]) ?? "nothing";
  const sides = [...groupBy(replicas, textOf).values()].sort((a, b) => a.length - b.length);
  const held = sides.map(
    (side) => `${namesOf(side)} ${side.length > 1 ? "have" : "has"} ${clipped(textOf(side[0]))}`,
  );
  const found = { checker: CHECKER, checked: replicas.length };
  if (proven === undefined) {
    const doubt =
      position === undefined
        ? "Without a position, a node may only be behind"
        : "That may describe the node, and not its data";
    const reason = `the nodes differ in ${path}: ${held.join("; ")}. ${doubt}; let admin.state return all replicated data, and nothing else, as { position, parts: { data } }, and sort any list whose order does not matter`;
    return { ...undecided(DIFFERENT, reason), ...found };
  }
  // One node is singled out only if all the others agree.
  const [[odd, ...alike] = [], peers = []] = sides;
  const node = sides.length === 2 && alike.length === 0 && peers.length > 1 ? odd?.node : undefined;
  const who = node === undefined ? "the nodes differ" : `${node} differs from the others`;
  const after = position === undefined ? "In the end" : `After entry ${position}`;
  const anomaly = {
    name: `replicas differ in ${part}`,
    guarantee: "replicas are equal",
    explanation: `${after}, ${who} in ${path}: ${held.join("; ")}.`,
    witness: [],
    time,
    facts: {
      part,
      index: position,
      ...(node === undefined
        ? { nodes: replicas.map((each) => each.node) }
        : { node, peers: peers.map((each) => each.node) }),
    },
  };
  const reason = `${part} of ${replicas.length} nodes compared ${after.toLowerCase()}`;
  return { ...found, validity: "invalid", reason, anomalies: [anomaly] };
}

/** A list that a server has made from a map may have any order, so its order counts only in declared parts. */
function isProof(replicas: readonly Replica[], name: string): boolean {
  if (replicas.every(({ certainty }) => certainty === "declared")) return true;
  const unordered = (_: string, value: unknown): unknown =>
    Array.isArray(value) ? value.map((item) => JSON.stringify(item, unordered)).sort() : value;
  return (
    replicas.every(({ certainty, position }) => certainty === "named" && position !== undefined) &&
    new Set(replicas.map(({ parts }) => JSON.stringify(parts[name], unordered))).size > 1
  );
}

/** The names of the fields that are not the same in all objects. */
function differing(objects: readonly { readonly [field: string]: Json }[]): string[] {
  const names = new Set(objects.flatMap((each) => Object.keys(each)));
  return [...names].filter((name) => new Set(objects.map((each) => JSON.stringify(each[name]))).size > 1);
}

/** Follows differing maps down to their first differing key. */
function narrowed(
  path: string,
  values: readonly (Json | undefined)[],
): { readonly path: string; readonly values: readonly (Json | undefined)[] } {
  const maps = values.filter((value) => isObject(value));
  const [key] = maps.length === values.length ? differing(maps) : [];
  if (key === undefined) return { path, values };
  return narrowed(
    `${path}.${key}`,
    maps.map((map) => map[key]),
  );
}

function namesOf(replicas: readonly Replica[]): string {
  return replicas.map(({ node }) => node).join(", ");
}

/** A long text by its beginning and a digest, so that two that differ do not look the same. */
function clipped(text: string): string {
  return text.length <= SHOWN ? text : `${text.slice(0, SHOWN)}… (SHA-256 ${digestOf(text, 8)})`;
}
