/** The `clients` of a YAML system: programs that run on the tester in the folder of the file, or the built-in client of etcd. */
import { z } from "zod";
import { addressesOf, entryOf, servicesOf } from "../../cluster/services/services.ts";
import { suggestion } from "../../core/plan/names.ts";
import { replicaNumber } from "../../core/plan/services.ts";
import { type Plan, parse } from "../../core/plan.ts";
import type { ClientContext, ServiceContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { EtcdLogin, etcdClients } from "../../systems/etcd/own/clients.ts";
import { ClientError, show } from "../../workloads/client-errors.ts";
import { requiredMethods } from "../../workloads/clients.ts";
import { type ClientProgram, openProgram } from "../../workloads/program-client/client.ts";
import { compile, nodeVariables } from "./yaml-templates.ts";

const Word = z
  .union([z.string(), z.number(), z.boolean()], "expected a string or a number")
  .transform(String);
export const ClientFields = z.strictObject({
  command: z.array(Word).min(1).describe("the client program and its arguments"),
  env: z.record(z.string(), Word).optional().describe("its environment variables"),
  methods: z
    .array(z.enum(["setup", "cas", "delete", "readText", "browse", "renew", "leads"]))
    .default([])
    .describe("the optional methods that it implements"),
  singleKey: z.boolean().optional().describe("the system has one register, not one for each key"),
  leaseMs: z
    .union([z.number(), z.string()])
    .transform(Number)
    .pipe(z.number().positive())
    .optional()
    .describe("how long a lock lasts without renewal"),
  requestIds: z
    .union([z.boolean(), z.array(z.string())])
    .optional()
    .describe("whether its writes take a request id as their last argument, or the methods that do"),
});

/** The part of a client's context that templates use. */
type Target = Pick<
  ServiceContext,
  "node" | "nodes" | "addressOf" | "options" | "plan" | "services" | "endpoint"
>;

export function yamlClients(
  clients: { readonly [kind: string]: unknown },
  file: string,
  here: string,
): Pick<SystemDefinition, "clients" | "check" | "leads"> {
  const programs = Object.entries(clients).map(([kind, fields]) => {
    const where = `${file}: clients.${kind}`;
    if (!Object.hasOwn(requiredMethods, kind))
      throw new UsageError(
        `${where}: there is no such client; ${suggestion(kind, Object.keys(requiredMethods))}`,
      );
    const template = compile(Array.isArray(fields) ? { command: fields } : fields, where);
    const programFor = ({
      node,
      nodes,
      addressOf,
      options,
      plan,
      services,
      endpoint,
    }: Target): ClientProgram => {
      const all = nodes.map((name) => ({ name, id: replicaNumber(name), address: addressOf(name) }));
      const variables = nodeVariables({ name: node, nodes: all, options, plan, services }, here);
      // Every backend has these, so that one template serves all.
      const own = Object.values(services).find((service) => service.nodes.some(({ name }) => name === node));
      const reach = { port: own?.port, url: own?.urls[nodes.indexOf(node)], namespace: "", ...endpoint };
      const { port, url, namespace } = reach;
      return { ...parse(ClientFields, template({ ...variables, port, url, namespace }), where), cwd: here };
    };
    return {
      kind,
      programFor,
      open: (context: ClientContext) => openProgram(kind, programFor(context as ServiceContext), context),
      leads: [Object(fields).methods].flat().includes("leads"),
    };
  });
  const leading = programs.find(({ leads }) => leads);
  return {
    clients: Object.fromEntries(programs.map(({ kind, open }) => [kind, open])),
    // Evaluates the templates, so that a mistake shows before anything boots.
    check(plan: Plan, options: unknown): void {
      const all = servicesOf(this as SystemDefinition, plan);
      const [{ nodes }, addressOf] = [entryOf(all), (name: string) => name];
      const services = addressesOf(all, addressOf);
      for (const { programFor } of programs)
        for (const node of nodes) programFor({ node, nodes, addressOf, options, plan, services });
    },
    ...(leading !== undefined && { leads: async (context) => askWhoLeads(await leading.open(context)) }),
  };
}

/** Adds the fields of `etcdClients`, where the file has none of its own. `given` is `true`, or the login. */
export function withEtcdClient(system: SystemDefinition, given: unknown, file: string): SystemDefinition {
  const where = `${file}: clients.etcd`;
  if (given !== true && (typeof given !== "object" || Array.isArray(given)))
    throw new UsageError(`${where}: this client is built in; write true, or its user and password`);
  const template = compile(given === true ? {} : (given ?? {}), where);
  const etcd = etcdClients((options) => parse(EtcdLogin, template({ options }), where));
  return {
    // Services say themselves how their nodes are administered.
    ...(system.services === undefined && etcd),
    ...system,
    ...(system.admin && { admin: { ...etcd.admin, ...system.admin } }),
    workloadDefaults: (workload, options) => etcd.workloadDefaults?.call(system, workload, options) ?? {},
    clients: { ...etcd.clients, ...system.clients },
    check(plan, options) {
      for (const { check } of [system, etcd]) check?.call(this, plan, options);
    },
  };
}

async function askWhoLeads(client: Awaited<ReturnType<typeof openProgram>>): Promise<boolean | number> {
  try {
    const leads = await (client.leads as () => Promise<unknown>)();
    if (typeof leads === "boolean" || typeof leads === "number") return leads;
    throw new ClientError(`leads returned ${show(leads)}, but must return true, false or a term`);
  } finally {
    client.close();
  }
}
