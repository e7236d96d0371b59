/** At the end of a run, nodes that have applied the same entries of the log hold the same state. */
import type { Anomaly, Verdict } from "../../../core/checker.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import { digestOf } from "../../digest.ts";
import type { AdminOperations, NodeState } from "../program.ts";
import type { ManagedNodes } from "./nodes.ts";
import { PROBE_PAUSE, type Requests } from "./requests.ts";

const CHECKER = "final-state";
/** A node may be amid an entry, or amid work in the background: only a difference that stays for so many looks counts. */
const STEADY_LOOKS = 5;
const MOST_LOOKS = 20;
/** A request may fail by chance, as on a busy machine. */
const MOST_FAILURES = 3;
/** Characters of a part that an explanation shows. */
const SHOWN = 120;

type States = ReadonlyMap<NodeId, NodeState>;

/** Undefined if nodes never stood still at one position, or did not answer: then nothing was compared. */
export async function compareStates(
  nodes: ManagedNodes,
  requests: Requests,
  state: NonNullable<AdminOperations["state"]>,
): Promise<Verdict | undefined> {
  const members = nodes.names.filter((node) => !nodes.get(node).vacant);
  if (members.length < 2) return undefined;
  let last = { seen: "", looks: 0 };
  let failures = 0;
  for (let look = 0; look < MOST_LOOKS; look++) {
    const asked = members.map(async (node) => [node, await requests.send(node, state)] as const);
    const states: States | undefined = await Promise.all(asked).then(
      (answers) => new Map(answers),
      () => undefined,
    );
    if (states === undefined && ++failures === MOST_FAILURES) return undefined;
    if (states !== undefined && new Set([...states.values()].map(({ position }) => position)).size === 1) {
      const verdict = verdictOn(states);
      const seen = JSON.stringify([...states]);
      last = { seen, looks: seen === last.seen ? last.looks + 1 : 1 };
      if (verdict.validity === "valid" || last.looks === STEADY_LOOKS) return verdict;
    }
    await nodes.sleep(2 * PROBE_PAUSE);
  }
  return undefined;
}

function verdictOn(states: States): Verdict {
  const [{ position, parts }] = [...states.values()] as [NodeState];
  const described = (part: string): string[] =>
    [...states].map(([node, state]) => `${node} has ${shown(state.parts[part] ?? null)}`);
  const differing = Object.keys(parts).filter(
    (part) => new Set([...states.values()].map((state) => JSON.stringify(state.parts[part]))).size > 1,
  );
  // One stands for all: a write that only some have applied changes several parts.
  const anomalies: Anomaly[] = differing.slice(0, 1).map((part) => ({
    name: `replicas differ in ${part}`,
    guarantee: "replicas are equal",
    explanation: `After entry ${position}, the nodes differ in their ${part}: ${described(part).join("; ")}.`,
    witness: [],
    facts: { part, index: position },
  }));
  return {
    checker: CHECKER,
    validity: anomalies.length > 0 ? "invalid" : "valid",
    reason: `${Object.keys(parts).join(", ")} of ${states.size} nodes compared after entry ${position}`,
    checked: states.size,
    anomalies,
  };
}

/** A long part by its beginning and a digest, so that two that differ do not look the same. */
function shown(part: Json): string {
  const text = JSON.stringify(part);
  if (text.length <= SHOWN) return text;
  return `${text.slice(0, SHOWN)}… (SHA-256 ${digestOf(text, 8)})`;
}
