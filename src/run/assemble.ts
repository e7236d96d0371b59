/** Turns a plan into a test: looks up its names, and puts its system on its backend. */

import { allowingForMissingReads } from "../../checkers/collections/without-final-reads.ts";
import { newReplica, settledKeys } from "../../checkers/end-state/checkers.ts";
import { refusals } from "../../checkers/etcd/false-refusals.ts";
import { availability } from "../../checkers/progress/availability.ts";
import { conditions } from "../../checkers/progress/conditions.ts";
import { errors } from "../../checkers/progress/errors.ts";
import { liveness, livenessWith } from "../../checkers/progress/liveness.ts";
import { minority } from "../../checkers/progress/minority.ts";
import { stats, statsExcusing } from "../../checkers/progress/stats.ts";
import { clientAssertions } from "../../checkers/properties/client-assertions.ts";
import { expectations } from "../../checkers/properties/expectations.ts";
import { allowingForRepeats } from "../../checkers/properties/repeated-writes.ts";
import { untilRollback } from "../../checkers/properties/rollbacks.ts";
import { entryOf, type Service, servicesOf } from "../../cluster/services/services.ts";
import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import type { Checker, Verdict } from "../../core/checker.ts";
import { isPowerLoss } from "../../core/fault.ts";
import type { Allowances } from "../../core/history/formats/origin.ts";
import type { NodeId, Signature } from "../../core/history/op.ts";
import type { Place, Stage } from "../../core/place.ts";
import { isFaultlessRace } from "../../core/plan/case.ts";
import { survivesPowerLoss } from "../../core/plan/hints.ts";
import { lookUp } from "../../core/plan/names.ts";
import { leastRecoveryOf } from "../../core/plan/patience.ts";
import { extraRoundTrip } from "../../core/plan/regions.ts";
import { nodeNames } from "../../core/plan/services.ts";
import { concludes, type Plan } from "../../core/plan.ts";
import { whyOneRound } from "../../core/runner/load.ts";
import type { MoverFactory } from "../../core/runner/mover.ts";
import { unconditionalAmong } from "../../core/runner/probes.ts";
import { USUAL_BOUND } from "../../core/runner/recovery.ts";
import type { Test } from "../../core/runner/run.ts";
import { stagesOf } from "../../core/runner/stage-lists.ts";
import { allowingFollowers } from "../../core/runner/store/readiness.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { altered, type Omission, type Omissions, remarksIn } from "../../core/scope.ts";
import { playOf } from "../../core/script/play.ts";
import { type ClientContext, optionsOf } from "../../core/system.ts";
import { destructiveAmong } from "../../core/timeline/planned.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Workload, WorkloadFactory } from "../../core/workload.ts";
import { withoutPowerLoss } from "../../nemesis/aimed/faults.ts";
import { withinService } from "../../nemesis/dependency/within.ts";
import { withPlannedLimit } from "../../nemesis/limits.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { MovingClients } from "../../systems/etcd/moving.ts";
import { retrying } from "../../systems/etcd/retrying.ts";
import { OWN_CLIENT } from "../../workloads/clients.ts";
import type { ClientObserver } from "../../workloads/connection.ts";
import { dataCheckers, initialRevisions, withData } from "../../workloads/data/index.ts";
import type { KvApi } from "../../workloads/etcd/client/api.ts";
import { OwnWrites } from "../../workloads/etcd/client/outside-writes.ts";
import { nodeNamesOf } from "../project/node-names.ts";
import {
  builtins,
  clientOf,
  connectorOf,
  faultsFor,
  isDeterministic,
  type Registry,
  systemOf,
  workloadOf,
  workloadsFor,
} from "../registry.ts";
import { missingSecret, referringField } from "../store/secrets/references.ts";
import { Declarations } from "./declarations/declarations.ts";
import { withEndState } from "./end-state.ts";
import { requireFaultDurations } from "./fault-schedule.ts";
import { FaultTable } from "./fault-table.ts";
import { requireCalls } from "./guards/call-guards.ts";
import { requireEvents, requireFaults, requireValues, requireVersions } from "./guards.ts";
import { idleStepFields } from "./idle-fields.ts";
import { confirmingProberOf, probeCallsOf, proberOf } from "./prober.ts";
import { alterationsOf, ESTIMATED_CPU, ignoredField, remarksOn, withAlteration } from "./remarks.ts";
import { withSerialRuns } from "./serial-runs.ts";
import { scopeOfStore, storeOf } from "./stores.ts";
import { type Asked, unappliedIn } from "./unapplied.ts";

