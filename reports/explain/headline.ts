/** A violation in one sentence, for somebody who has never heard of any of this. */
import type { Anomaly } from "../../core/checker.ts";
import { fields, strings } from "../../core/history/fault-spans.ts";
import { listed } from "../html/format.ts";
import type { Explainer } from "./explainer.ts";
import { type Entry, meaning } from "./glossary.ts";
import type { Violation } from "./violation.ts";

type Glossary = Explainer["anomalies"];

/** `known` is a better name for the anomaly than the glossary's. */
export function headline(violation: Violation, own: Glossary, known?: string): string {
  const { anomaly } = violation;
  const what = whatBroke(violation, anomaly, own) ?? `${anomaly.guarantee} does not hold`;
  return `A promise was broken: ${what} (${known ?? entryOf(anomaly, own)?.known ?? anomaly.name}).`;
}

/** What an anomaly means, as a clause; undefined if no glossary has it. */
export function whatBroke(
  { run, scene }: Pick<Violation, "run" | "scene">,
  anomaly: Anomaly,
  own: Glossary,
): string | undefined {
  const usual = entryOf(anomaly, own)?.what;
  if (usual === undefined || anomaly.name !== "no recovery") return usual;
  const given = fields(run.history.events[anomaly.witness.at(-1) ?? -1]?.value ?? null);
  const unserving = strings(given.unserving);
  // If the others served again, it names those that did not.
  const isOnlyPart = unserving.length > 0 && unserving.length < scene.nodes.length;
  const what = isOnlyPart ? usual.replace(/^nodes/, listed(unserving)) : usual;
  const whole = `though ${isOnlyPart ? "they were" : "a majority of them was"} up and connected`;
  return given.core === undefined
    ? what
    : what.replace("again after the cluster had been healed", `any more, ${whole}`);
}

function entryOf({ name }: Anomaly, own: Glossary = {}): Entry | undefined {
  return Object.hasOwn(own, name) ? own[name] : meaning(name);
}
