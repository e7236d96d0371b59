/** The store in the simulator: its nodes, their observers, and its client. */
import type {
  Simulation,
  SimulationHooks,
  SimulationSettings,
} from "../../../cluster/simulator/definition.ts";
import type { ClusterEvent, DiskFault } from "../../../core/cluster.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import type { ClientContext } from "../../../core/system.ts";
import type { KvApi } from "../../../workloads/etcd/client/api.ts";
import { events, sites } from "../coverage-points.ts";
import { connect } from "../node/client.ts";
import type { ClientMessage } from "../node/protocol.ts";
import { correlateMessage } from "../observers/correlate.ts";
import { SiteWatch } from "../observers/coverage.ts";
import { describeMessage, messageFields } from "../observers/describe.ts";
import { GroundTruth } from "../observers/ground-truth.ts";
import { InvariantWatch } from "../observers/invariants.ts";
import { listKeys } from "../observers/key-events.ts";
import type { Surroundings } from "../observers/log-events.ts";
import { ProgressWatch } from "../observers/progress/watch.ts";
import { RoundTrips } from "../observers/round-trip.ts";
import type { RaftKvOptions } from "../options.ts";
import { gatewayTransport } from "./http.ts";
import { Operator } from "./operator.ts";
import { RecoveryCore } from "./recovery-core.ts";
import { Roster } from "./roster.ts";

/** How long a cluster is given to come up after it has broken a rule: the verdict stands, and waiting can be costly. */
const HOPE: Nanos = 60 * SECOND;
const FREQUENT: readonly string[] = ["commit-advanced", "read-confirmed"];
/** The faults of a disk that destroy durable data in a way that a node cannot detect. */
const DESTRUCTIVE: readonly DiskFault["kind"][] = ["loss", "truncate", "lying-sync"];

/** The observer of each cluster's clients, by the runtime that these have. */
const truths = new WeakMap<Runtime, GroundTruth>();

export const simulation: SimulationSettings<RaftKvOptions> = {
  events: [...sites, ...events].map(({ name, summary }) => ({
    name,
    summary,
    frequent: FREQUENT.includes(name),
  })),
  describe: describeMessage,
  fields: messageFields,
  correlate: correlateMessage,
  isRequest: (message) => ["request", "member"].includes((message as ClientMessage).kind),
  synchronous: true,
  immutableMessages: true,
  attach,
};

function attach(cluster: Simulation<RaftKvOptions>): SimulationHooks {
  const { maxInflightMessages, tickMs, electionTicks } = cluster.options;
  const now = (): Nanos => cluster.runtime.clock.monotonic();
  const note = (event: ClusterEvent): void => cluster.note(event);
  const coverage = new SiteWatch(cluster, maxInflightMessages);
  const truth = new GroundTruth(coverage, now);
  truths.set(cluster.runtime, truth);
  const report: Surroundings["report"] | undefined = cluster.recording
    ? (node, kind, detail) => note({ time: now(), node, kind, detail })
    : undefined;
  if (cluster.recording) truth.onCarriedOut(note);
  // As in a node's own restoration: what a planted bug loses in a snapshot is for the clients' checkers to see.
  const roundTrips = cluster.plan.bug === "" ? new RoundTrips() : undefined;
  const invariants = new InvariantWatch(maxInflightMessages, now, coverage, truth, report, roundTrips);
  const progress = new ProgressWatch(cluster);
  const roster = new Roster(cluster, invariants, progress);
  const operator = new Operator(cluster, roster);
  return {
    ...operator.abilities(),
    node: (runtime) => roster.start(runtime),
    onDiskFault(_node, fault) {
      if (fault && DESTRUCTIVE.includes(fault.kind)) invariants.check.forgets(`disk fault (${fault.kind})`);
    },
    context: (context) => ({
      ...context,
      transport: gatewayTransport(context.network ?? cluster.network, roster),
    }),
    stop: (node) => roster.stop(node),
    isRemoved: (node) => roster.machine(node).vacant,
    listKeys(name) {
      const { node } = roster.machine(name);
      return node?.started ? listKeys(node.store) : undefined;
    },
    ready: (node) => operator.probe(node),
    abandonBoot: () =>
      now() > invariants.check.brokenAt + HOPE
        ? "the cluster had broken a rule of raft, and not all its nodes served"
        : undefined,
    startCore: () => new RecoveryCore(cluster, roster.machines).start(),
    recoveryBound: 30 * tickMs * electionTicks * MILLISECOND + 20 * SECOND,
    verdicts: () =>
      [invariants.verdict(), progress.verdict(invariants.check.brokenAt), truth.verdict()].filter(
        (verdict) => verdict !== undefined,
      ),
  };
}

/** A client of one simulated node; undefined on a real backend. */
export function simulatedClient(context: ClientContext): KvApi | undefined {
  const { network, runtime, node, timeout, plan, process } = context;
  if (network === undefined) return undefined;
  const connected = connect(network, runtime, node, { timeout, bug: plan.bug });
  // Where messages are copied, requests cannot be recognised.
  return plan.network.codec
    ? connected
    : (truths.get(runtime)?.overhear(connected, node, process) ?? connected);
}
