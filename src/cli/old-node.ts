/** npm installs a package on any version of Node, and only warns if the package needs a later one. */
import { writeSync } from "node:fs";
import { LEAST_NODE } from "../../core/version.ts";
import { USAGE } from "./entry.ts";

/** Ends the process on a Node that lacks what Faultline uses, before that could look like a failure of a test. */
export function refuseOldNode(): void {
  const { node } = process.versions;
  if (Number.parseInt(node, 10) >= LEAST_NODE) return;
  writeSync(
    2,
    `faultline: Node ${LEAST_NODE} or newer is needed, but this is Node ${node}; install a newer Node\n`,
  );
  process.exit(USAGE);
}
