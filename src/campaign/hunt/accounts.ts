/**
 * A hunt's accounts: what each strategy has cost and found, and how often each operation and fault was used. They are a
 * sum over runs, so the accounts of scripts, random runs, shards and sittings add up in any order.
 */
import { z } from "zod";
import type { Fault } from "../../../core/fault.ts";
import { byName } from "../../../core/result/schemas.ts";
import { type Checked, mergeScopes, type Scope } from "../../../core/scope.ts";
import { isRequest } from "../../search/dense/requests.ts";
import { REQUESTS } from "../explore/scripts/drawn/reached.ts";
import type { Observation } from "../observation/observation.ts";
import type { HuntResult } from "./trial.ts";

const VERDICTS = ["valid", "invalid", "unknown", "broken"] as const;

const Effort = z.object({
  /** The number of runs with each verdict. */
  runs: byName(VERDICTS, z.number()),
  operations: z.number(),
  /** The duration of the histories, which is virtual time in the simulator. */
  seconds: z.number(),
  /** The CPU time of the runs and their nodes. Missing if that of some run could not be measured. */
  cpuSeconds: z.number().exactOptional(),
});
type Effort = z.infer<typeof Effort>;

const StrategyAccount = z.object({
  strategy: z.string(),
  ...Effort.shape,
  /** The ids of the findings that its runs showed, and of those that no other strategy had shown before. */
  findings: z.array(z.string()).readonly(),
  foundFirst: z.array(z.string()).readonly(),
});
type StrategyAccount = z.infer<typeof StrategyAccount>;

const Use = z.object({
  /** A request is a fault that an operator causes on purpose, such as a snapshot. */
  kind: z.enum(["operation", "fault", "request"]),
  name: z.string(),
  /** Only an operation has a workload. */
  workload: z.string().exactOptional(),
  /** How often it succeeded or took effect, in the runs that reached a verdict. */
  count: z.number(),
});
type Use = z.infer<typeof Use>;

export const Accounts = z
  .object({
    strategies: z.array(StrategyAccount).readonly(),
    uses: z.array(Use).readonly(),
    /**
     * The CPU time of the hunt that belongs to no finished run: starting threads, compiling, collecting garbage, choosing
     * runs and shrinking. Missing in a suite, whose tests share that work.
     */
    otherCpuSeconds: z.number().exactOptional(),
  })
  .readonly();
export type Accounts = z.infer<typeof Accounts>;

/** The strategy of a case that names none, as those of a service do. */
export const EXPLORING = "exploring";
/** The strategy of a run that repeats a real failure. */
export const RERUNS = "reruns";

const NO_EFFORT: Effort = {
  runs: { valid: 0, invalid: 0, unknown: 0, broken: 0 },
  operations: 0,
  seconds: 0,
  cpuSeconds: 0,
};

/** What the accounts need of a run's result. */
interface Counted extends Partial<Pick<Observation, "scope" | "workload" | "cpuSeconds">> {
  readonly validity: HuntResult["validity"];
  readonly counts?: Pick<Observation["counts"], "operations" | "virtualSeconds">;
}

export class Accountant {
  readonly #strategies = new Map<string, StrategyAccount>();
  readonly #uses = new Map<string, Use>();

  get accounts(): Accounts {
    const sorted = <T>(all: ReadonlyMap<string, T>): T[] =>
      [...all].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, each]) => each);
    return { strategies: sorted(this.#strategies), uses: sorted(this.#uses) };
  }

  count(strategy: string, { validity, counts, scope, workload, cpuSeconds }: Counted): void {
    const { operations = 0, virtualSeconds: seconds = 0 } = counts ?? {};
    // A run that has ended its thread could not report its CPU time.
    const cpu = cpuSeconds ?? (validity === "broken" ? 0 : undefined);
    const runs = { ...NO_EFFORT.runs, [validity]: 1 };
    this.#charge(strategy, { runs, operations, seconds, ...(cpu !== undefined && { cpuSeconds: cpu }) });
    if (scope === undefined || workload === undefined) return;
    for (const each of [...scope.checked, ...scope.notCompared, ...scope.notTried]) {
      const { kind, what: name } = each;
      const count = "count" in each && validity !== "unknown" ? each.count : 0;
      if (kind === "operation") this.#use({ kind, name, workload, count });
      else if (kind === "fault" && count > 0) this.#use({ kind, name, count });
    }
  }

  /** Adds the accounts of another part of the hunt, before their findings are credited. */
  add({ strategies, uses }: Accounts): void {
    for (const each of strategies) this.#charge(each.strategy, each);
    for (const each of uses) this.#use(each);
  }

  #charge(strategy: string, effort: Effort): void {
    const sum = totalOf([this.#strategies.get(strategy) ?? NO_EFFORT, effort]);
    this.#strategies.set(strategy, { strategy, ...sum, findings: [], foundFirst: [] });
  }

  #use(use: Use): void {
    const key = JSON.stringify([use.workload, use.name]);
    const known = this.#uses.get(key);
    // A run reports a request like any other fault.
    const kind = known?.kind === "request" ? known.kind : use.kind;
    this.#uses.set(key, { ...use, kind, count: use.count + (known?.count ?? 0) });
  }
}

