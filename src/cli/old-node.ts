/** npm installs a package on any version of Node, and only warns if the package needs a later one. */
import { writeSync } from "node:fs";
import { isOldNode, LEAST_NODE_RELEASE } from "../../core/version.ts";
import { USAGE } from "./entry.ts";

/** Ends the process on a Node that lacks what Faultline uses, before that could look like a failure of a test. */
export function refuseOldNode(): void {
  const { node } = process.versions;
  if (!isOldNode(node)) return;
  writeSync(
    2,
    `faultline: Node ${LEAST_NODE_RELEASE} or newer is needed, but this is Node ${node}; install a newer Node\n`,
  );
  process.exit(USAGE);
}