/** The checkers that every run gets, whatever its workload. */
export const everyRun: readonly Checker[] = [stats, liveness];

const NO_SILENCE: Omission = {
  what: "silence between the operations of the load",
  why: "the probes never pause",
};

const NO_PROPERTY: Omissions = {
  notCompared: [
    {
      what: "results and state",
      why: "the workload has no property to check",
      remedy: "Add a property, or run `npx faultline hunt`.",
    },
  ],
};

/**
 * Looks up the backend, workload, faults and checkers of a plan, and checks them before anything boots. Throws
 * {@link UsageError}.
 *
 * @example
 * const test = assemble(resolvePlan({ workload: "set" }));
 */
export function assemble(plan: Plan): Test<KvApi>;
export function assemble(plan: Plan, registry: Registry): Test<unknown>;
export function assemble(plan: Plan, registry = builtins): Test<unknown> {
  return testOf(resolveNames(plan, registry));
}

/**
 * The test for one run, on new copies of the project's modules, since drivers and workloads keep state in theirs. Rejects
 * with UsageError.
 */
export async function freshTest(resolved: Resolved): Promise<Test<unknown>> {
  const { plan, registry, system, workload, costly } = resolved;
  const field = referringField(plan);
  if (field !== undefined) throw missingSecret("the plan", field);
  const isSimulated = isDeterministic(plan);
  const isOwn = !(builtins.systems.includes(system) && builtins.workloads.includes(workload));
  const isNeeded = isOwn && ((isSimulated && costly) || workload.client === OWN_CLIENT);
  const copy = isNeeded ? await registry.reload?.(isSimulated) : undefined;
  if (typeof copy === "object")
    return testOf({ ...resolveNames(plan, copy), asked: resolved.asked }, registry);
  const test = testOf(resolved);
  return copy === undefined
    ? test
    : withAlteration(test, altered("a fresh state of the clients in each run", copy));
}

/**
 * Each run needs a test of its own, since a workload and its clients have state. The runs that it builds on are those of
 * `project`, of which its registry may be a copy. Throws UsageError.
 */
