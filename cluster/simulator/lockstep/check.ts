/** Whether a server can run in lock-step on this machine. */

import { resolve } from "node:path";
import type { Ability } from "../../../core/cluster.ts";
import type { Plan } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { allows, headOf } from "../../files.ts";
import { installAdvice, onPath } from "../../installation.ts";
import type { LockstepSystem, Server } from "./definition.ts";
import { lacksSandbox } from "./sandbox.ts";

/** The abilities that a node in lock-step lacks, and why. */
export const LOCKSTEP_LACKS: { readonly [ability in Ability]?: string } = {
  power: "a server in lock-step has no simulated disk; add --set linuxPrograms=SERVICE",
  disks: "a server in lock-step has no simulated disk; add --set linuxPrograms=SERVICE",
};

/** An ELF file names its loader within so many bytes. */
const HEAD_BYTES = 4_096;

export interface Installed {
  readonly server: Server;
  /** The server's file. */
  readonly program: string;
}

/** Throws UsageError if it cannot run here. `plan.nodes` counts the nodes of this system alone. */
export function checkLockstep(
  system: LockstepSystem,
  options: unknown,
  plan: Pick<Plan, "nodes">,
): Installed {
  const { name, install, ports = [] } = system;
  const server = system.lockstep?.(options, plan.nodes);
  if (server === undefined || ports.length === 0)
    throw new UsageError(`${name} cannot be simulated: give it lockstep and ports`);
  const lack = lacksSandbox();
  if (lack !== undefined) throw new UsageError(`${name} cannot be simulated: ${lack}`);
  const file = server.program.includes("/") ? resolve(server.program) : onPath(server.program);
  const head = file !== undefined && allows(file, "X_OK") ? headOf(file, HEAD_BYTES) : undefined;
  if (file === undefined || head === undefined)
    throw new UsageError(
      `${name} cannot be simulated: the program ${server.program} is missing; ${install ? installAdvice(install) : "install it"}`,
    );
  if (!head.includes("ld-linux-x86-64"))
    throw new UsageError(
      `${name} cannot be simulated: ${file} is no program that is linked with glibc; name the server itself, not a script`,
    );
  return { server, program: file };
}
