/** Builds a workload from a user's definition. */

import { z } from "zod";
import { type FinalProperty, finalStateChecker, looksAt } from "../../checkers/properties/final-state.ts";
import { invariantCheckers } from "../../checkers/properties/invariant.ts";
import { needingResults } from "../../checkers/properties/missing-result.ts";
import { presumptionsOf, violation } from "../../checkers/properties/property.ts";
import { outcomesOf } from "../../checkers/properties/retries.ts";
import { modelChecker } from "../../checkers/properties/sequential-model.ts";
import { FINAL, FINAL_TIMEOUT } from "../../checkers/properties/settling.ts";
import type { Json, Nanos, Signature } from "../../core/history/op.ts";
import { EFFECTS } from "../../core/plan/case.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import type { ClientContext, ServiceContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Probe, Workload, WorkloadFactory, WorkloadOptions } from "../../core/workload.ts";
import { OWN_CLIENT } from "../clients.ts";
import { deferred } from "../deferred.ts";
import { effectsServices } from "../effects/record.ts";
import type { Generated } from "../openapi/operations.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../options.ts";
import { DefinedClient, withLogins } from "./client.ts";
import type { DefinedOperations, WorkloadDefinition } from "./definition.ts";
import { functionsOf } from "./functions.ts";
import { type ContextWithKv, OPEN_KV } from "./kv/connection.ts";
import { requireMakers } from "./links.ts";
import { load, probesOf } from "./load.ts";
import {
  type ParsedOperation,
  type ParsedWorkload,
  parseWorkload,
  Wait,
  Weight,
  WITHIN_MS,
} from "./parse.ts";
import { polling } from "./polling.ts";
import { ModelReads } from "./read-back.ts";
import { comparisonOf } from "./replicas.ts";
import { RunState } from "./run-state.ts";
import { makeState, setUp } from "./setup.ts";

/**
 * Describes a workload by its operations, and any properties. A property is an `invariant` of each response, a check of the
 * `final` state, or a sequential `model`. List the result in the `workloads` of {@link defineSystem} or
 * {@link defineConfig}. Throws UsageError.
 *
 * @example
 * const orders = defineWorkload({
 *   name: "orders",
 *   operations: ({ write }) => ({
 *     order: write({
 *       args: { id: uniqueId, quantity: [1, 2, 3] },
 *       retries: 2,
 *       run: ({ http }, order) => http.post("/orders", order),
 *     }),
 *   }),
 *   final: {
 *     read: ({ http }) => http.get<string[]>("/orders"),
 *     check: {
 *       "no order is lost": (ids, { order }) => order.acknowledged.every(({ args }) => ids.includes(args.id)),
 *       "no order is stored twice": (ids) => new Set(ids).size === ids.length,
 *     },
 *   },
 * });
 */
export function defineWorkload<
  Operations extends DefinedOperations,
  Client = undefined,
  FinalState = unknown,
  ModelState = unknown,
  State = unknown,
  Session = unknown,
>(
  definition: WorkloadDefinition<Client, Operations, FinalState, ModelState, State, Session>,
): WorkloadFactory<unknown> {
  const parsed = parseWorkload(definition);
  const { name, operations, functions, openapi } = parsed;
  const names = [
    ...functions.all,
    ...(openapi ? [`the operations of ${openapi.file ?? openapi.route}`] : []),
  ];
  const weights = operations.map(({ f, weight }) => [f, [weight, weight, 4 * weight]]);
  const factory: WorkloadFactory<ClientContext> = {
    name,
    summary: parsed.summary ?? `runs ${names.join(", ")}`,
    client: OWN_CLIENT,
    service: parsed.service,
    connect: (context, openEtcd): ContextWithKv => ({ ...context, [OPEN_KV]: openEtcd }),
    ...(operations.length > 1 && { swarm: { options: Object.fromEntries(weights) } }),
    simpler({ f, value }) {
      const operation = operations.find((each) => each.f === f);
      // The attempts of one operation must keep equal arguments.
      if (operation === undefined || operation.retries > 0) return [];
      return operation.args.simpler(value).map((simpler) => ({ value: simpler }));
    },
    // Each run parses anew, so that the variables of `operations` start afresh.
    create: (run) => workloadOf(parseWorkload(definition), run),
  };
  return factory;
}

