/**
 * What a run reached, as a set of hashes. It needs nothing from the system: every run has a history, and events,
 * coverage points, code and logs refine the picture where there are any.
 */
import { basename } from "node:path";
import { lowerBound } from "../../../checkers/bisect.ts";
import type { Coverage } from "../../../core/cluster/coverage.ts";
import { template } from "../../../core/cluster/template.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos } from "../../../core/history/op.ts";
import type { Run } from "../../../core/runner/run.ts";
import { hashLabel } from "../../../core/runtime/random.ts";

/** How many operations of a run have their values examined, and how deep. */
const SAMPLED = 200;
const DEPTH = 4;
/**
 * The limits on log lines that are read in a run, and on distinct texts that count, since a system may print unique
 * words forever.
 */
const MOST_LINES = 50_000;
const MOST_TEMPLATES = 300;

type Add = (feature: number) => void;

export function featuresOf(
  workload: string,
  run: Pick<Run, "history" | "trace" | "result" | "coverage" | "firstReached">,
  log: Iterable<string> = [],
): readonly number[] {
  const { history, trace, result, coverage = [], firstReached } = run;
  const features = new Set<number>();
  const add: Add = (feature) => features.add(feature);
  const faults = new FaultsInForce(trace);
  const { load = 0 } = result.phases;
  // The cluster's clock may have begun before the history's.
  const lead = (trace.find(({ kind }) => kind === "phase-load")?.time ?? 0) - load;
  addOperations(add, hashLabel(0, workload), history.client, faults, lead);
  addEvents(add, trace, faults);
  for (const [point, count] of Object.entries(result.reached))
    add(hashLabel(hashLabel(1, point), magnitude(count)));
  addBlocks(add, coverage);
  addLog(add, log);
  for (const name of firstReached?.keys() ?? []) add(hashLabel(6, name));
  return [...features];
}

/** Puts counts into buckets that differ by a factor of about four. */
function magnitude(count: number): number {
  return (33 - Math.clz32(count)) >> 1;
}

class FaultsInForce {
  readonly #changes: { readonly time: number; readonly faults: readonly number[] }[] = [];

  constructor(trace: readonly ClusterEvent[]) {
    const active = new Set<number>();
    for (const { kind, detail, time } of trace) {
      if (kind === "fault-start") active.add(hashLabel(2, String(detail.fault)));
      else if (kind === "fault-heal") active.delete(hashLabel(2, String(detail.fault)));
      else continue;
      this.#changes.push({ time, faults: [...active] });
    }
  }

  at(time: number): readonly number[] {
    return this.#changes[lowerBound(this.#changes, (change) => change.time <= time) - 1]?.faults ?? [];
  }
}

/** Function × outcome × error × fault, and the shapes of requests and responses. */
function addOperations(
  add: Add,
  workload: number,
  operations: readonly Operation[],
  faults: FaultsInForce,
  lead: Nanos,
): void {
  const errors = new Map<string, string>();
  const stride = Math.ceil(operations.length / SAMPLED);
  operations.forEach(({ f, type, error = "", invokeTime, input, output = null }, i) => {
    if (!errors.has(error)) errors.set(error, template(error));
    const call = hashLabel(workload, f);
    const outcome = hashLabel(hashLabel(call, type), errors.get(error) as string);
    add(outcome);
    for (const fault of faults.at(lead + invokeTime)) add(hashLabel(outcome, fault));
    if (i % stride !== 0) return;
    const request = shapeOf(add, call, input, DEPTH);
    add(hashLabel(request, shapeOf(add, outcome, output, DEPTH)));
  });
}

/** Adds the kind of every part of a value, and returns a hash of the kinds of its outermost parts. */
function shapeOf(add: Add, path: number, value: Json, depth: number): number {
  let shape = hashLabel(path, kindOf(value));
  add(shape);
  if (typeof value !== "object" || value === null || depth === 0) return shape;
  if (Array.isArray(value)) {
    for (const item of value.slice(0, 3)) shapeOf(add, hashLabel(path, "[]"), item, depth - 1);
    return shape;
  }
  for (const [name, inner] of Object.entries(value).slice(0, 20)) {
    // Names with digits are data: keys, ids.
    if (/\d/.test(name) || inner === undefined) continue;
    shapeOf(add, hashLabel(path, name), inner, depth - 1);
    shape = (shape ^ hashLabel(hashLabel(path, name), kindOf(inner))) >>> 0;
  }
  return shape;
}

function kindOf(value: Json): string {
  if (Array.isArray(value)) return value.length > 1 ? "many" : value.length === 1 ? "one" : "none";
  if (typeof value === "number") return value > 0 ? "positive" : value < 0 ? "negative" : "zero";
  if (typeof value === "string") return value === "" ? "empty" : "string";
  return typeof value === "object" && value !== null ? "object" : String(value);
}

/** Each event with the one before it on its node, and with each fault in force. */
function addEvents(add: Add, trace: readonly ClusterEvent[], faults: FaultsInForce): void {
  const last = new Map<string, number>();
  for (const { node, kind, time, detail } of trace) {
    const event = hashLabel(3, kind === "fault-start" ? String(detail.fault) : kind);
    add(hashLabel(event, last.get(node) ?? 0));
    last.set(node, event);
    for (const fault of faults.at(time)) add(hashLabel(event, fault));
  }
}

/** Each block of a guest's own code that ran, with the order of magnitude of its count. */
function addBlocks(add: Add, coverage: Coverage): void {
  for (const { blocks, counts } of coverage) {
    // The directory differs between the machines of one hunt.
    const file = hashLabel(5, basename(blocks[0]?.file ?? ""));
    counts.forEach((count, block) => {
      if (count > 0) add(hashLabel(hashLabel(file, block), magnitude(count)));
    });
  }
}

function addLog(add: Add, log: Iterable<string>): void {
  const counts = new Map<string, number>();
  let lines = 0;
  for (const line of log) {
    if (lines++ === MOST_LINES) break;
    const text = template(line);
    if (counts.has(text) || counts.size < MOST_TEMPLATES) counts.set(text, (counts.get(text) ?? 0) + 1);
  }
  for (const [text, count] of counts) add(hashLabel(hashLabel(4, text), magnitude(count)));
}
