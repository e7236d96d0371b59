/** Gives a workload for key-value stores the `valueSize`, `initialData` and `initialKeys` of its plan. */
import { CORRUPT_VALUE, initialData, largeValues } from "../../checkers/durability/stored-data.ts";
import type { Checker } from "../../core/checker.ts";
import type { Handlers } from "../../core/client.ts";
import type { Nanos, Signature } from "../../core/history/op.ts";
import { DATA_SIZE, VALUE_SIZE } from "../../core/plan/quantities.ts";
import type { Plan } from "../../core/plan.ts";
import type { Test } from "../../core/runner/interfaces.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Workload, WorkloadFactory } from "../../core/workload.ts";
import { genericRegister } from "../generic/register.ts";
import { serverWorkloads, workloads } from "../index.ts";
import { type Access, type Closable, etcdAccess, registerAccess } from "./access.ts";
import { InitialData } from "./initial.ts";
import { Padding } from "./padding.ts";

const USUAL_SIZE = 10_000;
const MOST_KEYS = 1_000_000;
/** The initial data of all simulated nodes together. Each node keeps several copies, and all are in memory. */
const MOST_SIMULATED = 500e6;
const LONGEST: Nanos = 24 * 3_600 * SECOND;

/** Why some workloads of etcd's API cannot have large values, or initial data. */
const WITHOUT_SIZE: { readonly [workload: string]: string } = {
  api: "it chooses the sizes of its values itself",
  none: "it writes no values",
};
const WITHOUT_DATA: { readonly [workload: string]: string } = {
  api: "its model has to know every key of the store",
  rights: "it turns on authentication, so the data could not be read back",
};

const UNREAD: Omission = { what: "the initial data", why: "the run ended before the data was read back" };

export function dataCheckers(plan: Plan): Checker[] {
  return [
    ...(plan.valueSize === undefined ? [] : [largeValues]),
    ...(sizesOf(plan).keys > 0 ? [initialData] : []),
  ];
}

export function initialRevisions(plan: Plan): number {
  const { keys, size } = sizesOf(plan);
  return new InitialData(etcdAccess, keys, size).batches;
}

/** Throws UsageError if the workload cannot have what the plan asks for. */
export function withData(test: Test<unknown>, factory: WorkloadFactory<unknown>): Test<unknown> {
  const { plan, workload } = test;
  const { valueSize, keys, size } = sizesOf(plan);
  if (valueSize === undefined && keys === 0) return test;
  const access = accessOf(factory, plan);
  const padding = valueSize === undefined ? undefined : new Padding(valueSize, access.separator);
  const setup = workload.setup?.bind(workload);
  const needs = { text: (valueSize ?? size) !== undefined, keys: keys > 0 };
  if (setup) workload.setup = (api) => setup(access.forSetup(api as Closable, padding, needs));
  if (padding) workload.open = paddedClients(workload.open.bind(workload), access, padding);
  if (keys === 0) return test;
  const data = new InitialData(access, keys, size);
  const limit = Math.min(LONGEST, Math.round(data.batches * plan.timeout * SECOND));
  let isRead = false;
  return {
    ...test,
    preload: { limit, write: (scene) => data.write(scene) },
    ending: {
      needs: [],
      limit,
      async play(scene, probe) {
        const found = await data.read(scene, workload.allowsStaleReads === true);
        isRead = true;
        return { ...(await probe()), initialData: found };
      },
      omissions: () => (isRead ? {} : { notCompared: [UNREAD] }),
    },
  };
}

/** `keys` and `size` are those of the initial data. */
export function sizesOf(plan: Plan): {
  valueSize: number | undefined;
  keys: number;
  size: number | undefined;
} {
  const [given, total] = [VALUE_SIZE.amountOf(plan.valueSize), DATA_SIZE.amountOf(plan.initialData)];
  const valueSize = given && Math.round(given);
  if (total === undefined) return { valueSize, keys: plan.initialKeys ?? 0, size: valueSize };
  const keys = total === 0 ? 0 : (plan.initialKeys ?? Math.ceil(total / (valueSize ?? USUAL_SIZE)));
  return { valueSize, keys, size: keys === 0 ? undefined : Math.ceil(total / keys) };
}

/** Throws UsageError. */
function accessOf(factory: WorkloadFactory<unknown>, plan: Plan): Access {
  const { valueSize, keys, size = 1 } = sizesOf(plan);
  const ofData = plan.initialData === undefined ? "initialKeys" : "initialData";
  const refuse = (field: string, why: string | undefined): void => {
    if (why !== undefined)
      throw new UsageError(
        `${field} does not apply to workload ${factory.name}: ${why}; leave it out, or use --workload register`,
      );
  };
  const isOfEtcd = [...workloads, ...serverWorkloads].includes(factory);
  if (!isOfEtcd && factory !== genericRegister)
    refuse(
      keys > 0 ? ofData : "valueSize",
      "only the built-in workloads of the clients register and etcd store plain keys and values",
    );
  if (valueSize !== undefined) refuse("valueSize", WITHOUT_SIZE[factory.name]);
  if (keys > 0) refuse(ofData, WITHOUT_DATA[factory.name]);
  if (keys > MOST_KEYS)
    throw new UsageError(
      `initialData: ${plan.initialData} would take ${keys} keys; set initialKeys to at most ${MOST_KEYS}`,
    );
  if (VALUE_SIZE.amountOf(size) === undefined)
    throw new UsageError(
      `initialData: each value would have ${size} bytes, which is over 16MiB; raise initialKeys`,
    );
  if (plan.place === "simulated" && keys * size * plan.nodes > MOST_SIMULATED)
    throw new UsageError(
      `${ofData}: the simulator keeps all disks in memory, so ${plan.nodes} nodes can start with at most ${Math.floor(MOST_SIMULATED / plan.nodes / 1e6)}MB; scale the data and the bandwidth down alike, or use --place docker`,
    );
  return isOfEtcd ? etcdAccess : registerAccess;
}

type Open = Workload<Signature, unknown>["open"];

/** An operation during which a damaged value has arrived ends with an error that says so, whatever its client makes of it. */
function paddedClients(open: Open, access: Access, padding: Padding): Open {
  return (api, process, runtime) => {
    let damage: string | undefined;
    const onDamage = (found: string): void => {
      damage ??= found;
    };
    const client = open(access.padded(api as Closable, padding, onDamage), process, runtime);
    const reporting =
      (handler: Handlers<Signature>[string]): typeof handler =>
      async (value, context) => {
        const outcome = handler.call(client.invoke, value, context);
        await Promise.allSettled([outcome]);
        return damage === undefined ? outcome : { type: "info", error: CORRUPT_VALUE + damage };
      };
    return {
      invoke: Object.fromEntries(
        Object.entries(client.invoke).map(([f, handler]) => [f, reporting(handler)]),
      ),
      ...(client.bind && { bind: client.bind.bind(client) }),
      close: () => client.close(),
    };
  };
}
