/** Guests rely on Node's private names, so each major version of Node has to be compared with its guests. */
import type { Omission } from "../../../core/scope.ts";

/** The major version on which the conformance tests run. */
const TESTED_NODE = 26;

/** What the scope of a simulated run says about a version of Node such as "27.1.0". */
export function untestedNode(version: string): Omission[] {
  const major = Number.parseInt(version, 10);
  if (major === TESTED_NODE) return [];
  return [
    {
      what: `the simulator on Node ${major}`,
      why: "an untested version, on which programs may behave differently",
      remedy: `Use Node ${TESTED_NODE}.`,
    },
  ];
}
