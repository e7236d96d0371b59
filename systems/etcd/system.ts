/** The definition of etcd as a system under test. */

import { defineSystem } from "../define.ts";
import { clientTls, withTls } from "./access.ts";
import { compactsByItself } from "./exclusive.ts";
import { settingsOfFlags } from "./extra-flags.ts";
import { flagsOf } from "./flags.ts";
import { clientOf, ETCDCTL_PORT, PORTS } from "./members.ts";
import { EtcdOptions } from "./options.ts";
import { descriptors } from "./protocol/generated/descriptors.ts";
import { check, program, real } from "./real.ts";
import { swarm } from "./search.ts";
import { etcdTenancy } from "./tenancy.ts";
import { expectedVersion } from "./versions.ts";

export const etcd = defineSystem({
  name: "etcd",
  summary: "etcd, as installed or named by etcd.binary; tested with 3.4 and 3.5",
  options: EtcdOptions,
  check,
  ...real,
  program: withTls(program),
  ports: [...PORTS, ETCDCTL_PORT],
  tls: clientTls,
  simulation: { protobuf: descriptors },
  clients: { etcd: clientOf, "etcd-server": clientOf },
  tenancy: etcdTenancy,
  swarm,
  workloadDefaults: (workload, { flags }: EtcdOptions) =>
    workload === "watch" && compactsByItself(settingsOfFlags(flags)) ? { shared: true } : {},
  serverTerms(options: EtcdOptions, { place }) {
    // Other machines have their own binary.
    const version = place === "ssh" || place === "attached" ? undefined : expectedVersion(options);
    const extra = options.flags.length > 0 ? [options.flags.join(" ")] : [];
    return { version: version ?? options.image, settings: [...flagsOf(options, version), ...extra] };
  },
});
