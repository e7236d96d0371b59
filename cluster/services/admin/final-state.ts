/**
 * At the end of a run, nodes that have applied the same entries of the log hold the same state.
 *
 * A difference is a violation only if the nodes are at one position, and the differing part is known to be replicated
 * data. Any other lasting difference makes the run unknown, since a node may only be behind or describe itself.
 */
import type { Verdict } from "../../../core/checker.ts";
import { groupBy } from "../../../core/history/group.ts";
import { isObject } from "../../../core/history/json.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { digestOf } from "../../digest.ts";
import type { AdminOperations } from "../program.ts";
import { type ReadState, stateIn } from "./node-state.ts";
import type { ManagedNodes } from "./nodes.ts";
import { PROBE_PAUSE, type Requests } from "./requests.ts";

const CHECKER = "final-state";
/** A node may be amid an entry, or amid work in the background: only a difference that stays for so many looks counts. */
const STEADY_LOOKS = 5;
const MOST_LOOKS = 20;
/** Without a position, only time can tell that a node was just behind. These looks take 30 s. */
const MOST_DOUBTFUL_LOOKS = 150;
/** A request may fail by chance, as on a busy machine. */
const MOST_FAILURES = 3;
/** Characters of a part that an explanation shows. */
const SHOWN = 120;

type Replica = ReadState & { readonly node: NodeId };

/** Undefined if nodes never stood still, or did not answer: then nothing was compared. */
export async function compareStates(
  nodes: ManagedNodes,
  requests: Requests,
  state: NonNullable<AdminOperations["state"]>,
): Promise<Verdict | undefined> {
  const members = nodes.names.filter((node) => !nodes.get(node).vacant);
  if (members.length < 2) return undefined;
  const read = async (node: NodeId): Promise<Replica> => {
    const found = stateIn(await requests.send(node, state));
    if (found === undefined) throw new Error("it has no state");
    return { ...found, node };
  };
  let last: { seen: string; looks: number; verdict?: Verdict } = { seen: "", looks: 0 };
  let failures = 0;
  const isDoubtful = (): boolean => last.verdict?.validity === "unknown";
  for (let look = 0; look < (isDoubtful() ? MOST_DOUBTFUL_LOOKS : MOST_LOOKS); look++) {
    const replicas = (await Promise.all(members.map((node) => read(node).catch(() => [])))).flat();
    const verdict = replicas.length > 1 ? verdictOn(replicas, nodes.now()) : undefined;
    // Two nodes are enough to show a difference, but only all of them can show that there is none.
    if (verdict === undefined || (replicas.length < members.length && verdict.validity !== "invalid")) {
      if (++failures === MOST_FAILURES) return undefined;
    } else {
      const seen = JSON.stringify(replicas.map(({ position, parts }) => [position, parts]));
      last = { seen, looks: seen === last.seen ? last.looks + 1 : 1, verdict };
      if (verdict.validity === "valid" && verdict.checked > 0) return verdict;
      if (verdict.validity === "invalid" && last.looks === STEADY_LOOKS) return verdict;
    }
    await nodes.sleep(2 * PROBE_PAUSE);
  }
  return isDoubtful() || last.looks >= STEADY_LOOKS ? last.verdict : undefined;
}

function verdictOn(replicas: readonly Replica[], time: Nanos): Verdict {
  const groups = [...groupBy(replicas, ({ position }) => JSON.stringify(position ?? null)).values()];
  const [verdict] = groups.flatMap((group) => differenceIn(group, time) ?? []);
  if (verdict !== undefined) return verdict;
  const valid = { checker: CHECKER, validity: "valid", anomalies: [] } as const;
  if (groups.length > 1) {
    const where = groups.map((group) => `${namesOf(group)} at ${group[0].position ?? "none"}`).join("; ");
    const positions = Object.fromEntries(replicas.map(({ node, position }) => [node, position ?? null]));
    return {
      ...valid,
      reason: `the nodes stayed at different positions: ${where}`,
      checked: 0,
      evidence: { positions },
    };
  }
  const [{ position, parts }] = replicas as [Replica];
  const notCompared = differing(replicas.map(({ others }) => others)).map((name) => ({
    what: `the field ${name} of admin.state`,
    why: "it differs between nodes, but may describe the node rather than its data",
  }));
  const after = position === undefined ? "" : ` after entry ${position}`;
  const reason = `${clipped(Object.keys(parts).join(", ") || "the empty state")} of ${replicas.length} nodes compared${after}`;
  return { ...valid, reason, checked: replicas.length, ...(notCompared.length > 0 && { notCompared }) };
}

/** For nodes at one position. One part stands for all, since a write that only some have applied changes several. */
function differenceIn(replicas: readonly Replica[], time: Nanos): Verdict | undefined {
  const [{ position }] = replicas as [Replica];
  const names = differing(replicas.map(({ parts }) => parts));
  const proven = names.find((name) => isProof(replicas, name));
  const part = proven ?? names[0];
  if (part === undefined) return undefined;
  const { path, values } = narrowed(
    part,
    replicas.map(({ parts }) => parts[part]),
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
    const reason = `the nodes differ in ${path}: ${held.join("; ")}. ${doubt}, so let admin.state return { position, parts: { data } }, and sort any list whose order does not matter`;
    return { ...found, validity: "unknown", reason, anomalies: [] };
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
