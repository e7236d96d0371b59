/** What a script may give as the value of a built-in fault's start. It is checked before the run. */
import { z } from "zod";
import { type Fields, fields } from "../core/history/fault-spans.ts";
import type { Json, NodeId } from "../core/history/op.ts";
import { CallFault } from "../core/plan/case.ts";
import { CLIENTS } from "../core/plan/regions.ts";
import type { ServiceNodes } from "../core/plan/services.ts";
import { parse } from "../core/plan.ts";
import { UsageError } from "../core/usage-error.ts";
import { ERRORS } from "../protocols/wire/errors/names.ts";
import { skews } from "./clock/skew.ts";
import { LIMITS, type PlannedLimits } from "./limits.ts";
import { parseGrudge } from "./network/partition.ts";
import { requireZone } from "./network/zone.ts";
import { namesZone, partitionShapes, serviceTargets, targets } from "./targets.ts";

/** What a value may name. */
interface Names {
  readonly nodes: readonly NodeId[];
  readonly services: readonly ServiceNodes[];
  readonly regions: readonly string[];
  readonly limits?: PlannedLimits;
}

/** Returns what to give in place of a wrong or missing value, and undefined for a right one. */
type Rule = (value: Json | undefined, names: Names, fault?: string) => string | undefined;

const rule =
  (wanted: string, holds: (value: Json | undefined) => boolean): Rule =>
  (value) =>
    holds(value) ? undefined : wanted;
const oneOf = (choices: readonly string[]): Rule =>
  rule(
    `one of ${choices.join(", ")}`,
    (value) => typeof value !== "object" && choices.includes(String(value)),
  );
const number = (wanted: string, holds: (value: number) => boolean): Rule =>
  rule(wanted, (value) => typeof value === "number" && Number.isFinite(value) && holds(value));
const isCount = (value: unknown): boolean => Number.isInteger(value) && Number(value) > 0;

const count = number("a number from 1", isCount);
const delay = number("a number of milliseconds", (ms) => ms >= 0);
const period = number("a number of milliseconds above 0", (ms) => ms > 0);
const probability = number("a probability from 0 to 1", (chance) => chance >= 0 && chance <= 1);
const flag = rule("true or false", (value) => typeof value === "boolean");
const isText = (value: unknown): boolean => typeof value === "string";
const text = rule("a name", isText);

function targetsOf({ nodes, services, regions }: Names): string[] {
  return [...targets, ...nodes, ...regions, ...services.map(({ name }) => name)];
}

const target: Rule = (value, names) =>
  serviceTargets(names.services).includes(String(value)) ||
  String(value)
    .split(",")
    .every((node) => names.nodes.includes(node))
    ? undefined
    : oneOf(targetsOf(names))(value, names);

const RULES = {
  target,
  peer: target,
  limit(value, { limits }, fault) {
    const { field, quantity } = LIMITS.find((each) => each.fault === fault) as (typeof LIMITS)[number];
    return quantity.amountOf(value === undefined ? limits?.[field] : value) ? undefined : quantity.wanted;
  },
  from: (value, names) => (value === CLIENTS ? undefined : target(value, names)?.concat(`, or ${CLIENTS}`)),
  shape(value, names) {
    if (typeof value === "string" && value.includes("|"))
      return void parseGrudge(value, names.nodes, names.services);
    if (typeof value === "string" && namesZone(value)) return void requireZone(value, names.services);
    const shapes = [...partitionShapes, "leaders"];
    const within = names.services.flatMap(({ name }) => shapes.map((shape) => `${name}:${shape}`));
    return within.includes(String(value)) || target(value, names) === undefined
      ? undefined
      : oneOf(shapes)(value, names)?.concat(", a target, or groups of nodes with | between them");
  },
  nth: rule("a number from 1, or a list of them", (value) => [value].flat().every(isCount)),
  at: oneOf(["request", "reply"]),
  error: oneOf(ERRORS),
  kind: oneOf(skews),
  whom: oneOf(["called", "leader", "all", "successor"]),
  on: (value, names) => oneOf(names.nodes)(value, names),
  change: oneOf(["add", "remove"]),
  file: text,
  event: text,
  f: text,
  call: rule("a call, such as fsync; a stall without a value lists the points", isText),
  in: rule("a function, such as main.save; a stall without a value lists the points", isText),
  action: oneOf(CallFault.shape.action.exclude(["error"]).options),
  afterSystemCall: rule(
    'a name and a target, as in {"name": "send", "target": "db-1"}',
    (value) =>
      typeof fields(value ?? null).name === "string" && typeof fields(value ?? null).target === "string",
  ),
  calls(value, names) {
    for (const [i, call] of parse(z.array(CallFault), value, "calls").entries()) {
      const wanted = call.action === "error" ? oneOf(ERRORS)(call.error, names) : undefined;
      if (wanted !== undefined) throw new UsageError(complaint(`calls.${i}.error`, call.error, wanted));
    }
    return undefined;
  },
  rate: number("a number above 0", (rate) => rate > 0),
  room: number("a number of bytes", (bytes) => bytes >= 0),
  byMs: number("a number of milliseconds", () => true),
  ...each(count, "byte", "bytes", "bits"),
  ...each(
    delay,
    "delayMs",
    "jitterMs",
    "latencyMs",
    "downMs",
    "afterMs",
    "aimMs",
    "holdMs",
    "lagMs",
    "forMs",
    "ageMs",
  ),
  ...each(period, "everyMs", "periodMs", "idleMs"),
  ...each(probability, "loss", "duplicate", "reorder", "corrupt", "probability", "chance"),
  ...each(flag, "oneWay", "clients", "power", "atStartup", "refuse", "whole", "keepOpen"),
  ...each(flag, "learner", "estranged", "paired", "deaf", "cutOff"),
} satisfies { readonly [field: string]: Rule };

