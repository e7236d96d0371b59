/** Guests rely on Node's private names, so each major version of Node has to be compared with its guests. */
import type { Omission } from "../../../core/scope.ts";

/** The conformance tests run on these versions, which `.ci/install` lists too. */
export const TESTED_NODES = [20, 22, 24, 26];

/** What the scope of a simulated run says about a version of Node such as "27.1.0". */
export function untestedNode(version: string): Omission[] {
  const major = Number.parseInt(version, 10);
  if (TESTED_NODES.includes(major)) return [];
  return [
    {
      what: `the simulator on Node ${major}`,
      why: "an untested version, on which programs may behave differently",
      remedy: `Use Node ${TESTED_NODES.slice(0, -1).join(", ")} or ${TESTED_NODES.at(-1)}.`,
    },
  ];
}
