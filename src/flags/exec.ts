/** When and where `--exec` runs its command, as flags say it. */
import type { Visit } from "../../cluster/simulator/programs/visit/visit.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { hostNames } from "../../core/plan/services.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { type Resolved, resolveNames } from "../run/assemble.ts";
import type { Replayable } from "../run/replay.ts";
import { seconds } from "../settings/numbers.ts";
import { chosenStep, type InspectFlags, stepsIn } from "./inspect.ts";

export interface ExecFlags extends Pick<InspectFlags, "at" | "step" | "on"> {
  readonly exec?: string;
  readonly execTimeout?: string;
}

export const EXEC_TIMEOUT = "30s";

/** `say` gets the step of the finding. Throws UsageError. */
export function visitOf(
  run: Replayable,
  flags: ExecFlags,
  project: Project,
  say: (line: string) => void,
): Omit<Visit, "arrived"> {
  const { exec: command = "", execTimeout = EXEC_TIMEOUT } = flags;
  if (command.trim() === "") throw new UsageError("--exec: the command is empty; write --exec 'ls -l'");
  const timeout = Math.round(seconds("--exec-timeout", execTimeout) * SECOND);
  if (timeout === 0) throw new UsageError(`--exec-timeout: ${execTimeout} is no time; write ${EXEC_TIMEOUT}`);
  const resolved = resolveNames(run.plan, project);
  const node = nodeOf(resolved, flags.on);
  return { command, timeout, node, time: timeOf(run, flags, resolved, say) };
}

/** The name of a service stands for its first node, as it does for programs. */
function nodeOf({ services }: Resolved, name: string | undefined): NodeId {
  const nodes = services.flatMap((service) => service.nodes);
  const found = nodes.find((node) =>
    name === undefined ? nodes.length === 1 : hostNames(node).includes(name),
  );
  if (found !== undefined) return found;
  const why = name === undefined ? "--exec needs a node" : `--on: this run has no node ${name}`;
  throw new UsageError(`${why}; give --on with one of ${nodes.join(", ")}`);
}

function timeOf(run: Replayable, flags: ExecFlags, resolved: Resolved, say: (line: string) => void): Nanos {
  if (flags.at !== undefined) return Math.round(seconds("--at", flags.at) * SECOND);
  if (flags.step === undefined)
    throw new UsageError(
      "--exec needs a moment; give a time with --at, or a step of the finding with --step",
    );
  const step = chosenStep(run, stepsIn(run, resolved), flags.step);
  say(`After step ${flags.step}, at ${step.after / SECOND} s: ${step.text}`);
  return step.after;
}
