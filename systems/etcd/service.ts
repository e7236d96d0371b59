/** etcd as a service of a system. */
import { defineService, type SharedService, type SystemDefinition } from "../define.ts";
import { etcdStandIn } from "../raftkv/simulated/stand-in.ts";
import { type ServiceOptions, serviceOf } from "../service.ts";
import { createUsers, urlOf } from "./access.ts";
import { checkBackup } from "./backup.ts";
import { checkExclusive } from "./exclusive.ts";
import { settingsOfFlags } from "./extra-flags.ts";
import { checkProgressInterval } from "./flags.ts";
import { EtcdServiceOptions } from "./options.ts";
import { descriptors } from "./protocol/generated/descriptors.ts";
import { etcd as system } from "./system.ts";

/**
 * An etcd cluster. Its `urls` are the endpoints of its members. Among Node programs in the simulator, `raftkv` replaces it,
 * unless the plan's `linuxPrograms` names it.
 *
 * @example
 * const services = { store: etcd({ replicas: 3 }) };
 */
export function etcd(options: ServiceOptions<EtcdServiceOptions> = {}): SharedService {
  return defineService<EtcdServiceOptions>({
    ...serviceOf(system as SystemDefinition<EtcdServiceOptions>, options),
    options: EtcdServiceOptions,
    check(plan, given) {
      checkProgressInterval(given);
      checkExclusive(plan, settingsOfFlags(given.flags), "the service etcd()");
      if (plan.faults.includes("restore")) checkBackup(given);
    },
    url: ({ address, options }) => urlOf(address, options),
    setup: createUsers,
    simulation: { protobuf: descriptors },
    simulatedAs: etcdStandIn,
  });
}