export function testOf(resolved: Resolved, project = resolved.registry): Test<unknown> {
  const { plan, registry, system, services, workload: factory } = resolved;
  const store = storeOf(system, factory, plan);
  const declarations = new Declarations(resolved);
  const own = mayMeetOutsiders(resolved) ? new OwnWrites() : undefined;
  const place = placeOf({ ...resolved, system: declarations.system }, store, declarations.clients, own);
  // Mistakes in the plan are reported before what the machine lacks.
  const known = faultsFor(system, registry);
  const asked = plan.faults.map((name) => lookUp("fault", name, known));
  requireVersions(plan, system);
  const table = resolved.faultTable();
  const rows = asked.map(({ name }) => lookUp("fault", name, table.rows));
  requireFaults(rows, plan, table);
  const cutsPower = survivesPowerLoss(system) || asked.some(isPowerLoss);
  const faults = rows.map(({ form }) => (cutsPower ? form : withoutPowerLoss(form)));
  requireEvents(plan, system, place);
  requireFaultDurations(plan);
  const ignored = requireValues(plan, faults, services);
  requireBug(plan, system);
  system.check?.(plan, optionsOf(system, plan));
  if (system.services !== undefined)
    for (const { definition, plan: own } of services) definition.check?.(own, optionsOf(definition, own));
  const workload = createWorkload(factory, plan, registry, services);
  const prober =
    proberOf(plan, system, factory, workload) ??
    confirmingProberOf(plan, system, probeCallsOf(workload, factory), {
      faults,
      nodes: entryOf(services).nodes.length,
    });
  const withoutClients = services.filter((each) => each !== entryOf(services)).flatMap(({ nodes }) => nodes);
  ignored.push(
    ...requireCalls(plan, workload, { withoutClients, takesBytes: clientOf(factory) === "etcd" }),
    ...idleStepFields(plan, faults, services),
  );
  const why = (plan.roundsPerBoot ?? 1) > 1 ? whyOneRound(plan, workload) : undefined;
  if (why !== undefined) throw new UsageError(`roundsPerBoot: ${why}; leave it out, and raise --duration`);
  // A case is compared with serial runs instead.
  const isBlind =
    plan.exploredCase === undefined &&
    workload.exploring !== undefined &&
    workload.checkers.length + registry.checkers.length === 0;
  const notTried = [
    ...alterationsOf(system, plan),
    ...unappliedIn(plan, system, registry, resolved.asked),
    ...(isDeterministic(plan) && faults.some(({ needs }) => needs.includes("cpus")) ? [ESTIMATED_CPU] : []),
    ...ignored.map(ignoredField),
    ...(prober && workload.quiet ? [NO_SILENCE] : []),
    ...(scopeOfStore(system, plan).notTried ?? []),
  ];
  const remarks = [...remarksIn({ notTried }), ...remarksOn(system, plan)];
  const checkers = checkersFor(plan, registry, workload);
  const test = {
    plan,
    place,
    workload,
    faults: faults.map((fault) =>
      withinService(declarations.watchedFault(withPlannedLimit(fault, plan)), table.services, plan.target),
    ),
    checkers,
    usersCheckers: [
      ...(builtins.workloads.includes(factory) ? [] : workload.checkers),
      ...checkers.filter(({ name }) => registry.checkers.some((each) => each.name === name)),
    ],
    stages: stagesOf({ plan, store }),
    prober,
    ...(clientsMove(factory, plan) && { mover }),
    nodeNames: nodeNamesOf(system, plan),
    remarks,
    requireGeneratedCalls(): void {
      if (workload.isGenerated) notTried.push(...requireCalls(plan, workload).map(ignoredField));
    },
    ...(own && {
      outsideWrite: ({ cluster, runtime }: Stage<unknown>) =>
        own.outsideWrite(
          cluster.nodes.map((node) => cluster.api(node) as KvApi),
          runtime,
        ),
    }),
    servesByMajority: system.services === undefined && system.quorum === "majority",
    store,
    reportDeclarations: (found: readonly Verdict[]) => declarations.report(found),
    omissions: { ...(isBlind && NO_PROPERTY), notTried },
  };
  const testFor = (other: Plan): Promise<Test<unknown>> => freshTest(resolveNames(other, project));
  const whole = withEndState(withData(test, factory), services, project, testFor);
  return withSerialRuns(whole, project, testFor);
}

/** Whether others can reach the store, while all writes of the run go through the workload's client of etcd's API. */
function mayMeetOutsiders({ plan, system, backend, workload }: Resolved): boolean {
  const isPlain = system.services === undefined && builtins.workloads.includes(workload);
  return isPlain && clientOf(workload) === "etcd" && !backend.deterministic && plan.place !== "attached";
}

