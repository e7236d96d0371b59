/** Which tasks a worker accepts: those whose plans pass its gate, and which its machine can run. */

import { type PlanInput, parse } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { Project } from "../../../project/config.ts";
import { isDeterministic } from "../../../registry.ts";
import { testOf } from "../../../run/assemble.ts";
import type { Allowance } from "../../../run/gate/allowance.ts";
import { Gate } from "../../../run/gate/gate.ts";
import { resolveAll, withDefaults } from "../../../run/resolve.ts";
import type { TrialKind } from "../executor.ts";

export class Admission {
  readonly #project: Project;
  readonly #kinds: readonly TrialKind[];
  readonly #gate: Gate;

  constructor(project: Project, kinds: readonly TrialKind[], allowances: readonly Allowance[]) {
    this.#project = project;
    this.#kinds = kinds;
    this.#gate = new Gate(project, allowances);
  }

  /** Returns the task, parsed by its kind's schema. Throws a UsageError that says why it is refused. */
  admit(name: string, data: unknown): unknown {
    const kind = this.#kinds.find((each) => each.name === name);
    if (kind === undefined) throw new UsageError(`there is no kind of run called ${name}`);
    const plan = this.#gate
      .schema("a run", "start the worker with")
      .superRefine((each) => this.#requireRunnable(each));
    return parse(kind.task(plan), data, `a ${name} run`);
  }

  /** Without this check, a machine that lacks a program or a privilege would fail every trial that it takes. */
  #requireRunnable(plan: PlanInput): void {
    if (!isDeterministic(withDefaults({ ...plan, faults: [] }, this.#project)))
      testOf(resolveAll(plan, this.#project));
  }
}
