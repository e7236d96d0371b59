/** Reads a project in Node. */
import { posix } from "node:path";
import { join as shellLine } from "shlex";
import {
  type Package,
  packageAt,
  scriptsOf,
  workspacesAt,
} from "../../../../cluster/services/start/packages.ts";
import { partOf } from "../../../../workloads/openapi/parts.ts";
import { packageManager } from "../../../project/package-manager.ts";
import { allIn, type Server, type Setting } from "../server.ts";
import { literal } from "../source.ts";
import { codeIn, type Tree } from "../tree.ts";
import { buildOf, migrationOf, type NodePackage, startOf, workerOf } from "./scripts.ts";

const FRAMEWORK =
  /^(express|fastify|koa|hono|restify|h3|next|nuxt|@(nestjs|adonisjs|hapi|loopback|feathersjs)\/.*|@apollo\/server)$/;
const NOT_SERVER = /(^|\/)(public|static|frontend|docs)\/|\.(d|test|spec|min)\.\w+$|^faultline\./;
const BUILT = /(^|\/)(dist|build|out)\//;
/** Native addons that only compute. */
const COMPUTING = /^(@node-rs\/)?(bcrypt|argon2)$/;

const READ =
  /(?:\b[eE]nv\W{1,3}|\bget\w*(?:<\w+>)?\(["'])([A-Z][A-Z\d_]+)\b|\b([A-Z][A-Z\d_]+): *(?:z|[jJ]oi|Env)\./g;
const DESTRUCTURED = /\{([^{}]{1,2000})\} *= *process\.env\b/g;
/** As the schemas of settings say it: in an object, for Joi, and for zod. */
const REQUIRED =
  /\benv: *["'](\w+)["'][^{}]{0,2000}required: *true|\b([A-Z][A-Z\d_]+): *(?:[jJ]oi\..{0,200}required\(|z\.(?!.{0,200}(?:optional|default)))/g;
const WRITTEN_PORTS = [
  /\bPORT\W{1,10}(\d{4,5})\b/,
  /\.listen\(\s*(?:\{[^}]{0,80}port: *)?(\d+)/,
  /\b(?:const|let|var) port *= *(\d+)/,
];

/** Where each package serves the document: a path that the code sets, or else its default, and then a suffix. */
const SERVED: readonly (readonly [name: string, setting: RegExp, usual: string, suffix: string])[] = [
  ["@nestjs/swagger", /SwaggerModule\.setup\(\s*["'`]([\w/-]+)/, "api", "-json"],
  ["@fastify/swagger-ui", /routePrefix: *["'`]([\w/-]+)/, "documentation", "/json"],
  ["@hono/zod-openapi", /\.doc(?:31)?\(\s*["'`]([\w/.-]+)/, "doc", ""],
  ["@loopback/rest", /endpointMapping: *\{\s*["']([\w/.-]+)/, "openapi.json", ""],
  ["@wesleytodd/openapi", /["'`}](\/[\w/-]*openapi)["'`]/, "openapi", ".json"],
];
const DOCUMENT_ROUTE = /(?:\.get\(|===)\s*["'`](\/[\w/-]*(?:openapi|swagger|docs)[.-](?:json|ya?ml))["'`]/;

/** Every project that has Faultline has a package.json, so one without a server says nothing. Throws UsageError. */
export function readNode(tree: Tree): Server | string | undefined {
  const { root, files } = tree;
  const found = packageAt(root);
  const hasFramework = packagesOf(found).some((name) => FRAMEWORK.test(name));
  const workspace = workspacesAt(root);
  if (!hasFramework && workspace.root === root && workspace.members.some(({ folder }) => folder !== root))
    return "it is a workspace of several packages";
  const programs = files.filter((file) => /\.([cm]?[jt]s|prisma)$/.test(file) && !NOT_SERVER.test(file));
  const written = programs.filter((file) => !BUILT.test(file));
  const sources = written.some((file) => file.includes("/")) ? written : programs;
  const project: NodePackage = {
    manager: packageManager(root).name,
    manifest: found.manifest,
    scripts: scriptsOf(found),
    packages: packagesOf(found),
    files,
    code: codeIn(tree, sources),
  };
  const start = startOf(project);
  if (start === undefined) return undefined;
  const { packages, code, manifest } = project;
  const build = buildOf(project, start);
  const addons = packages.filter((name) => COMPUTING.test(name));
  // Next.js compiles such a file at every start.
  if (files.some((file) => /(^|\/)next\.config\.m?ts$/.test(file))) addons.push("@next/swc");
  return {
    language: "Node",
    name: String(manifest.name ?? ""),
    isDoubtful:
      !hasFramework && !/\b(node|nodemon|tsx|ts-node)\b/.test(start.line) && !/\.listen\(/.test(code),
    packages,
    sources,
    command: start.command,
    worker: workerOf(project),
    ports: {
      given: /(?:\bPORT=|--port[ =]| -p )(\d+)/.exec(start.line)?.[1],
      written: WRITTEN_PORTS.flatMap((pattern) => pattern.exec(code)?.[1] ?? [])[0],
      usual: 3000,
    },
    listensOnLocalhost: listensOnLocalhost(project),
    variables: variablesIn(code),
    migration: migrationOf(project, start),
    document: documentOf(project),
    defaults: addons.length > 0 ? [["addons", literal(addons)]] : [],
    toolchain: { build: build && shellLine(build) },
    notes: [],
  };
}

function packagesOf({ manifest }: Package): string[] {
  return Object.keys({ ...partOf(manifest.dependencies), ...partOf(manifest.devDependencies) });
}

function variablesIn(code: string): Setting[] {
  const required = allIn(code, REQUIRED);
  const destructured = allIn(code, DESTRUCTURED).flatMap((list) => list.match(/\b[A-Z][A-Z\d_]+\b/g) ?? []);
  return [...allIn(code, READ), ...destructured].map((name) => ({
    name,
    isRequired: required.includes(name),
  }));
}

/** Fastify does so unless it is given a host. */
function listensOnLocalhost({ code, packages }: NodePackage): boolean {
  const calls = code.match(/\.listen\([^;]{0,160}/g) ?? [];
  const isFastify = packages.some((name) => /(^|-)fastify$/.test(name));
  return calls.some(
    (call) =>
      /["'](localhost|127\.0\.0\.1)["']/.test(call) ||
      (isFastify && !/\bhost\b|0\.0\.0\.0|["']::/i.test(call)),
  );
}

function documentOf({ packages, code }: NodePackage): string | undefined {
  const [served] = SERVED.filter(([name]) => packages.includes(name)).map(([, setting, usual, suffix]) =>
    posix.join("/", (setting.exec(code)?.[1] ?? usual).replace(/\/$/, "") + suffix),
  );
  return served ?? DOCUMENT_ROUTE.exec(code)?.[1];
}
