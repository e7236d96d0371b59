/** Refuses the plans that a user's etcd would fail without a bug. The compose file is read for each plan, since it may change. */
import { join } from "node:path";
import { uniformLayout } from "../../../cluster/docker/layout.ts";
import type { Layout } from "../../../cluster/docker/service.ts";
import { namesIn } from "../../../cluster/files.ts";
import { entryOf, portsAt, servicesOf } from "../../../cluster/services/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import type { SystemDefinition } from "../../define.ts";
import { checkExclusive, refuseWorkload } from "../exclusive.ts";
import { type ComposedMember, isNamed, memberOf, urlsIn } from "./composed.ts";

/** The workloads that create users, and also send requests as nobody. */
const WITH_USERS: readonly string[] = ["api", "rights"];

/** `isIdentified` is true if the clients have a password or a certificate. Throws UsageError. */
export function checkOwn(system: SystemDefinition, plan: Plan, isIdentified: boolean): void {
  if (isIdentified && plan.client === "etcd" && WITH_USERS.includes(plan.workload))
    refuseWorkload(plan, "sets up authentication itself, but this etcd already identifies its clients");
  if (system.compose === undefined) return;
  const layout = uniformLayout(system, plan);
  const members = layout.nodes.flatMap((service) => memberOf(service, layout) ?? []);
  for (const member of members)
    checkPort(member, portsAt(entryOf(servicesOf(system, plan)), member.service.name)[0]);
  for (const member of members)
    checkExclusive(plan, member.settings, member.service.hostname, () => intrusionInto(member, layout));
}

function checkPort({ service, settings }: ComposedMember, port: number | undefined): void {
  const served = urlsIn(settings["listen-client-urls"]).map((url) => url.port);
  if (port === undefined || served.length === 0 || served.includes(port)) return;
  throw new UsageError(
    `service ${service.hostname} serves etcd's clients at port ${served[0]}, but they would connect to port ${port}; set ports: [${served[0]}] in the definition`,
  );
}

function intrusionInto(member: ComposedMember, { helpers }: Layout): string | undefined {
  const { service } = member;
  const data = oldDataOf(member);
  if (data !== undefined) return `${service.hostname} begins with the data in ${data}`;
  const user = helpers.find(({ settings: { Env, Cmd, Entrypoint }, dependsOn = {} }) => {
    const words = JSON.stringify([Env, Cmd, Entrypoint]).split(/[^\w.-]/);
    return service.name in dependsOn || words.some((word) => isNamed(service, word));
  });
  return (
    user && `the service ${user.hostname} may write to it unless compose.helpers leaves that service out`
  );
}

/** The folder of this machine from which the member gets the data of an earlier cluster, if there is one. */
export function oldDataOf({ service, settings, localPath }: ComposedMember): string | undefined {
  const named = settings["data-dir"];
  const folders = named
    ? [localPath(named) ?? []].flat()
    : Object.values(service.copy).flatMap((each) => [each, join(each, "data")]);
  return folders.find((folder) => namesIn(folder).includes("member"));
}
