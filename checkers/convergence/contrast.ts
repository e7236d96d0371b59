/** Says how the values of one key differ between nodes, in a clause for a headline and in cells for a table. */
import type { Facts } from "../../core/checker.ts";
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json, NodeId, Signature } from "../../core/history/op.ts";
import type { Entries, Ledger } from "../durability/ledger.ts";
import { shown } from "../properties/property.ts";
import type { Sighting } from "./replicas.ts";

/** The value of each node, for the evidence of a verdict. A node that has flipped has both of its values. */
export type Difference = { readonly key: Json; readonly values: { readonly [node: NodeId]: string } };

interface Contrast {
  readonly difference: Difference;
  /** For example "r0 is 2 on n1 and n3, and 1 on n2". */
  readonly clause: string;
  /** The writes whose effects the nodes disagree about. */
  readonly writes: readonly Operation[];
  readonly facts: Facts;
}

/** How many of the elements that a node lacks are named. */
const NAMED = 5;

/** The sightings have at least two states, and those of one node are in the order of time. */
export function contrastOf<S extends Signature>(
  { isSet }: Ledger<S>,
  key: Json,
  sightings: readonly Sighting[],
  { writes }: Entries,
): Contrast {
  const all = isSet ? [...new Set(sightings.flatMap(({ value }) => value as readonly Json[]))] : [];
  const lacking = ({ value }: Sighting): Json[] => {
    const own = new Set(value as readonly Json[]);
    return all.filter((element) => !own.has(element));
  };
  const textOf = (each: Sighting): string => (isSet ? sizeOf(all.length, lacking(each)) : shown(each.value));
  const byNode = groupBy(sightings, nodeOf);
  const values = [...byNode].map(([node, own]) => [node, own.map(textOf).join(", then ")] as const);
  const difference = { key, values: Object.fromEntries(values.sort(([a], [b]) => compareNames(a, b))) };
  const flipped = [...byNode].find(([, own]) => own.length > 1);
  const on = (some: readonly Sighting[]): string => namesOf(some.map(nodeOf));
  const own = writes.filter((write) => write.key === key && write.by.type !== "fail");
  if (isSet) {
    const element = sightings
      .flatMap(lacking)
      .reduce((least, each) => (Number(each) < Number(least) ? each : least));
    const without = sightings.filter((each) => lacking(each).includes(element));
    const within = sightings.filter((each) => !without.includes(each));
    const name = `element ${element}${key === "" ? "" : ` of ${key}`}`;
    return {
      difference,
      clause: flipped
        ? `${name} comes and goes on ${flipped[0]}`
        : `${name} is on ${on(within)}, but not on ${on(without)}`,
      writes: own.flatMap(({ value, by }) => (value === element ? by : [])),
      facts: { element },
    };
  }
  const name = key === "" ? "the value" : typeof key === "string" ? key : `key ${shown(key)}`;
  const groups = [...groupBy(sightings, ({ state }) => state).values()];
  groups.sort((a, b) => compareNames(on(a), on(b)));
  const parts = groups.map((same) => `${textOf(same[0] as Sighting)} on ${on(same)}`);
  const [value, otherValue] = groups.map(([first]) => first?.value ?? null);
  const sources = groups.flatMap(([first]) => own.findLast((write) => write.value === first?.value) ?? []);
  return {
    difference,
    clause: flipped
      ? `${name} flips between ${flipped[1].map(textOf).join(" and ")} on ${flipped[0]}`
      : `${name} is ${parts.slice(0, -1).join(", ")}, but ${parts.at(-1)}`,
    writes: sources.map(({ by }) => by),
    facts: { value, otherValue },
  };
}

/** For example "n1, n2 and n3". */
export function namesOf(nodes: readonly NodeId[]): string {
  const sorted = nodes.toSorted(compareNames);
  return sorted.length > 1 ? `${sorted.slice(0, -1).join(", ")} and ${sorted.at(-1)}` : sorted.join("");
}

function nodeOf({ by }: Sighting): NodeId {
  return by.node ?? "the store";
}

/** Puts n2 before n10. */
function compareNames(a: string, b: string): number {
  const padded = (name: string): string => name.replace(/\d+/g, (digits) => digits.padStart(9, "0"));
  return Number(padded(a) > padded(b)) - Number(padded(a) < padded(b));
}

/** For example "7 elements, without 2, 5". */
function sizeOf(all: number, lacked: readonly Json[]): string {
  const size = all - lacked.length;
  const more = lacked.length > NAMED ? ` and ${lacked.length - NAMED} more` : "";
  const without = lacked.length > 0 ? `, without ${lacked.slice(0, NAMED).join(", ")}${more}` : "";
  return `${size} ${size === 1 ? "element" : "elements"}${without}`;
}
