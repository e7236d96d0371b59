/** A run on an attached cluster, from its first connection to the removal of its namespace. */
import { randomBytes } from "node:crypto";
import { unlessThrown } from "../../core/attempt.ts";
import type { Endpoint } from "../../core/cluster/endpoint.ts";
import type { Abilities, Ability } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Stage } from "../../core/place.ts";
import { patienceOf } from "../../core/plan/patience.ts";
import type { Plan } from "../../core/plan.ts";
import { SetupAssertion, usersAssertion } from "../../core/result/assertions/stray.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { RealRuntime } from "../real/runtime.ts";
import { Setups } from "../services/boot.ts";
import { match } from "../services/log-patterns.ts";
import type { LogPatterns } from "../services/program.ts";
import { type Service, serviceAt } from "../services/services.ts";
import { declaredTls } from "../services/tls/declaration.ts";
import type { Attached } from "./attachment.ts";
import { AttachedCluster, retried } from "./cluster.ts";
import { CLEANUP } from "./commands.ts";
import type { AttachedSystem } from "./definition.ts";
import { CommandFaults } from "./faults.ts";
import { KubernetesSession } from "./kubernetes/session.ts";
import { describeSet } from "./kubernetes/stateful-set.ts";
import { type Layout, layoutOf } from "./layout.ts";
import { adminOf, Operator } from "./operator.ts";
import { openProxies, type Proxies } from "./proxies.ts";
import { Reachability } from "./reachability.ts";
import { ReaperHandle } from "./reaper-handle.ts";
import { Redactor } from "./secrets.ts";
import { reasonOf, startSteps } from "./start.ts";
import { type Address, endpointOf, shown, type Target } from "./targets.ts";

/** A run ends by its own limits; this one only guards against a client that never returns. */
const PATIENCES = 10;

export interface StageOptions<Api> {
  readonly plan: Plan;
  readonly system: AttachedSystem;
  /** The cluster, with only the commands that the plan's faults may run. */
  readonly attached: Attached;
  readonly isProxied: boolean;
  /** What the plan's faults need. */
  readonly needs: ReadonlySet<Ability>;
  /** The directory for the nodes' logs, if the run keeps any. */
  readonly remains: string | undefined;
  connect(context: ClientContext): Api;
}

