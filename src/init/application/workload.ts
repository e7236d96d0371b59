/** Guesses the operations of an application, as the fields of a workload. */
import { join } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { readDocument } from "../../../workloads/openapi/document.ts";
import { endpointsOf } from "../../../workloads/openapi/endpoints.ts";
import { allIn } from "./server.ts";
import { literal } from "./source.ts";
import type { Survey } from "./survey.ts";

const SESSIONS = /passport|jwt|jsonwebtoken|session|-auth$|^flask-login$|^python-jose$/;
/** A route without parameters that responds to GET. Its owner has the usual name of a whole server, so it has no prefix. */
const ROUTE =
  /^[ \t]*@?(?:app|server|fastify|http|mux|[re])\.(?:get|GET|Get|route|HandleFunc)\(\s*["'`](?:GET )?(\/[\w/-]*)["'`](?!.*[mM]ethods(?!.*GET))/gm;
const ADD_LOGIN = "add a login to the workload if the API needs one (docs/guides/openapi.md)";

export function workloadOf(project: Survey): string[] {
  const { root, files, text, document, code, packages, notes } = project;
  if (packages.some((name) => SESSIONS.test(name))) notes.push(["to do", ADD_LOGIN]);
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
      return [`openapi: ${literal(`./${file}`)},`];
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      notes.push(["to do", error.message]);
    }
  }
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
