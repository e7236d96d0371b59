/** The `admin` of a YAML system: an operator's requests over HTTP, as templates. */
import { z } from "zod";
import type { NamedMember } from "../../cluster/services/program.ts";
import { int } from "../../core/plan/bounds.ts";
import { replicaNumber } from "../../core/plan/services.ts";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { RequestInput } from "../../nemesis/consensus/own-request.ts";
import type { HttpContext } from "../../workloads/connection.ts";
import { compile, nodeVariables } from "./yaml-templates.ts";

/** The path begins with a literal slash, so that no value of a stored plan can name another host. */
const Line = z
  .string()
  .regex(/^(GET|POST|PUT|PATCH|DELETE) \//, "write a method and a path, such as POST /rebuild");
export const AdminRequest = z.union(
  [Line, z.strictObject({ request: Line, body: z.unknown().optional(), port: int(1, 65_535).optional() })],
  "write a method and a path, such as POST /rebuild, or a map of request, body and port",
);

type Method = "get" | "post" | "put" | "patch" | "delete";

/** The hooks whose results Faultline reads, which a template cannot give their shape. */
const ONLY_IN_CODE: readonly string[] = ["keys", "progress", "keptEntries"];

/** Throws UsageError. */
export function yamlAdmin(
  requests: { readonly [name: string]: z.output<typeof AdminRequest> },
  where: string,
  here: string,
): object {
  const functions = Object.entries(requests).map(([name, given]) => {
    if (ONLY_IN_CODE.includes(name))
      throw new UsageError(`${where}.${name}: Faultline reads its result, so it needs defineSystem`);
    const template = compile(typeof given === "string" ? { request: given } : given, `${where}.${name}`);
    // A rest parameter, since a function `compact` with a second parameter is the hook for etcd's compactions.
    const send = async (context: HttpContext & Partial<RequestInput>, ...[member]: [NamedMember?]) => {
      const { node, http, value = null, random = context.runtime.random.fork(name) } = context;
      const nodes = context.nodes.map((each) => ({
        name: each,
        id: replicaNumber(each),
        address: context.addressOf(each),
      }));
      const peers = nodes.filter((each) => each.name !== node);
      const drawn = { random: random.below(2 ** 31), peer: random.pick(peers.length > 0 ? peers : nodes) };
      const variables = {
        ...nodeVariables({ ...context, name: node, nodes }, here),
        ...drawn,
        value,
        member,
      };
      const filled = parse(AdminRequest, template(variables), `${where}.${name}`);
      const { request, body, port } = filled as Exclude<typeof filled, string>;
      const method = request.slice(0, request.indexOf(" ")).toLowerCase() as Method;
      const [path, client] = [request.slice(method.length + 1), http.with(port ? { port } : {})];
      return method === "get" || method === "delete" ? client[method](path) : client[method](path, body);
    };
    return [name, send];
  });
  return Object.fromEntries(functions);
}
