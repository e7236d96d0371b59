/** Histories as Jepsen writes them: one operation map in EDN per line. */

import { type Json, NEMESIS, type Op, type Process } from "../op.ts";
import { hasRevision } from "./fields.ts";
import { ORIGIN_FIELD, type Origin } from "./origin.ts";

/** Words that can be keywords. */
const WORD = /^[A-Za-z*+!_?<>=-][\w.*+!?<>=-]*$/;

/** A value in EDN. Names of fields become keywords, other strings stay strings. */
export function printEdn(value: Json): string {
  if (value === null) return "nil";
  if (typeof value === "string") return JSON.stringify(value);
  if (typeof value !== "object") return String(value);
  if (Array.isArray(value)) return `[${value.map(printEdn).join(" ")}]`;
  const fields = Object.entries(value as { readonly [field: string]: Json });
  return `{${fields.map(([name, inner]) => `${keyword(name)} ${printEdn(inner)}`).join(", ")}}`;
}

/**
 * Prints the events of a history in their order, in the words of Jepsen's tools: a key goes into the value,
 * `[key value]`; what worked repeats what was asked for, unless it answers something; a revision beside an answer is
 * left out; a compare-and-set that did not swap has failed; the nemesis only has events of type info.
 *
 * What that would lose stands in fields under `:faultline/`, which other tools pass over. Without an `origin` they are
 * left out.
 */
export class JepsenPrinter {
  readonly #origin: Origin | undefined;
  readonly #invocations = new Map<Process, Op>();
  /** Whether values have a field `revision` of their own. */
  #ownRevisions = false;

  constructor(origin?: Origin) {
    this.#origin = origin;
  }

  print(event: Op): string {
    const { index, time, process, f, node } = event;
    if (event.type === "invoke") {
      this.#invocations.set(process, event);
      if (f === "write" || f === "cas") this.#ownRevisions ||= [event.value].flat().some(hasRevision);
    }
    const invocation = this.#invocations.get(process) ?? event;
    const { key } = invocation;
    const [type, value] = this.#told(event, invocation.value);
    const fields = [
      `:index ${index}`,
      `:time ${time}`,
      `:type :${process === NEMESIS ? "info" : type}`,
      `:process ${process === NEMESIS ? ":nemesis" : process}`,
      `:f ${keyword(f)}`,
      `:value ${key === undefined ? printValue(f, value) : `[${JSON.stringify(key)} ${printValue(f, value)}]`}`,
    ];
    if (event.type === "fail" || event.type === "info") fields.push(`:error ${JSON.stringify(event.error)}`);
    if (node !== undefined) fields.push(`:node ${JSON.stringify(node)}`);
    if (this.#origin !== undefined) {
      if (key !== undefined) fields.push(`:faultline/key ${JSON.stringify(key)}`);
      if (value !== event.value) fields.push(`:faultline/output ${printEdn(event.value)}`);
      if (index === 0) fields.push(`:${ORIGIN_FIELD} ${printEdn(this.#origin)}`);
    }
    return `{${fields.join(", ")}}\n`;
  }

  #told(event: Op, asked: Json): readonly [Op["type"], Json] {
    if (event.type !== "ok" || event.process === NEMESIS) return [event.type, event.value];
    const answer = event.value;
    if (answer === null) return ["ok", asked];
    if (event.f === "cas" && typeof answer === "boolean") return [answer ? "ok" : "fail", asked];
    if (this.#ownRevisions || !hasRevision(answer)) return ["ok", answer];
    if ("swapped" in answer) return [answer["swapped"] === true ? "ok" : "fail", asked];
    if ("value" in answer) return ["ok", answer["value"] as Json];
    return ["ok", Object.keys(answer).length === 1 ? asked : answer];
  }
}

/** The functions inside a transaction are keywords, as those of operations are. */
function printValue(f: string, value: Json): string {
  if (f !== "txn" || !Array.isArray(value) || !value.every(Array.isArray)) return printEdn(value);
  const steps = (value as readonly (readonly Json[])[]).map(([name, ...rest]) =>
    [typeof name === "string" ? keyword(name) : printEdn(name ?? null), ...rest.map(printEdn)].join(" "),
  );
  return `[${steps.map((step) => `[${step}]`).join(" ")}]`;
}

function keyword(name: string): string {
  return WORD.test(name) ? `:${name}` : JSON.stringify(name);
}
