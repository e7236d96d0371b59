/** The process backend for systems of the older type `System`. */
import type { Place } from "../../core/place.ts";
import { connectOf, definitionOf, placeOfSystems } from "../real/legacy.ts";
import type { System } from "../real/system.ts";
import { lacks, processBackend } from "./backend.ts";

/**
 * Makes a backend whose nodes are processes of this machine. It needs Linux.
 *
 * @example
 * declare const store: System<KvApi>;
 * const place = processPlace([store]);
 */
export function processPlace<Api>(systems: readonly System<Api>[]): Place<Api> {
  const { name, summary } = processBackend;
  return placeOfSystems({ name, summary, lacks }, systems, (system) =>
    processBackend.place(definitionOf(system), connectOf(system)),
  );
}
