/** Lists the operations of a document in one form for all versions of OpenAPI, and names what it leaves out. */
import type { Omission } from "../../core/scope.ts";
import { type Body, canWrite, concrete, preferred } from "./bodies.ts";
import { examplesOf, isPart, listOf, type Part, partOf, textsOf } from "./parts.ts";
import { type Style, styleOf, unknownStyleOf } from "./styles.ts";

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly isRequired: boolean;
  readonly schema: Part;
  readonly style: Style;
}

export interface Endpoint {
  readonly f: string;
  readonly id: unknown;
  readonly method: string;
  readonly base: string;
  readonly path: string;
  readonly tags: readonly string[];
  readonly parameters: readonly Parameter[];
  readonly body: Body | undefined;
  /** The documented responses that mean success. */
  readonly responses: readonly Part[];
  /** The parts of the document that say how to make its request. */
  readonly sources: readonly unknown[];
  /** Its parts that are not sent as they are described. */
  readonly omissions: readonly Omission[];
  /** Why it cannot be sent at all. */
  readonly unsupported: string | undefined;
}

type Skip = (what: string, why: string) => void;

const METHOD = /^(get|post|put|patch|delete)$/i;
const OTHER_METHOD = /^(head|options|trace|query|connect)$/i;
const OF_PATH_ITEM = /^(summary|description|servers|parameters|\$ref|x-.*)$/;
const PLACES: readonly string[] = ["path", "query", "header", "cookie"];
const UNREADABLE = "not valid OpenAPI";
const SENT_BY_SERVICE = "sent by the service, not to it";
export const OWN_OPERATION = "Write the request yourself in `operations`.";

export function variablesOf(path: string): string[] {
  return [...path.matchAll(/\{([^}]+)\}/g)].map(([, name = ""]) => name);
}

