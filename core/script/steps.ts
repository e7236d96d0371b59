/** A script by roles: steps that follow each other, and name nodes by what they are at that moment. */
import { z } from "zod";
import type { Json } from "../history/op.ts";
import { between, int } from "../plan/bounds.ts";
import { spelled } from "../plan/facts.ts";
import { Target } from "../plan/target.ts";

const seconds = spelled("seconds", between(0, 1_000_000));

export const Step = z
  .strictObject({
    f: z.string().optional().describe("a function of the workload, which a client calls"),
    key: z
      .string()
      .optional()
      .describe("the key of the call; a read without a key reads every key that the script has written"),
    value: (z.json() as z.ZodType<Json>)
      .optional()
      .describe("the call's argument, or the fault's parameters; Faultline picks a value if left out"),
    expect: (z.json() as z.ZodType<Json>).optional().describe("the result that the call must have"),
    on: z
      .string()
      .optional()
      .describe(
        "the nodes that receive the call; by default, any node that serves it. With the fault `membership` or `transfer`, the node that receives the admin request",
      ),
    times: int(1, 10_000).optional().describe("how many times the call is made"),
    fault: z.string().optional().describe("a fault to inject"),
    target: Target.optional().describe("the nodes that the fault hits, or the sides of a partition"),
    duration: seconds
      .optional()
      .describe("seconds until the fault is healed; the next steps run in the meantime"),
    heal: z
      .string()
      .optional()
      .describe("the faults to end: a kind of fault such as `partition`, a name given with `as`, or `all`"),
    until: z.string().optional().describe("waits for a condition, or for an event that the system declares"),
    wait: seconds.optional().describe("how many seconds to wait"),
    load: z.boolean().optional().describe("`true` starts the workload's random load, and `false` stops it"),
    as: z
      .string()
      .regex(/^[a-z][\w-]*$/i, "expected a name, such as old")
      .optional()
      .describe(
        "a name by which later steps can refer to this fault and its nodes, or to the node that met the condition in `until`",
      ),
    optional: z
      .boolean()
      .optional()
      .describe("lets the run pass even if this call, fault, heal, load or condition does not happen"),
    at: seconds
      .optional()
      .describe("the earliest time at which the step may begin, in seconds since the script began"),
  })
  .superRefine((step, context) => {
    const message = mistakeIn(step);
    if (message !== undefined) context.addIssue({ code: "custom", message });
  });
/** One step of a script by roles. It has one of `f`, `fault`, `heal`, `until`, `wait` and `load`. */
export type Step = z.infer<typeof Step>;

/** The field that makes each kind of step, and the others that it may have besides `at`. */
const KINDS: { readonly [kind: string]: readonly string[] } = {
  f: ["key", "value", "expect", "on", "times", "optional"],
  fault: ["target", "on", "value", "duration", "as", "optional"],
  heal: ["optional"],
  until: ["as", "optional"],
  wait: [],
  load: ["optional"],
};

/** The faults that are a request about one node to another. */
const REQUESTS: readonly string[] = ["membership", "transfer"];

/** The value of a step's fault. That of `membership` may be just its `change`. */
export function valueOfFault({ fault, value }: Step): Json | undefined {
  return fault === "membership" && typeof value === "string" ? { change: value } : value;
}

function mistakeIn(step: { readonly fault?: string | undefined }): string | undefined {
  const given = Object.entries(step).flatMap(([field, value]) => (value === undefined ? [] : field));
  const [kind, other] = given.filter((field) => field in KINDS);
  if (kind === undefined) return `a step needs one of ${Object.keys(KINDS).join(", ")}`;
  if (other !== undefined) return `it has both ${kind} and ${other}; write a step for each`;
  if (step.fault !== undefined && given.includes("on") && !REQUESTS.includes(step.fault))
    return `fault ${step.fault} has no on; name its nodes in target`;
  const stray = given.find((field) => ![kind, "at", ...(KINDS[kind] ?? [])].includes(field));
  const advice = IN_PLACE[`${kind} ${stray}`] ?? `it takes only ${[...(KINDS[kind] ?? []), "at"].join(", ")}`;
  return stray && `a step with ${kind} has no ${stray}; ${advice}`;
}

/** What to write for a field that belongs to another kind of step. */
const IN_PLACE: { readonly [kindAndField: string]: string } = {
  "f target": "write on for the nodes that get the call",
  "heal target": "name the fault with as, and heal that name",
  "load duration": "add a step with wait, and one with load: false",
};

/** What is wrong with the way in which an entry of a script by roles or a schedule was written, before its schema sees it. */
export function misspelling(entry: unknown): string | undefined {
  const fields = Object.entries(Object(entry));
  if (Object(entry).thread !== undefined)
    return "only calls at fixed times have a thread, and this script has steps by roles; write on with a role or a node";
  // In YAML's braces, a comma ends the field, and the next word becomes one without a value.
  const isLoose = ([field, value]: [string, unknown]): boolean => value === null && !(field in Step.shape);
  const [field, first] = fields[fields.findIndex(isLoose) - 1] ?? [];
  if (field !== "target" && field !== "on") return undefined;
  const roles = [first, ...fields.filter(isLoose).map(([word]) => word)].join(",");
  return `a comma ends the field ${field}; quote the roles, as in ${field}: ${JSON.stringify(roles)}`;
}

/** The roles that only a script knows. It also takes the targets of faults. */
export const ROLES: readonly string[] = ["leader", "follower", "rest"];
export const CONDITIONS = ["readable", "writable", "leader", "new-leader"] as const;
export type Condition = (typeof CONDITIONS)[number];

export function isCondition(name: string): name is Condition {
  return CONDITIONS.some((condition) => condition === name);
}

/** The roles, names and nodes in a target such as "leader,follower|rest". */
export function wordsOf(target: string): string[] {
  return target.split(/[|,]/).map((word) => word.trim());
}

/** Whether a script as it was written is one by roles: it has a step that is no call at a time. */
export function isByRoles(script: unknown): script is readonly unknown[] {
  const ofCalls = ["at", "thread", "f", "key", "value", "expect", "optional"];
  const isStep = (entry: object): boolean =>
    Object.keys(entry).some((field) => field in Step.shape && !ofCalls.includes(field)) ||
    !("at" in entry || "thread" in entry);
  if (!Array.isArray(script)) return false;
  // Calls of clients without any thread are steps, even if each has a time.
  const isOfClient = ({ f, thread }: { readonly [field: string]: unknown }): boolean =>
    thread === undefined && typeof f === "string" && !/^(start-|heal-|idle$|conclude$)/.test(f);
  if (script.length > 0 && script.every((entry) => isOfClient(Object(entry)))) return true;
  return script.some((entry) => Object(entry) === entry && isStep(entry));
}

/** The comment on the first step of a printed script that its run did not reach. */
export const NOT_REACHED = "# the run ended before this step";

/** A step as a line of a file. */
export function stepLine(step: Step): string {
  return `- ${inline(step)}`;
}

/** A value as one line of YAML. */
export function inline(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(inline).join(", ")}]`;
  if (typeof value === "string" && /^(?!(null|true|false)$)[a-z][\w/-]*$/i.test(value)) return value;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).filter(([, each]) => each !== undefined);
  return `{ ${fields.map(([field, each]) => `${inline(field)}: ${inline(each)}`).join(", ")} }`;
}