function workloadOf(parsed: ParsedWorkload, run: WorkloadOptions): Workload<Signature, ClientContext> {
  const { name, functions, final, model, openapi, login, connect, setup } = parsed;
  const { operations, within, stable } = optionsOf(parsed, run);
  const fresh = () => new RunState({ ...parsed, operations }, run.concurrency);
  let shared = fresh();
  let generate: ((document: Json | undefined) => Generated) | undefined;
  let generated: Generated | undefined;
  const addGenerated = (document?: Json): void => {
    if (generate === undefined) return;
    generated = generate(document);
    shared.operations = [...operations, ...generated.operations];
    requireMakers(`workload ${name}`, shared.operations, setup !== undefined);
  };
  const resume = async (context: ClientContext, state: unknown): Promise<void> => {
    shared.state = state;
    shared.hasEffects = effectsServices((context as ServiceContext).services ?? {}).length > 0;
    addGenerated(await setUp(shared, context));
  };
  let lastChecked: Parameters<FinalProperty["check"]> | undefined;
  const isInFinal = (f: string): boolean =>
    (final?.properties ?? []).some((property) =>
      lastChecked === undefined ? property.check.length !== 1 : looksAt(property, f, ...lastChecked),
    );
  const holds = (state: Json): boolean => {
    const outcomes = outcomesOf(shared.log.attempts, functions.all, functions.retried);
    lastChecked = [state, outcomes];
    return (final?.properties ?? []).every((property) => violation(property, state, outcomes) === undefined);
  };
  // A final check reads for itself, and must come last.
  const isReadBack =
    model &&
    !final &&
    operations.some(({ f, writes, weight }) => !writes && weight > 0 && Object.hasOwn(model.step, f));
  const reads = isReadBack ? new ModelReads(model, run.nodes.length) : undefined;
  const lag = Math.max(within, Math.round((parsed.intended.staleMs ?? 0) * MILLISECOND));
  const patience = { within: lag, stable, delay: 0, option: "withinMs", stableOption: "stableMs" };
  const comparison = comparisonOf(parsed, run, patience);
  return {
    name,
    ...comparison,
    functions: () => functionsOf(shared),
    generator: deferred(() => load(shared.operations.map((each) => shared.drawing(each)))),
    ...(final !== undefined && { final: polling({ nodes: run.nodes.length, within, stable, holds }) }),
    ...(reads && { readBack: (history, pass) => reads.of(history, pass, shared.listed()) }),
    probes: () => probesIn(shared, within),
    operations: () => shared.listed(),
    ...(openapi !== undefined && { isGenerated: (f: string) => f !== FINAL && !functions.all.includes(f) }),
    isFull: () => shared.results.isFull,
    omissions: () => ({
      notCompared: [
        ...(reads?.unread() ?? []),
        ...unexaminedReads({ ...parsed, operations }, isInFinal),
        ...shared.guesses.values(),
        ...presumptionsOf([
          ...operations.flatMap(({ invariants }) => invariants),
          ...(final?.properties ?? []),
        ]),
      ],
      notTried: generated?.omissions ?? [],
    }),
    exploring: () => ({
      reads: [...(final ? [FINAL] : []), ...(shared.hasEffects ? [EFFECTS] : [])],
      intended: {
        ...(final && final.withinMs > WITHIN_MS && { staleMs: final.withinMs }),
        ...parsed.intended,
      },
    }),
    isResumable: true,
    settlesWithin: (comparison.comparesNodes ? lag : within) + stable,
    comparesEndState: parsed.compareEndState,
    lacksWrites: parsed.needsWrites && openapi === undefined && !operations.some(({ writes }) => writes),
    get timeouts() {
      if ((login ?? connect) === undefined) return { [FINAL]: FINAL_TIMEOUT };
      const limits = shared.operations.map(({ f }) => [f, withLogins(run.timeout)]);
      return { ...Object.fromEntries(limits), [FINAL]: withLogins(Math.max(run.timeout, FINAL_TIMEOUT)) };
    },
    checkers: [
      ...invariantCheckers(operations.flatMap(({ invariants }) => invariants)),
      ...(final?.properties ?? []).map((property) =>
        needingResults(finalStateChecker(property, functions, within), [{ ...property, f: FINAL }]),
      ),
      ...(model === undefined ? [] : [modelChecker(model, functions)]),
      ...comparison.checkers,
    ],
    async prepare() {
      if (openapi === undefined) return;
      generate = (await import("../openapi/operations.ts")).generatorOf(openapi, parsed);
      if (openapi.file !== undefined) addGenerated();
    },
    async setup(context) {
      shared = fresh();
      await resume(context, setup && (await makeState(shared, context)));
    },
    open: (context) => new DefinedClient(shared, context),
  };
}