/** Throws UsageError unless every endpoint serves. */
export async function attachStage<Api>(options: StageOptions<Api>): Promise<Stage<Api>> {
  const { plan, system, attached, needs, remains, connect } = options;
  const layout = layoutOf(plan, system, attached);
  const mark = randomBytes(6).toString("hex");
  const namespace = attached.prefix + mark;
  const redactor = new Redactor(attached.secrets);
  const runtime = new RealRuntime(plan.seed);
  const reaper = new ReaperHandle(mark);
  const nodes = [...layout.targets.keys()];
  const ready = (node: NodeId): Promise<void> => cluster.ready([node]);
  const definitionOf = (node: NodeId): Service["definition"] & { readonly logs?: LogPatterns } =>
    serviceAt(layout.services, node).definition;
  const kubernetes =
    attached.kubernetes &&
    new KubernetesSession({
      ...{
        set: attached.kubernetes,
        patienceMs: attached.patienceMs,
        nodes,
        mark,
        runtime,
        needs,
        remains,
        ready,
      },
      redact: (text) => redactor.text(text),
      announcesExit: (node, line) => match(definitionOf(node).logs?.expectedExit, line) !== undefined,
      mayExit: (node) => definitionOf(node).restart === true || operator.absent.has(node),
    });
  const operator: Operator = new Operator(adminOf(system) ?? {}, {
    running: () => cluster.nodes.filter((node) => can.processes?.state(node) === "running"),
    leaders: () => cluster.leaders(),
    endpoint: (node) => direct.get(node) as Endpoint,
    send: (node, request, timeout) => cluster.send(node, request, timeout && patienceOf(plan, timeout)),
    accepts: (node) => cluster.accepts(node),
    noteAbsent: (nodes) => reaper.send({ kind: "absent", nodes }),
    insist: (attempt) =>
      retried(runtime, () => commands.healAll().then(attempt, attempt), attached.patienceMs * MILLISECOND),
  });
  const requests = operator.abilities(needs);
  const { tenancy } = system;
  const isExclusive =
    Object.keys({ ...attached.commands, ...requests }).some((name) => name !== CLEANUP) ||
    (kubernetes !== undefined && (attached.kubernetes?.agent !== undefined || needs.has("processes")));
  const leave = async (): Promise<readonly string[]> => [
    ...((await kubernetes?.close()) ?? []),
    ...(await reaper.end()),
  ];
  const approach = async (): Promise<readonly [ReadonlyMap<NodeId, Address>, Proxies | undefined]> => {
    const charge = { attached, tenancy: tenancy?.name, mark, isExclusive };
    const [failure] = await reaper.send({ kind: "begin", charge });
    if (failure !== undefined) throw new Error(failure);
    await kubernetes?.open();
    const own = new Map(
      [...layout.targets].map(([node, target], i) => [node, kubernetes?.fronts.addresses[i] ?? target]),
    );
    return [own, options.isProxied ? await openProxies(own) : undefined];
  };
  const [addresses, proxies] = await approach().catch(async (error: unknown) => {
    await leave();
    throw error;
  });
  const commands: CommandFaults = new CommandFaults(attached, namespace, layout.variables, reaper, {
    targets: addresses,
    serves: (node) => cluster.serves(node),
  });
  const endpoints = (fronts: readonly Address[] = [...addresses.values()]): ReadonlyMap<NodeId, Endpoint> =>
    new Map([...layout.targets].map(([node, target], i) => [node, endpointOf(target, namespace, fronts[i])]));
  const [direct, ofClients] = [endpoints(), endpoints(proxies?.fronts)];
  const commanded = commands.abilities(proxies?.links, ready, operator.absent);
  const can: Abilities = { ...(kubernetes?.abilities(commanded) ?? commanded), ...requests };
  // The hosts of pods are only names, and Kubernetes shows whether their processes run.
  const targets = kubernetes === undefined ? layout.targets : new Map<NodeId, Target>();
  const reachability = new Reachability(targets, attached, runtime);
  const noteFailure = (node: NodeId): void => reachability.noteFailure(node);
  const parts = { plan, system, layout, direct, ofClients, can, runtime, connect, noteFailure };
  const cluster = new AttachedCluster(parts);

  let left: readonly string[] = [];
  let risks: readonly string[] = [];
  const close = async (hasFailed = false): Promise<void> => {
    risks = (hasFailed && kubernetes?.risks()) || [];
    commands.close();
    await operator.restore();
    await cluster.stop();
    await proxies?.links.close();
    left = await leave();
  };
  const setups = new Setups();
  const step = startSteps({
    runtime,
    redactor,
    setups,
    targets,
    ofGrpc: new Map(
      [...(tenancy?.speaksGrpc ? layout.targets : [])].map(([node, target]) => [
        node,
        [target, addresses.get(node) as Address],
      ]),
    ),
    whyUnreached: () => kubernetes?.whyUnreached(),
  });
  const onEach = (what: string, attempt: (node: NodeId) => Promise<void>): Promise<unknown> =>
    Promise.all(
      [...layout.targets].map(([node, target]) =>
        step(`${shown(target)} ${what}`, () => attempt(node), node),
      ),
    );
  try {
    await onEach("cannot be reached", (node) => cluster.accepts(node));
    // Removing the namespace while it is empty proves the login, and that the run can clean up.
    await step(`system ${system.name} cannot be used; check the login and the TLS settings`, async () =>
      tenancy?.remove([...direct.values()], 1_000 * plan.timeout),
    );
    await reaper.send({ kind: "use" });
    await step(`system ${system.name} fails its setup`, () =>
      setups.attempt(system.name, () => cluster.setUp()),
    );
    await onEach(`does not serve${adviceOnTls(layout)}`, (node) => cluster.serves(node));
  } catch (error) {
    await close();
    throw error;
  }
  runtime.begin();

  return {
    cluster,
    runtime,
    began: 0,
    close,
    redact: (event) => redactor.event(event),
    noteEvent: (event) => reachability.noteEvent(event),
    isLost: (node) => reachability.isLost(node),
    observedSoFar: () => ({ trace: runtime.events, nodeEnds: [] }),
    async drive(work, limit) {
      const late = wait(runtime, limit + PATIENCES * (can.recovery?.bound ?? 0));
      const stuck = late.then(() => "the run did not finish");
      const done = work.then(() => kubernetes?.settled()).then(() => reachability.settle());
      return Promise.race([stuck, done, kubernetes?.lost ?? done]).catch((error: Error) => {
        const assertion = usersAssertion(error);
        if (assertion !== undefined) throw new SetupAssertion(redactor.text(assertion));
        // Campaigns store the message.
        if (error instanceof UsageError) throw new UsageError(redactor.text(error.message));
        throw new UsageError(`the workload cannot run on this cluster: ${redactor.text(reasonOf(error))}`);
      });
    },
    observed: (ofPods = kubernetes?.observed()) => ({
      ...{ messages: [], reached: {}, events: 0, traceHash: "" },
      nodeEnds: ofPods?.nodeEnds ?? [],
      hindrance: ofPods?.hindrance,
      verdicts: [...(ofPods?.verdicts ?? []), ...cluster.search.verdicts()],
      omissions: {
        notCompared: ofPods?.notCompared ?? [],
        notTried: [
          ...cluster.search.notTried(plan),
          ...(ofPods?.notTried ?? []),
          ...[...commands.failures].map((why) => ({
            what: "some faults as they were planned",
            why,
            remark: `Warning: ${why}.`,
          })),
        ],
      },
      trace: runtime.events,
    }),
    remarks() {
      const set = attached.kubernetes;
      const each = [...layout.targets].map(([node, target], i) => `${node} ${set?.pods[i] ?? shown(target)}`);
      const where = set === undefined ? each.join(", ") : `${describeSet(set)} (${each.join(", ")})`;
      const isRemoved = system.tenancy !== undefined || attached.commands[CLEANUP] !== undefined;
      const warnings = [...left, ...commands.failures].map((text) => `Warning: ${text}.`);
      // Only the first remark is always shown, and a warning must not hide what may explain the failure.
      const first = [...risks, ...warnings.slice(0, 1)].join(" ");
      return [
        ...(first === "" ? [] : [first]),
        ...warnings.slice(1),
        plan.faults.length === 0 ? `Checked the cluster without faults: ${where}.` : `Attached to ${where}.`,
        ...(isRemoved
          ? []
          : [
              `What the clients wrote stays, since there is no cleanup command. The namespace was ${namespace}.`,
            ]),
      ];
    },
  };
}

/** A system's `tls` is for the nodes that Faultline starts. Another cluster has other certificates, or none. */
function adviceOnTls({ services, targets }: Layout): string {
  const lacksTls = services.some((service) => {
    const declared = unlessThrown(() => declaredTls(service));
    const given = service.nodes.map((node) => targets.get(node)?.tls);
    return declared && given.some((tls) => !tls || (declared.cert && !tls.cert));
  });
  return lacksTls ? " (the system's tls does not apply here; give --cacert, --cert and --key)" : "";
}