/** A plan with what its names stand for. It is made once, after the gate, and passed on. */
export interface Resolved {
  readonly plan: Plan;
  readonly registry: Registry;
  readonly system: SystemDefinition;
  readonly services: readonly Service<SystemDefinition>[];
  readonly workload: WorkloadFactory<unknown>;
  readonly backend: Registry["backends"][number];
  readonly asked?: Asked | undefined;
  /** Programs take a hundred times as long as nodes that are written for the simulator. */
  readonly costly: boolean;
  /**
   * Which faults can run here. It is computed at the first call, since a stored run can be read where its backend is
   * missing. A caller that picks faults asks for a `thorough` one, so that no boot refuses its pick. Throws UsageError.
   */
  faultTable(options?: { readonly thorough: boolean }): FaultTable;
}

/** Throws UsageError. */
export function resolveNames(plan: Plan, registry = builtins): Resolved {
  const backend = lookUp("backend", plan.place, registry.backends);
  const system = systemOf(plan, registry);
  if (!backend.runs(system)) {
    const obstacles = backend.obstacles?.(system);
    if (obstacles !== undefined)
      throw new UsageError(`backend ${backend.name} cannot run ${system.name}:\n${obstacles}`);
    const able = registry.systems.filter((other) => backend.runs(other)).map(({ name }) => name);
    const others = registry.backends.filter((other) => other.runs(system));
    throw new UsageError(
      `backend ${backend.name} cannot run ${system.name}, but only ${able.join(", ")}; add ${others.map(({ name }) => `--place ${name}`).join(" or ")}`,
    );
  }
  const factory = workloadOf(plan, registry);
  const refusal = backend.refuses?.(factory, system);
  if (refusal !== undefined) {
    const others = workloadsFor(system, registry).filter(
      (each) => backend.refuses?.(each, system) === undefined,
    );
    throw new UsageError(
      `backend ${backend.name} refuses workload ${factory.name}: ${refusal}; choose among ${others.map(({ name }) => name).join(", ")}`,
    );
  }
  const services = servicesOf(withEntry(system, factory), plan);
  let table: FaultTable | undefined;
  const resolved: Resolved = {
    plan,
    registry,
    system,
    services,
    workload: factory,
    backend,
    costly: !simulatedBackend.runs(system),
    faultTable(options) {
      if (table !== undefined && !options?.thorough) return table;
      const place = placeOf(resolved);
      if (options?.thorough) place.tryAbilities?.(plan);
      table = new FaultTable(plan, place, faultsFor(system, registry), services, system.durable);
      return table;
    },
  };
  return resolved;
}

/** The system on its backend, with the workload's client, for one run. Throws UsageError. */
export function placeOf(
  { system, backend, workload: factory, plan }: Resolved,
  store = storeOf(system, factory, plan),
  observer?: ClientObserver,
  own?: OwnWrites,
): Place<unknown> {
  const connect = connectorOf(system, factory, observer);
  if (connect === undefined)
    throw new UsageError(
      `client: system ${system.name} has no client ${clientOf(factory)}; add it to its clients`,
    );
  const { probe } = factory;
  let served = withEntry(system, factory);
  // A system without a readiness probe is ready when the workload's client gets a response.
  if (probe && !system.ready) {
    const read = (context: ClientContext): Promise<unknown> => probe(connect(context));
    served = {
      ...served,
      ready: store ? allowingFollowers(read, store.boot, plan) : read,
    };
  }
  return backend.place(served, own ? (context) => own.noting(connect(context) as KvApi) : connect);
}

function withEntry(system: SystemDefinition, { service }: WorkloadFactory<unknown>): SystemDefinition {
  return service === undefined || system.services === undefined ? system : { ...system, entry: service };
}

function requireBug({ bug }: Plan, { name, bugs = [] }: SystemDefinition): void {
  if (bug === "") return;
  if (bugs.length === 0)
    throw new UsageError(
      `bug ${bug}: system ${name} has no planted bugs; remove the setting bug, or the flag --bug`,
    );
  lookUp("bug", bug, bugs);
}