/** The reads that a model leaves out, and whose results no other property gets. `isInFinal` says which a final check gets. */
function unexaminedReads(
  { model, operations }: ParsedWorkload,
  isInFinal: (f: string) => boolean,
): Omission[] {
  if (model === undefined) return [];
  return operations
    .filter(({ writes, weight, invariants }) => !writes && weight > 0 && invariants.length === 0)
    .filter(({ f }) => !Object.hasOwn(model.step, f) && !isInFinal(f))
    .map(({ f }) => ({
      what: `the results of ${f}`,
      why: "no step of the model and no other property compares them with anything",
      remedy: "Give the read a step in `model`, or an `invariant`.",
    }));
}

/** Makers come first, so that the others find new objects. */
function probesIn(run: RunState, within: Nanos): readonly Probe[] {
  const { made, workload } = run;
  // A generated operation may fail for its arguments alone, or work only once.
  const isReliable = ({ f, links, writes }: ParsedOperation): boolean =>
    workload.functions.all.includes(f) ||
    (links.required.length === 0 && made.successesOf(f) > Number(writes));
  const probed = run.operations
    .filter(isReliable)
    .sort((a, b) => a.links.required.length - b.links.required.length)
    .map((each) => run.drawing(each))
    .filter((each) => each.isReady());
  return probesOf(
    probed.map(({ args, links, ...rest }) => {
      const draw: typeof args.draw = (random, serial) => {
        const drawn = args.draw(random, serial);
        return made.bind(links, run.userOf(drawn), drawn);
      };
      return { ...rest, args: { ...args, draw } };
    }),
    within,
  );
}

/** A plan's `workloadOptions` may replace the weight of each operation, and the bounds of the final check. */
function optionsOf(
  { name, operations, final, openapi }: ParsedWorkload,
  run: WorkloadOptions,
): Pick<ParsedWorkload, "operations"> & { readonly within: Nanos; readonly stable: Nanos } {
  const schema = z.strictObject({
    ...Object.fromEntries(operations.map(({ f, weight }) => [f, Weight.default(weight)])),
    ...(final && { withinMs: Wait.default(final.withinMs), stableMs: Wait.default(final.stableMs) }),
  });
  const {
    withinMs = 0,
    stableMs = 0,
    ...weights
  } = parseOptions(name, schema, run.options) as Record<string, number>;
  if (openapi === undefined && Object.values(weights).every((weight) => weight === 0))
    throw new UsageError(`workload ${name}: every operation has the weight 0; raise one`);
  return {
    operations: operations.map((operation) => ({ ...operation, weight: weights[operation.f] ?? 0 })),
    within: boundOf(run, { withinMs }, "withinMs", FAILOVER_ROUND_TRIPS),
    stable: boundOf(run, { stableMs }, "stableMs", 0),
  };
}
