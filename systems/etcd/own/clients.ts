/** etcd's client and administration for a system of one's own, whose members Faultline does not configure. */
import { z } from "zod";
import { parse } from "../../../core/plan.ts";
import type { ClientContext, ServiceContext } from "../../../core/system.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { SystemDefinition } from "../../define.ts";
import { admin, connected, defragment, leads, ready } from "../admin.ts";
import { clientEvents } from "../client/reporting.ts";
import { plainLogs } from "../logs.ts";
import { CLIENT_PORT, clientOf, type MemberContext } from "../members.ts";
import { ClusterService } from "../protocol/generated/rpc.ts";
import { faultHints } from "../search.ts";
import { etcdTenancy } from "../tenancy.ts";
import { checkOwn } from "./check.ts";

/** The argument of {@link etcdClients}. On an attached cluster, the login of the endpoints applies instead. */
export interface EtcdSettings {
  /** A user with the role `root`, if authentication is enabled. The default is `root`. */
  readonly user?: string | undefined;
  readonly password?: string | undefined;
}

export const EtcdLogin = z.strictObject({
  user: z.string().min(1).optional().describe("a user with the role root; by default root"),
  password: z.coerce.string().min(1).optional().describe("the password, if authentication is enabled"),
});

/** Separate clusters would be reported as one that loses writes. */
const requireOneCluster = connected(async (client, nodes: number) => {
  const { members } = await client.ask(ClusterService.memberList);
  if (members.length < nodes)
    throw new UsageError(
      `etcd lists only ${members.length} of the ${nodes} nodes as members; give all nodes the same --initial-cluster, or list only the members in compose.nodes`,
    );
});

/**
 * The built-in client `etcd`, for a system that speaks etcd's API on its first port, or on port 2379 if it declares none.
 * The system gets etcd's workloads, and the faults `compact` and `defragment`. Faultline also asks the nodes for their
 * leader, compares their data, and expects a majority to serve. Throws UsageError.
 *
 * @example
 * defineSystem({ name: "our-etcd", compose: "compose.yaml", ...etcdClients() });
 */
export function etcdClients<Options = unknown>(
  settings: EtcdSettings | ((options: Options) => EtcdSettings) = {},
): Pick<
  SystemDefinition<Options>,
  | "clients"
  | "ready"
  | "setup"
  | "leads"
  | "quorum"
  | "admin"
  | "logs"
  | "clientEvents"
  | "tenancy"
  | "swarm"
  | "workloadDefaults"
  | "check"
> {
  const loginOf = (options: Options): EtcdSettings =>
    typeof settings === "function" ? settings(options) : settings;
  const atMember =
    <Rest extends unknown[], Result>(use: (context: MemberContext, ...rest: Rest) => Result) =>
    (context: ClientContext<Options>, ...rest: Rest): Result => {
      const port = (context as ServiceContext<Options>).port || CLIENT_PORT;
      return use({ ...context, ownMember: { port, ...loginOf(context.options) } }, ...rest);
    };
  return {
    clients: { etcd: atMember(clientOf) },
    ready: atMember(ready),
    setup: (context) => atMember(requireOneCluster)(context, context.nodes.length),
    leads: atMember(leads),
    quorum: "majority",
    admin: {
      state: atMember(admin.state),
      // Its parameters tell it from an operator's own request of this name.
      compact: (context, keep, isShared) => atMember(admin.compact)(context, keep, isShared),
      defragment: atMember(defragment),
    },
    logs: plainLogs,
    clientEvents,
    tenancy: etcdTenancy,
    swarm: faultHints,
    workloadDefaults(this: Partial<SystemDefinition>, workload) {
      // Only a compose file shows the limits of the members.
      if (workload === "api" && (this.compose ?? this.services) === undefined) return { limits: false };
      // Nothing tells a store that skips revisions or compacts by design, as Kine does, from one that does so by mistake.
      return workload === "register" || workload === "watch" ? { shared: true } : {};
    },
    check(this: SystemDefinition, plan, options) {
      if (plan.place === "attached") return;
      const { user, password } = parse(EtcdLogin, loginOf(options), "etcdClients");
      if (user !== undefined && password === undefined)
        throw new UsageError(
          `etcdClients: user ${user} has no password; give one, or set the variable that the definition reads it from`,
        );
      checkOwn(this, plan, Boolean(password ?? this.tls?.(options)?.cert));
    },
  };
}
