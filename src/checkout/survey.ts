/**
 * A program that runs in a checkout, since only that checkout's config knows what its nodes run. The program replaces
 * the `Survey` in the file that its argument names with the outsiders of the plans. That also runs a system's `build`.
 */
import { readFileSync, writeFileSync } from "node:fs";
import type { PlanInput } from "../../core/plan.ts";
import { findConfig, loadProject } from "../project/load.ts";
import { outsidersOf } from "../run/origins.ts";

export interface Survey {
  /** The top of the checkout. */
  readonly top: string;
  readonly plans: readonly PlanInput[];
  /** The flags that Faultline's commands get in the checkout. */
  readonly flags: readonly string[];
}

const file = process.argv[2] as string;
const { top, plans, flags }: Survey = JSON.parse(readFileSync(file, "utf8"));
const [config, systemFile] = ["--config=", "--system="].map((start) =>
  flags.find((flag) => flag.startsWith(start))?.slice(start.length),
);
const project = await loadProject({ configFile: config ?? findConfig("."), systemFile });
writeFileSync(file, JSON.stringify(outsidersOf(plans, project, top)));
// A config may have left a timer or a connection open.
process.exit(0);