export function endpointsOf(document: Part): {
  readonly endpoints: readonly Endpoint[];
  readonly omissions: readonly Omission[];
} {
  const endpoints = new Map<string, Endpoint>();
  const omissions: Omission[] = [];
  const skip: Skip = (what, why) => omissions.push({ what, why });
  for (const [written, item] of Object.entries(partOf(document.paths))) {
    if (written.startsWith("x-")) continue;
    if (!isPart(item)) skip(written, UNREADABLE);
    // Documents that are made from comments often keep the router's syntax.
    const path = written
      .replace(/^\/?/, "/")
      .replace(/\/:(\w+)\??/g, "/{$1}")
      .replace(/#.*/, "");
    for (const [key, operation] of Object.entries(partOf(item))) {
      const method = key.toUpperCase();
      if (METHOD.test(key)) {
        const endpoint = endpointOf(document, partOf(item), partOf(operation), method, path);
        if (endpoints.has(endpoint.f))
          skip(`an earlier ${endpoint.f}`, "replaced by a later entry of the document");
        endpoints.set(endpoint.f, endpoint);
      } else if (
        OTHER_METHOD.test(key) ||
        /^(additionalOperations|x-amazon-apigateway-any-method)$/.test(key)
      )
        for (const each of key === "additionalOperations" ? Object.keys(partOf(operation)) : [method])
          omissions.push({
            kind: "operation",
            what: `${each} ${path}`,
            why: "unsupported method",
            remedy: OWN_OPERATION,
          });
      else if (!OF_PATH_ITEM.test(key)) skip(`${key} of ${written}`, UNREADABLE);
    }
  }
  for (const name of Object.keys(partOf(document.webhooks ?? document["x-webhooks"])))
    skip(`webhook ${name}`, SENT_BY_SERVICE);
  for (const path of Object.keys(partOf(document["x-ms-paths"])))
    skip(path, "in x-ms-paths, which is not read");
  return { endpoints: [...endpoints.values()], omissions };
}

function endpointOf(document: Part, item: Part, operation: Part, method: string, path: string): Endpoint {
  const f = `${method} ${path}`;
  const omissions: Omission[] = [];
  const skip: Skip = (what, why) => omissions.push({ what: `${what} of ${f}`, why });
  const variables = variablesOf(path);
  const written = [...listOf(item.parameters), ...listOf(operation.parameters)];
  const declared = [...variables.map((name) => ({ name, in: "path" })), ...written].flatMap(
    (each) => parameterOf(partOf(each), "swagger" in document, variables, skip) ?? [],
  );
  const parameters = [...new Map(declared.map((each) => [`${each.in} ${each.name}`, each])).values()];
  const [servers] = [operation, item, document].flatMap((each) => listOf(each.servers).slice(0, 1));
  const base = baseOf(servers ?? { url: document.basePath });
  const described = bodyOf(operation, parameters, textsOf(operation.consumes ?? document.consumes), skip);
  const body = method === "GET" ? undefined : described;
  if (body !== described) skip("the body", "not sent with a GET");
  for (const name of Object.keys(partOf(operation.callbacks))) skip(`callback ${name}`, SENT_BY_SERVICE);
  const isWritable = body === undefined || canWrite(body.type, body.schema);
  return {
    f,
    id: operation.operationId,
    method,
    base: `${path}/`.startsWith(`${base}/`) ? "" : base,
    path,
    tags: textsOf(operation.tags),
    parameters: parameters.filter((each) => PLACES.includes(each.in)),
    body: body && { ...body, type: concrete(body.type, body.schema) },
    responses: Object.entries(partOf(operation.responses)).flatMap(([status, response]) =>
      /^(2|default)/.test(status) ? [partOf(response)] : [],
    ),
    sources: [operation.$ref === undefined ? null : operation, ...written, operation.requestBody],
    omissions,
    unsupported: isWritable ? undefined : `unsupported media type ${body.type}`,
  };
}

function parameterOf(
  given: Part,
  isVersion2: boolean,
  variables: readonly string[],
  skip: Skip,
): Parameter | undefined {
  const [name, place] = [given.name, given.in].map((each) => String(each ?? "")) as [string, string];
  const [[type, content] = []] = Object.entries(partOf(given.content));
  const schema = schemaOf({ schema: given, ...given, ...partOf(content) });
  const style = unknownStyleOf(given);
  const why = (): string | undefined => {
    if (name === "" && place !== "body") return UNREADABLE;
    if (![...PLACES, "body", "formData"].includes(place)) return `unsupported location "${place}"`;
    if (place === "path" && !variables.includes(name)) return "missing from its path";
    if (place === "header" && !/^[\w!#$%&'*+.^`|~-]+$/.test(name)) return UNREADABLE;
    if (place !== "path" && type !== undefined && !canWrite(type, schema))
      return `unsupported media type ${type}`;
    return undefined;
  };
  const reason = why();
  if (reason !== undefined) return void skip(name === "" ? "a parameter" : `parameter ${name}`, reason);
  if (style !== undefined) skip(`style ${style} of parameter ${name}`, UNREADABLE);
  return {
    name,
    in: place,
    isRequired: place === "path" || given.required === true || given.required === "true",
    schema,
    style: styleOf(given, isVersion2, type),
  };
}

/** The schema of a parameter or a body, with the examples that stand beside it. */
function schemaOf(owner: Part): Part {
  const examples = examplesOf(owner);
  const schema = partOf(owner.schema);
  return examples.length > 0 ? { ...schema, example: undefined, examples } : schema;
}

function bodyOf(
  { requestBody }: Part,
  parameters: readonly Parameter[],
  consumes: readonly string[],
  skip: Skip,
): Body | undefined {
  const chosen = (types: readonly string[], type = preferred(types) ?? "*/*"): string => {
    for (const other of types)
      if (other !== type) skip(`media type ${other}`, "each body is sent in one media type");
    return type;
  };
  const content = partOf(partOf(requestBody).content);
  const whole = parameters.filter((each) => each.in === "body");
  const form = [...whole, ...parameters.filter((each) => each.in === "formData")];
  if (Object.keys(content).length > 0) {
    const type = chosen(Object.keys(content));
    const encoding = partOf(partOf(content[type]).encoding);
    for (const [name, each] of Object.entries(encoding))
      for (const header of Object.keys(partOf(partOf(each).headers)))
        skip(`header ${header} of part ${name}`, "parts have no headers of their own");
    for (const { name } of form) skip(`parameter ${name}`, "replaced by requestBody");
    return { type, schema: schemaOf(partOf(content[type])), encoding };
  }
  if (requestBody !== undefined && requestBody !== null) skip("the body", "described without a media type");
  if (whole[0] !== undefined && whole.length === 1) {
    for (const { name } of form.slice(1)) skip(`parameter ${name}`, "replaced by the body parameter");
    return { type: chosen(consumes), schema: whole[0].schema, encoding: {} };
  }
  if (form.length === 0) return undefined;
  const hasFile =
    form.some(({ schema }) => schema.type === "file") || consumes.join() === "multipart/form-data";
  const delimited: Part = { " ": "spaceDelimited", "|": "pipeDelimited", "\t": "tsv" };
  return {
    // Some documents list the fields of a JSON body as parameters.
    type:
      whole.length > 0
        ? "application/json"
        : hasFile
          ? "multipart/form-data"
          : "application/x-www-form-urlencoded",
    schema: {
      properties: Object.fromEntries(form.map(({ name, schema }) => [name, schema])),
      required: form.flatMap(({ name, isRequired }) => (isRequired ? name : [])),
    },
    encoding: Object.fromEntries(
      form.map(({ name, style }) => [name, { style: delimited[style.separator], explode: style.explode }]),
    ),
  };
}

/** Only the path of a server counts: its host may be that of production. */
function baseOf(server: unknown): string {
  const { url, variables } = partOf(server);
  return textsOf(url)
    .join()
    .replace(/\{+([^}]*)\}+/g, (_, name: string) => textsOf(partOf(partOf(variables)[name]).default).join())
    .replace(/^(\w*:)?\/\/[^/]*|^[^/]*[.:][^/]*/, "")
    .replace(/^\/?/, "/")
    .replace(/\/+$/, "");
}