function each<Name extends string>(shared: Rule, ...names: readonly Name[]): Record<Name, Rule> {
  return Object.fromEntries(names.map((name) => [name, shared])) as Record<Name, Rule>;
}

type Field = keyof typeof RULES;
/** One with "!" is required. */
type Taken = Field | `${Field}!`;

const ENDS: readonly Taken[] = ["target", "from"];
const ABRUPT: readonly Taken[] = ["target!", "aimMs", "atStartup", "afterSystemCall", "nth"];
const AT_CRASH_POINT: readonly Taken[] = ["target!", "afterSystemCall", "nth", "downMs", "power"];
const AT_STALL_POINT: readonly Taken[] = ["target!", "call!", "in!", "nth"];
const PACKETS: readonly Taken[] = ["target!", "oneWay"];
const AT_EVENTS: readonly Taken[] = ["chance!", "holdMs", "lagMs", "event"];

/** The fields of each fault, given those that the value has. A fault that is not listed has none. */
function takenBy(fault: string, value: Fields): readonly Taken[] {
  const unlessAimed = (field: Field): Taken[] => [value.nth === undefined ? `${field}!` : field, "nth", "at"];
  const table: readonly (readonly [faults: RegExp, fields: readonly Taken[]])[] = [
    [/^partition$/, ["shape!"]],
    [/^one-way$/, ["shape!", "target"]],
    [/^outrun$/, ["target"]],
    [/^flapping$/, ["shape!", "periodMs!"]],
    [/^(kill|power)$/, ABRUPT],
    [/^compact-kill$/, ["target!", "afterMs!"]],
    [/^(stop|pause|disk-full|sync-error|lying-sync|disk-loss)$/, ["target!"]],
    [/^restart$/, value.afterSystemCall ? AT_CRASH_POINT : ["target!", "downMs!", "everyMs!", "power"]],
    [/^stall$/, (value.call ?? value.in ?? value.nth) === undefined ? ["target!", "chance"] : AT_STALL_POINT],
    [/^rolling-restart$/, ["target", "downMs!"]],
    [/^clock$/, ["target!", "kind!", "rate", "byMs", value.kind === "drift" ? "rate!" : "byMs!"]],
    [/^region-/, ["target"]],
    [/^delay$/, [...PACKETS, "delayMs!", "jitterMs"]],
    [/^loss$/, [...PACKETS, ...unlessAimed("loss"), "delayMs"]],
    [/^corrupt$/, [...PACKETS, ...unlessAimed("corrupt")]],
    [/^(duplicate|reorder|rate)$/, [...PACKETS, `${fault as Field}!`]],
    [/^hold$/, PACKETS],
    [/^bandwidth$/, [...PACKETS, "peer", "limit!"]],
    [/^cpu-slow$/, ["target!", "limit!"]],
    [/^reset$/, [...ENDS, "everyMs!", "clients"]],
    [/^lost-/, [...ENDS, "nth"]],
    [/^late-reply$/, [...ENDS, "nth", "delayMs"]],
    [/^slowdown$/, [...ENDS, "delayMs"]],
    [/^(outage|watch-outage|new-address)$/, ENDS],
    [/^error-reply$/, [...ENDS, "nth", "error"]],
    [/^split-reply$/, [...ENDS, "nth", "byte"]],
    [/^cut-reply$/, [...ENDS, "nth", "byte", "whole"]],
    [/^slow-commit$/, [...ENDS, "nth", "chance", "delayMs"]],
    [/^long-pause$/, ["target", "nth", "refuse"]],
    [/^idle-drop$/, [...ENDS, "idleMs"]],
    [/^demote$/, [...ENDS, "keepOpen"]],
    [/^disk-slow$/, ["target!", "latencyMs!", "probability"]],
    [/^disk-error$/, ["target!", "probability!"]],
    [/^bit-flip$/, ["target!", "file", "bits!"]],
    [/^truncate$/, ["target!", "file", "bytes!"]],
    [/^quota$/, ["target!", "room!"]],
    [/^compact$/, [...ENDS, "cutOff"]],
    [/^restore$/, ["target", "ageMs"]],
    [/^(defragment|snapshot)$/, ["target"]],
    [/^transfer$/, ["target", "on"]],
    [/^membership$/, ["target", "on", "change", "learner", "estranged", "paired"]],
    [/^transfer-cut$/, ["target", "whom", "deaf"]],
    [/^depose$/, ["lagMs!"]],
    [/^(ack|call)-hunt$/, ["whom", "holdMs!", "f"]],
    [/^io-hunt$/, ["chance!", "holdMs!"]],
    [/^(compaction|defragment)-hunt$/, AT_EVENTS],
    [/-hunt$|^voter-restart$/, [...AT_EVENTS, "holdMs!"]],
    [/^at-call$/, value.calls === undefined ? ["action!", "forMs"] : ["calls"]],
  ];
  return table.find(([faults]) => faults.test(fault))?.[1] ?? [];
}