/** The accounts of a hunt that may draw these faults, before its first run. */
export function unused(faults: readonly Fault[]): Accounts {
  const uses = faults.map(
    (fault): Use => ({ kind: isRequest(fault) ? "request" : "fault", name: fault.name, count: 0 }),
  );
  return { strategies: [], uses };
}

export function totalOf(efforts: readonly Effort[]): Effort {
  const sum = (of: (effort: Effort) => number): number => efforts.reduce((all, each) => all + of(each), 0);
  const runs = { ...NO_EFFORT.runs };
  for (const verdict of VERDICTS) runs[verdict] = sum((each) => each.runs[verdict]);
  // Whole milliseconds add up to the same sum in any order.
  const time = (of: (effort: Effort) => number): number =>
    sum((each) => Math.round(1_000 * of(each))) / 1_000;
  const cpuSeconds = time((each) => each.cpuSeconds ?? Number.NaN);
  return {
    runs,
    operations: sum((each) => each.operations),
    seconds: time((each) => each.seconds),
    ...(!Number.isNaN(cpuSeconds) && { cpuSeconds }),
  };
}

export function runsIn({ runs }: Pick<Effort, "runs">): number {
  return VERDICTS.reduce((sum, verdict) => sum + runs[verdict], 0);
}

/** The accounts of a hunt that has used `cpuSeconds` in all. */
export function withAllCpu(accounts: Accounts, cpuSeconds: number): Accounts {
  const ofRuns = totalOf(accounts.strategies).cpuSeconds;
  if (ofRuns === undefined) return accounts;
  return { ...accounts, otherCpuSeconds: Math.max(0, Math.round(1_000 * (cpuSeconds - ofRuns)) / 1_000) };
}

/** `shown` has the strategy of each failing run and the findings that the run showed, in the order of the runs. */
export function withFindings(
  accounts: Accounts,
  shown: readonly (readonly [strategy: string | undefined, findings: readonly { readonly id: string }[]])[],
): Accounts {
  const all = shown.flatMap(([strategy, findings]) => findings.map(({ id }) => ({ strategy, id })));
  const strategies = accounts.strategies.map((account) => {
    const findings = [
      ...new Set(all.flatMap(({ strategy, id }) => (strategy === account.strategy ? id : []))),
    ];
    const foundFirst = findings.filter(
      (id) => all.find((each) => each.id === id)?.strategy === account.strategy,
    );
    return { ...account, findings, foundFirst };
  });
  return { ...accounts, strategies };
}

/** The scope with the accounts' counts of operations and faults. The sources of cases count these in ways of their own. */
export function withUses(scope: Scope, accounts: Accounts | undefined): Scope {
  if (accounts === undefined) return scope;
  const used = accounts.uses.map(
    ({ kind, name: what, count }): Checked =>
      kind === "operation" ? { kind, what, count } : { kind: "fault", what, count, unit: "injections" },
  );
  const others = scope.checked.filter(({ kind }) => kind !== "operation" && kind !== "fault");
  // A random run may have made a request that no script got to.
  const made: string[] = Object.entries(REQUESTS).flatMap(([fault, words]) =>
    used.some(({ kind, what, count }) => kind === "fault" && what === fault && count > 0) ? words : [],
  );
  const notTried = scope.notTried.filter(({ what }) => !made.includes(what));
  return mergeScopes([{ ...scope, notTried, checked: [...others, ...used] }]);
}