/** The checkers of a stored run: its workload's and the others. Needs neither its backend nor its system's code. Throws UsageError. */
export function checkersOfPlan(
  plan: Plan,
  registry = builtins,
  allowances?: Allowances,
): { readonly workload: readonly Checker[]; readonly others: readonly Checker[] } {
  const workload = createWorkload(workloadOf(plan, registry), plan, registry, undefined, allowances);
  return { workload: workload.checkers, others: checkersFor(plan, registry, workload) };
}

/** The names of a plan's operations; undefined if only a run shows them, as for those of an OpenAPI document. Throws UsageError. */
export function operationsOfPlan(plan: Plan, registry = builtins): readonly string[] | undefined {
  const workload = createWorkload(workloadOf(plan, registry), plan, registry);
  if (workload.isGenerated !== undefined) return undefined;
  return (
    workload.operations?.().map(({ f }) => f) ?? (workload.functions && Object.keys(workload.functions()))
  );
}

/** Whether the clients of a plan only read a mock. Throws UsageError. */
export function onlyObserves(plan: Plan, registry = builtins): boolean {
  return createWorkload(workloadOf(plan, registry), plan, registry).onlyObserves === true;
}

/** Whether the outages of a plan can be measured. Throws UsageError. */
export function declaresProbes(plan: Plan, registry = builtins): boolean {
  const factory = workloadOf(plan, registry);
  return probeCallsOf(createWorkload(factory, plan, registry), factory) !== undefined;
}

/**
 * The checkers beside the workload's. A scripted run gets fewer: it chooses its own operations, and need not heal its
 * faults.
 */
export function checkersFor(
  plan: Plan,
  registry: Registry,
  {
    probes,
    isGenerated,
    checkers,
    functions,
  }: Pick<Workload<Signature, unknown>, "probes" | "isGenerated" | "checkers" | "functions">,
): readonly Checker[] {
  const {
    script,
    failOn = [],
    availability: { outage, recovery },
  } = plan;
  const added = allowingForRestores(allowancesOf(plan, registry), [
    clientAssertions,
    refusals,
    ...dataCheckers(plan),
    ...registry.checkers.filter(({ workloads }) => workloads?.includes(plan.workload) ?? true),
  ]);
  const nanos = (bound: number | undefined) => (bound === undefined ? undefined : Math.round(bound * SECOND));
  const bounded = outage !== undefined || recovery !== undefined;
  const asked = bounded
    ? [availability({ outage: nanos(outage), recovery: nanos(recovery), timeout: plan.timeout * SECOND })]
    : [];
  if (probes !== undefined && (script === undefined || failOn.length > 0)) {
    const reads = probes().flatMap(({ f, isRead }) => (isRead ? [f] : []));
    const isRace = plan.exploredCase !== undefined && isFaultlessRace(plan.exploredCase);
    const isCluster = plan.services === undefined && plan.nodes > 1;
    asked.push(errors({ reads, failOn, timeout: plan.timeout * SECOND, isRace, isCluster }));
  }
  if (plan.services !== undefined || probes !== undefined) asked.push(minority(checkers));
  if ((plan.scriptSteps ?? plan.faultSchedule) !== undefined) asked.push(conditions);
  if (probes !== undefined) asked.push(newReplica, settledKeys);
  const recovers = livenessWith({
    within: () => Math.max(0, ...(probes?.() ?? []).map(({ within = 0 }) => within)),
    unconditional: () => unconditionalAmong(probes?.()),
    // A journal is checked without its cluster, on which any other bound depends.
    ...(plan.place === "simulated" &&
      plan.regions === undefined && { bound: Math.max(USUAL_BOUND, leastRecoveryOf(plan)) }),
    backsOff: plan.services !== undefined,
    destructive: destructiveAmong(registry.faults),
  });
  if (script === undefined)
    return [isGenerated ? statsExcusing(isGenerated) : stats, recovers, ...asked, ...added];
  const expected = expectations(plan, functions?.());
  if (expected !== undefined) asked.push(expected);
  const healed =
    plan.exploredCase !== undefined ||
    concludes(script) ||
    script.some(({ thread, f }) => thread === undefined && f === "heal-all");
  return [...(healed ? [recovers] : []), ...asked, ...added];
}

