/** Which options a workload inherits from layers that were written for another workload. */
import { z } from "zod";
import { isObject } from "../../core/history/json.ts";
import type { Settings } from "../../core/plan/layers.ts";
import { nodeNames } from "../../core/plan/services.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { schemasParsedBy } from "../../workloads/options.ts";
import { builtins } from "../registry.ts";

/**
 * If the upper layers choose another built-in workload and give options for it, the lower layers lose the options that
 * only their own workload has. The new workload would refuse those options, and no layer can remove a setting.
 */
export function withoutForeignOptions(layers: readonly Settings[]): readonly Settings[] {
  const last = layers.findLastIndex(({ workload }) => workload !== undefined);
  const [lower, upper] = [layers.slice(0, Math.max(0, last)), layers.slice(last)];
  if (![lower, upper].every((part) => part.some(({ workloadOptions }) => workloadOptions))) return layers;
  const before = optionNamesOf(lower.findLast(({ workload }) => workload)?.workload ?? "register");
  const after = optionNamesOf(upper[0]?.workload);
  // A misspelt option stays, so that it is refused.
  const isKept = ([name]: [string, unknown]): boolean =>
    after?.includes(name) !== false || before?.includes(name) === false;
  const inherited = lower.map((layer) =>
    isObject(layer.workloadOptions)
      ? {
          ...layer,
          workloadOptions: Object.fromEntries(Object.entries(layer.workloadOptions).filter(isKept)),
        }
      : layer,
  );
  return [...inherited, ...upper];
}

/** The options of all variants of a built-in workload; undefined for any other workload. */
function optionNamesOf(workload: unknown): readonly string[] | undefined {
  const run = { nodes: nodeNames(3), concurrency: 10, timeout: SECOND, random: seededRandom(0), options: {} };
  const schemas = builtins.workloads
    .filter(({ name }) => name === workload)
    .flatMap((factory) => schemasParsedBy(() => factory.create(run)));
  return schemas.length > 0 && schemas.every((schema) => schema instanceof z.ZodObject)
    ? schemas.flatMap(({ shape }) => Object.keys(shape))
    : undefined;
}
