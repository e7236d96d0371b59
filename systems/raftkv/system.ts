/** The definition of the built-in Raft key-value store as a system under test. */

import { version } from "../../core/version.ts";
import { defineSystem } from "../define.ts";
import { clientOf } from "../etcd/members.ts";
import { etcdTenancy } from "../etcd/tenancy.ts";
import { mutants } from "./bugs/catalogue.ts";
import { check } from "./check.ts";
import { explainer } from "./explain/explainer.ts";
import { RaftKvOptions } from "./options.ts";
import { real } from "./real.ts";
import { shrinking, swarm } from "./search.ts";
import { simulatedClient, simulation } from "./simulated/simulation.ts";

export const raftkv = defineSystem({
  name: "raftkv",
  summary: "the Raft key-value store of this repository, with etcd's semantics",
  options: RaftKvOptions,
  bugs: mutants.map(({ name, mutation }) => ({ name, summary: mutation })),
  ...real,
  check,
  simulation,
  tenancy: etcdTenancy,
  swarm,
  shrinking,
  clients: { etcd: (context) => simulatedClient(context) ?? clientOf(context), "etcd-server": clientOf },
  explain: explainer,
  serverTerms: ({ tickMs, electionTicks, heartbeatTicks }) => ({
    version,
    settings: [
      `an election timeout of ${(tickMs * electionTicks) / 1_000} s (electionTicks=${electionTicks})`,
      `a heartbeat every ${tickMs * heartbeatTicks} ms (heartbeatTicks=${heartbeatTicks})`,
    ],
  }),
});
