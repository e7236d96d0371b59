/** The backends with the built-in systems of etcd's API on them, for tests that boot a cluster themselves. */
import type { Place } from "../../../core/place.ts";
import type { Plan } from "../../../core/plan.ts";
import { ATTACHED } from "../../../src/attached/backend.ts";
import { builtins, isNative } from "../../../src/registry.ts";
import { placeOf, resolveNames } from "../../../src/run/assemble.ts";
import type { KvApi } from "../../../workloads/etcd/client/api.ts";

/** Only a project can name an attached cluster. */
const backends = builtins.backends.filter(({ name }) => name !== ATTACHED);

/** The backends that run `raftkv` and etcd, for a test that is built by hand. */
export const places: readonly Place<KvApi>[] = backends.map((backend) => {
  const systems = builtins.systems
    .filter((system) => isNative(system) && backend.runs(system))
    .map(({ name }) => name);
  // The test brings its own workload, so only the client of the plan's workload is used.
  const bound = (plan: Plan): Place<KvApi> =>
    placeOf(
      resolveNames({ ...plan, place: backend.name, workload: "none", client: "etcd" }, builtins),
    ) as Place<KvApi>;
  return {
    ...backend.place(builtins.systems[0] as (typeof builtins.systems)[number], () => undefined),
    systems,
    abilities: (plan) => bound(plan).abilities(plan),
    boot: (plan, watching, needs) => bound(plan).boot(plan, watching, needs),
  };
});
