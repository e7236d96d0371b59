/** Validates the calls of a script against the functions that its workload declares, before anything boots. */
import { z } from "zod";
import type { NodeId, Signature } from "../../../core/history/op.ts";
import { suggestion } from "../../../core/plan/names.ts";
import { type Plan, parse } from "../../../core/plan.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { expectedOf, type FunctionForm, formOf, isValueExpected } from "../../../core/script/functions.ts";
import { type StatedCall, statedCalls } from "../../../core/script/play.ts";
import { inline, wordsOf } from "../../../core/script/steps.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { Workload } from "../../../core/workload.ts";

interface Clients {
  /** The nodes to which none connects. */
  readonly withoutClients?: readonly NodeId[];
  /** Whether each character of a text stands for one byte, as in the client of etcd's API. */
  readonly takesBytes?: boolean;
}

/** Throws UsageError with the right form of the first wrong call. Returns remarks on the fields that have no effect. */
export function requireCalls(
  plan: Plan,
  workload: Workload<Signature, unknown>,
  { withoutClients = [], takesBytes }: Clients = {},
): string[] {
  const calls = statedCalls(plan);
  const functions = calls.length > 0 ? workload.functions?.() : undefined;
  if (functions === undefined) return [];
  const isDocumentRead =
    workload.isGenerated && workload.operations?.().some(({ f }) => workload.isGenerated?.(f));
  const remarks = new Set<string>();
  const schemas = new Map<FunctionForm, z.ZodType>();
  for (const call of calls) {
    const { f, value, expect, on = "", thread } = call;
    const path = `script.${call.position}`;
    const apart = wordsOf(on).find((node) => withoutClients.includes(node));
    if (apart !== undefined)
      throw new UsageError(`${path}: on: no client connects to ${apart}; name a node of the entry service`);
    const [wide] = (takesBytes && /[\u{100}-\u{10ffff}]/u.exec(JSON.stringify([call.key, value]))) || [];
    if (wide !== undefined)
      throw new UsageError(`${path}: ${JSON.stringify(wide)} is no byte; write keys and values in Latin-1`);
    const form = formOf(functions, f);
    if (form === undefined && !isDocumentRead && workload.isGenerated?.(f)) continue;
    if (form === undefined) {
      const names = Object.keys(functions);
      const advice = names.length > 0 ? suggestion(f, names) : "choose another workload";
      throw new UsageError(`${path}: workload ${workload.name} has no function ${f}; ${advice}`);
    }
    const key = hasKeys(form) ? (call.key ?? form.key) : undefined;
    if (!schemas.has(form)) schemas.set(form, schemaOf(f, form));
    try {
      if (value === undefined && !form.draw && form.argument?.safeParse(null).success === false)
        throw new UsageError(`${path}: ${f} needs a value`);
      parse(schemas.get(form) as z.ZodType, { key, value, expect }, path);
    } catch (error) {
      throw error instanceof UsageError
        ? new UsageError(`${error.message}. Write it as ${exampleOf(call, form)}`)
        : error;
    }
    if (expect !== undefined && expectedOf({ f, value }, functions) !== undefined)
      throw new UsageError(`${path}: both value and expect say what ${f} returns; keep only expect`);
    if (call.key !== undefined && key === undefined)
      remarks.add(`The key of ${f} has no effect: it takes none.`);
    if (thread === undefined && value === null && expect === undefined && isValueExpected(form))
      remarks.add(`The value null of ${f} is not checked; for that, write expect: null.`);
  }
  return [...remarks];
}

function hasKeys({ key, keys }: FunctionForm): boolean {
  return (key ?? keys) !== undefined;
}

function schemaOf(f: string, { keys = z.string(), argument, result }: FunctionForm): z.ZodType {
  const none = z
    .unknown()
    .refine(
      (value) => ["null", "{}"].includes(JSON.stringify(value)),
      `${f} takes none, and a result goes into expect`,
    );
  return z.object({
    key: keys.optional(),
    value: (argument ?? result?.nullable() ?? none).optional(),
    expect: (result ?? z.unknown()).optional(),
  });
}

function exampleOf({ at, thread, f, key }: StatedCall, form: FunctionForm): string {
  const isKept = key !== undefined && hasKeys(form) && form.keys?.safeParse(key).success !== false;
  const value = form.example ?? form.draw?.(2, seededRandom(0)) ?? undefined;
  const expect = isValueExpected(form)
    ? [1, [1]].find((each) => form.result?.safeParse(each).success)
    : undefined;
  return inline({ at, thread, f, key: isKept ? key : form.key, value, expect });
}
