/** Whether a campaign that is resumed still runs the code with which it began. */
import { realpathSync } from "node:fs";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { builtins, type Registry } from "../registry.ts";
import { outsidersOf } from "../run/origins.ts";
import { identityOf } from "../run/outside/identity.ts";
import { otherVariables } from "../run/outside/variables.ts";
import {
  difference,
  type Fingerprint,
  fingerprintOf,
  projectDifference,
  requireThisRelease,
  type VariableDigests,
} from "../store/fingerprint.ts";
import type { Session } from "./session.ts";

/** What a campaign has recorded at its start. */
interface Beginning {
  readonly started: string;
  readonly fingerprint?: Fingerprint | undefined;
  readonly variables?: VariableDigests | undefined;
}

/**
 * A verdict must not mix the trials of two versions of a system. Another build of this release only gets a warning. Throws
 * UsageError.
 */
export function requireSameProject(
  command: string,
  path: string,
  begun: Fingerprint | undefined,
  session: Session,
): void {
  requireThisRelease(path, begun);
  const now = fingerprintOf(session.project);
  const sides = [
    [`the ${command}`, begun],
    ["this command", now],
  ] as const;
  const remedy = `resume it with the code and the --system file that it had, or run ${command} without --resume`;
  const refusal = projectDifference(...sides, remedy);
  if (refusal !== undefined) throw new UsageError(`${path} was started with ${refusal}`);
  const other = difference(...sides);
  if (other !== undefined) session.notify({ kind: "warning", message: `${path} was started with ${other}` });
  // Another build of Faultline changes the lockfile too.
  else if (begun.packages && now.packages && begun.packages !== now.packages)
    throw new UsageError(
      `${path} was started with other packages; restore and install the lockfile that it had, or run ${command} without --resume`,
    );
  if (Object.keys(now.files).length === 0 && hasOwnCode(session.project))
    session.notify({
      kind: "warning",
      message: `${path} is resumed without a check that your code is unchanged, since that code is in no config file. To have it checked, name its file in the option configFile`,
    });
}

/** Completing a plan runs the system's build, which may replace a program from changed sources. Throws UsageError. */
function requireSameAfterBuild(command: string, path: string, begun: Fingerprint, project: Project): void {
  const remedy = `undo the change of its sources and build it again, or run ${command} without --resume`;
  const refusal = projectDifference(
    [`the ${command}`, begun],
    ["the new build", fingerprintOf(project)],
    remedy,
  );
  if (refusal !== undefined) throw new UsageError(`${path} was started with ${refusal}`);
}

/**
 * Call this once the campaign's `plans` are complete. What lies outside the project only gets a warning, since a new
 * machine may have installed the same program again. Rejects with UsageError.
 */
export async function requireSameSetup(
  command: string,
  path: string,
  begun: Beginning,
  plans: readonly PlanInput[],
  session: Session,
): Promise<void> {
  const { project } = session;
  if (begun.fingerprint) requireSameAfterBuild(command, path, begun.fingerprint, project);
  const changes = otherVariables(begun, project).map((name) => `the variable ${name} has another value`);
  for (const outsider of outsidersOf(plans, project, realpathSync("."))) {
    const changed = (await identityOf(outsider))?.changed ?? 0;
    if (changed > Date.parse(begun.started))
      changes.push(`the ${outsider.kind} ${outsider.name} was replaced`);
  }
  if (changes.length > 0)
    session.notify({
      kind: "warning",
      message: `since ${path} was started, ${changes.join(", and ")}. If that changes your system, the verdict mixes two versions: run ${command} without --resume`,
    });
}

function hasOwnCode(project: Registry): boolean {
  const isOwn = (kind: "systems" | "workloads" | "faults"): boolean =>
    project[kind].some(({ name }) => builtins[kind].every((each) => each.name !== name));
  return isOwn("systems") || isOwn("workloads") || isOwn("faults");
}
