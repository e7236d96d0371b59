/** Guesses the operations of an application, as the fields of a workload. */
import { join } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { readDocument } from "../../../workloads/openapi/document.ts";
import { type Endpoint, endpointsOf } from "../../../workloads/openapi/endpoints.ts";
import { examplesOf, partOf, textsOf } from "../../../workloads/openapi/parts.ts";
import { allIn } from "./server.ts";
import { literal, objectOf } from "./source.ts";
import type { Survey } from "./survey.ts";

const SESSIONS = /passport|jwt|jsonwebtoken|session|-auth$|^flask-login$|^python-jose$/;
/** A route without parameters that responds to GET. Its owner has the usual name of a whole server, so it has no prefix. */
const ROUTE =
  /^[ \t]*@?(?:app|server|fastify|http|mux|[re])\.(?:get|GET|Get|route|HandleFunc)\(\s*["'`](?:GET )?(\/[\w/-]*)["'`](?!.*[mM]ethods(?!.*GET))/gm;
const ADD_LOGIN = "add a login to the workload if the API needs one (docs/guides/openapi.md)";

export function workloadOf(project: Survey): string[] {
  const { root, files, text, document, code, packages, notes } = project;
  const documents = files.filter(
    (file) =>
      /\.(json|ya?ml)$/.test(file) &&
      !/package(-lock)?\.json$/.test(file) &&
      /(^|[{,])[ \t]*["']?(openapi|swagger)["']? *: *["']?[23]\.\d/m.test(text(file)),
  );
  for (const file of documents) {
    try {
      const { endpoints } = endpointsOf(readDocument("openapi", join(root, file)).root);
      notes.push(["operations", `${endpoints.length} in ${file}`]);
      return [...loginOf(project, endpoints), `openapi: ${literal(`./${file}`)},`];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      notes.push(["to do", error.message]);
    }
  }
  if (packages.some((name) => SESSIONS.test(name))) notes.push(["to do", ADD_LOGIN]);
  if (document !== undefined) {
    notes.push(["operations", `from the OpenAPI document at ${document}`]);
    return [`openapi: { route: ${literal(document)} },`];
  }
  const all = [...new Set(allIn(code, ROUTE))];
  const paths = all.slice(0, 3);
  if (all.length > paths.length)
    notes.push(["to do", `add the other routes: only the first 3 of ${all.length} are used`]);
  if (paths.length === 0) notes.push(["unsure", "no route was found, so the workload asks for /"]);
  notes.push(["to do", "write the operations: no OpenAPI document was found, so the workload only reads"]);
  return [
    "needsWrites: true,",
    "operations: ({ read, write }) => ({",
    ...(paths.length > 0 ? paths : ["/"]).map(
      (path) => `  ${literal(`GET ${path}`)}: read({ run: ({ http }) => http.get(${literal(path)}) }),`,
    ),
    '  // order: write({ args: { quantity: [1, 2] }, run: ({ http }, args) => http.post("/orders", args) }),',
    "}),",
  ];
}

function loginOf({ notes, packages }: Survey, endpoints: readonly Endpoint[]): string[] {
  const posting = (pattern: RegExp): Endpoint | undefined =>
    endpoints.find(({ method, path }) => method === "POST" && pattern.test(path));
  const login = posting(/\/(log|sign)[-_]?in\/?$/i);
  if (login === undefined) {
    if (packages.some((name) => SESSIONS.test(name))) notes.push(["to do", ADD_LOGIN]);
    return [];
  }
  const register = posting(/\/(register|sign[-_]?up)\/?$/i) ?? posting(/\/users\/?$/);
  notes.push(
    register ? ["login", `${register.f}, then ${login.f}`] : ["to do", `give ${login.f} a user that exists`],
  );
  const request = ({ base, path, body }: Endpoint): string =>
    `({ http }) => http.post(${literal(base + path)}, ${userOf("", body?.schema, 0)}),`;
  return [...(register ? [`setup: ${request(register)}`] : []), `login: ${request(login)}`];
}

/** Credentials go by the names of their fields, so that registration and login agree. */
function userOf(name: string, schema: unknown, depth: number): string {
  const { properties, required, type, enum: choices } = partOf(schema);
  if (depth === 0 || (properties !== undefined && depth < 3)) {
    const fields = Object.entries(partOf(properties ?? { email: {}, password: {} })).filter(
      ([field]) =>
        required === undefined ||
        textsOf(required).includes(field) ||
        /^(email|username|password)$/.test(field),
    );
    return objectOf(fields.map(([field, each]) => [field, userOf(field, each, depth + 1)]));
  }
  if (type === "boolean") return "true";
  if (/mail/i.test(name)) return '"tester@example.com"';
  if (/pass/i.test(name)) return '"Faultline-test-1"';
  const [example] = /name|user|login/i.test(name) ? [] : [...examplesOf(partOf(schema)), ...textsOf(choices)];
  if (type === "integer" || type === "number") return String(Number(example) || 1);
  return literal(typeof example === "string" ? example : "tester");
}