/** What the checkers of a plan's workload allow for. */
export function allowancesOf(plan: Plan, registry = builtins): Allowances {
  const { script, exploredCase, services, faults } = plan;
  const restores = registry.faults.some(
    ({ name, needs }) => faults.includes(name) && needs.includes("backups"),
  );
  return {
    isShared: plan.place === "attached",
    initialRevisions: initialRevisions(plan),
    roundTrip: extraRoundTrip(plan),
    mayRepeat: script !== undefined,
    lacksFinalReads: script !== undefined && exploredCase === undefined && !concludes(script),
    mayRestore: services !== undefined && restores,
  };
}

function allowingForRestores({ mayRestore }: Allowances, checkers: readonly Checker[]): readonly Checker[] {
  return mayRestore ? checkers.map(untilRollback) : checkers;
}

function allowingForScript(
  { script }: Plan,
  { mayRepeat, lacksFinalReads }: Allowances,
  workload: Workload<Signature, unknown>,
): readonly Checker[] {
  // The functions of a generated workload are known only in a run.
  const hasForms = mayRepeat && (script !== undefined || workload.isGenerated === undefined);
  const functions = (hasForms ? workload.functions?.() : undefined) ?? {};
  const checkers = lacksFinalReads ? workload.checkers.map(allowingForMissingReads) : workload.checkers;
  if (Object.values(functions).every(({ unique }) => unique === undefined)) return checkers;
  return checkers.map((checker) => allowingForRepeats(checker, functions, script !== undefined));
}

/** A script names the node of each call, so its clients never move. */
function clientsMove({ hasSessions }: WorkloadFactory<unknown>, plan: Plan): boolean {
  return hasSessions === true && plan.clientFailover === true && playOf(plan).kind === "load";
}

const mover: MoverFactory<unknown> = (nodes, apiOf, runtime) =>
  new MovingClients(nodes, apiOf as (node: NodeId) => KvApi, runtime);

function createWorkload(
  factory: WorkloadFactory<unknown>,
  plan: Plan,
  registry: Registry,
  services?: Resolved["services"],
  allowances = allowancesOf(plan, registry),
): Workload<Signature, unknown> {
  const timeout = Math.round(plan.timeout * SECOND);
  const isScriptedByRoles = plan.scriptSteps?.every(({ load }) => !load) === true;
  const workload = factory.create({
    nodes: nodeNames(services ? entryOf(services).nodes.length : plan.nodes),
    services,
    concurrency: plan.concurrency,
    timeout,
    roundTrip: allowances.roundTrip ?? 0,
    isShared: allowances.isShared ?? false,
    hasServices: plan.services !== undefined,
    isScripted: isScriptedByRoles || playOf(plan).kind === "calls",
    isScriptedByRoles,
    clientsMove: clientsMove(factory, plan),
    random: seededRandom(plan.bootSeed ?? plan.seed).fork("workload"),
    initialRevisions: allowances.initialRevisions ?? 0,
    options: plan.workloadOptions,
  });
  // In place: a workload may have getters, which a copy would evaluate too early.
  const checkers = allowingForRestores(allowances, allowingForScript(plan, allowances, workload));
  if (checkers !== workload.checkers) Object.assign(workload, { checkers });
  const { after, backoff } = plan.retry;
  if (after === undefined) return workload;
  if (clientOf(factory) !== "etcd")
    throw new UsageError("retry.after: only clients of etcd's API can retry reads; leave it out");
  const retries = { after: Math.round(after * SECOND), backoff, timeout };
  return {
    ...workload,
    open: (api, process, runtime) =>
      workload.open(retrying(api as KvApi, retries, runtime), process, runtime),
  };
}
