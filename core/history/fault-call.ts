import type { Json } from "./op.ts";

/**
 * A call of the nemesis as fields. Histories and scripts store it as one word, `start-partition` or `heal-partition`,
 * as Jepsen's do; only this file takes that apart.
 */
export interface FaultCall {
  /** "start", "heal", or a verb of the fault's own. */
  readonly verb: string;
  /** The fault's name; of a heal also "core" or "all". Empty if the call names none. */
  readonly fault: string;
}

export function faultCall(f: string): FaultCall {
  const dash = f.indexOf("-");
  return dash < 0 ? { verb: f, fault: "" } : { verb: f.slice(0, dash), fault: f.slice(dash + 1) };
}

/** The `span` in the value of a start or a heal, which tells apart the spans of one fault that overlap. */
export function spanNumberOf(value: Json): number | undefined {
  const { span } = Object(value) as { readonly span?: Json };
  return typeof span === "number" ? span : undefined;
}

/** The key of the span that a start opens. */
export function spanKey(fault: string, value: Json): string {
  return `${fault} ${spanNumberOf(value) ?? 0}`;
}

/** Whether a heal of `fault` with this value ends the span of that key. One that names no span ends all. */
export function endsSpan(fault: string, value: Json, key: string): boolean {
  return spanNumberOf(value) === undefined ? key.startsWith(`${fault} `) : key === spanKey(fault, value);
}
