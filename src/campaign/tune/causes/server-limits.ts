/** Limits of a server that a configuration has run into. They rule it out, although the server did as it was set to. */
import { z } from "zod";
import type { Run } from "../../../../core/runner/run.ts";
import { lacksSpace, takesSpace } from "../../../../core/timeline/symptoms.ts";

/** `error` is what the server responded. */
export const ServerLimit = z
  .object({ kind: z.enum(["space", "request size"]), error: z.string() })
  .readonly();
export type ServerLimit = z.infer<typeof ServerLimit>;

/** What a configuration has done, after its name. */
export const SERVER_LIMITS: { readonly [kind in ServerLimit["kind"]]: string } = {
  space: "ran out of space",
  "request size": "had too large requests",
};

const TOO_LARGE =
  /\b(?:request|payload|entity|message|value)(?: is)? too (?:large|big)\b|\blarger than max\b/i;

/** The limit that alone has kept the run from being valid. */
export function serverLimitOf({ history, result }: Run): ServerLimit | undefined {
  const { client } = history;
  if (result.validity === "invalid") {
    const broken = result.verdicts.filter(({ validity }) => validity === "invalid");
    const isFull = broken.every(
      ({ anomalies }) =>
        anomalies.length > 0 &&
        anomalies.every(({ guarantee, explanation }) => guarantee === "liveness" && lacksSpace(explanation)),
    );
    if (broken.length === 0 || !isFull || result.faults.some(takesSpace)) return undefined;
    const error = client.find((each) => lacksSpace(each.error ?? ""))?.error;
    return error === undefined ? undefined : { kind: "space", error };
  }
  if (result.validity === "valid") return undefined;
  const served = new Set(client.flatMap(({ type, f }) => (type === "ok" ? f : [])));
  const error = client.find((each) => !served.has(each.f) && TOO_LARGE.test(each.error ?? ""))?.error;
  return error === undefined ? undefined : { kind: "request size", error };
}