function namesOf(taken: readonly Taken[]): Field[] {
  return [...new Set(taken.map((field) => field.replace("!", "") as Field))];
}

/** The fields that the value of a built-in fault may have, for the reference. */
export function fieldsOfFault(fault: string): string[] {
  return namesOf([...takenBy(fault, {}), ...takenBy(fault, { calls: [], afterSystemCall: {}, in: "" })]);
}

function complaint(field: string, value: Json | undefined, wanted: string): string {
  return `${field} is ${value === undefined ? "missing" : JSON.stringify(value)}; give ${wanted}`;
}

/**
 * Throws UsageError unless the built-in fault of this name can start with `given`. Returns a sentence for each field that
 * it ignores: released plans may have such fields, and must still run.
 */
export function requireValue(fault: string, given: Json, names: Names): string[] {
  if (typeof given !== "object" || Array.isArray(given))
    throw new UsageError(`${JSON.stringify(given)} has no fields; write them as in { target: all }`);
  // The recorder adds `compacts`, so a script made from a history has it.
  const { round = 0, after = null, span = 0, compacts: _, ...value } = fields(given);
  for (const [field, number] of Object.entries({ round, span }))
    if (!Number.isInteger(number)) throw new UsageError(complaint(field, number, "a whole number"));
  const { node } = fields(after);
  const otherNode = node === undefined ? undefined : oneOf(names.nodes)(node, names);
  if (otherNode !== undefined) throw new UsageError(complaint("after.node", node, otherNode));
  const taken = takenBy(fault, value);
  const known = namesOf(taken);
  for (const field of known.filter((each) => each in value || taken.includes(`${each}!`))) {
    const wanted = RULES[field](value[field], names, fault);
    if (wanted !== undefined) throw new UsageError(complaint(field, value[field], wanted));
  }
  const ignored = (group: Json | undefined, own: readonly string[], path = ""): string[] =>
    Object.keys(fields(group ?? null))
      .filter((field) => !own.includes(field))
      .map(
        (field) =>
          `Fault ${fault} ignores the field ${JSON.stringify(path + field)}; ${own.length === 0 ? "it has none" : `its fields are ${own.map((each) => path + each).join(", ")}`}.`,
      );
  return [
    ...ignored(value, known),
    ...ignored(after, ["event", "f", "node"], "after."),
    ...ignored(value.afterSystemCall, ["name", "target", "node"], "afterSystemCall."),
  ];
}
