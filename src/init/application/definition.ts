/** The definition that `init` writes for an existing application. */
import { PlanFields } from "../../../core/plan.ts";
import { type Database, migrationsOf } from "./databases.ts";
import { environmentOf } from "./environment.ts";
import type { Note, Toolchain } from "./server.ts";
import { type Field, fieldOf, literal, objectOf, type Word } from "./source.ts";
import { survey } from "./survey.ts";
import { workloadOf } from "./workload.ts";

export interface Application {
  /** Contents by path. They are JavaScript, since a TypeScript file at the top would change the project's own build. */
  readonly files: ReadonlyMap<string, string>;
  readonly notes: readonly Note[];
  readonly toolchain: Toolchain;
  readonly databases: readonly Database["use"][];
  /** Whether it is a replicated store, and no service. */
  readonly isCluster?: boolean;
  /** The matrices of its suite as YAML, in place of the usual ones. */
  readonly matrices?: string;
  /** The commands that `init` suggests, in place of the usual ones. */
  readonly next?: string;
  /** Whether package.json must not name Faultline, because an image installs the project's packages. */
  readonly isUndeclared?: boolean;
}

/** A function of more lines gets a file of its own. */
const MOST_INLINE = 8;
const MOST_COLUMNS = 90;

/** Undefined if the folder has no project. Rejects with UsageError if it has one that cannot be read. */
export async function applicationIn(root: string): Promise<Application | undefined> {
  const project = survey(root);
  if (project === undefined) return undefined;
  const { notes, command, worker, toolchain, defaults, listensOnLocalhost, preamble = [] } = project;
  const { port, databases, env, flags, files } = environmentOf(project);
  const db = databases.find(({ service }) => service === "db");
  // Only Python's projects may well migrate a database of SQLite.
  const tables = db !== undefined || project.language === "Python" ? migrationsOf(project, db) : {};
  if (tables.command) notes.push(["tables", `${shown(tables.command)}, before the first start`]);
  if (worker !== undefined) notes.unshift(["worker", shown(worker)]);
  if (project.language === "Go") notes.unshift(["build", toolchain.build ?? ""]);
  notes.unshift(["app", `${shown(command)}, at port ${port}${listensOnLocalhost ? " of localhost" : ""}`]);

  const functions = new Map([["env", functionOf("({", env.map(fieldOf), "})")]]);
  if (flags.length > 0) functions.set("flags", functionOf("[", flags.map(literal), "]"));
  if (files.length > 0) functions.set("files", functionOf("({", files.map(fieldOf), "})"));
  const apart = [...functions].filter(([, text]) => text.split("\n").length > MOST_INLINE);

  const program = (words: readonly Word[], ...first: readonly Field[]): string => {
    const given: Field[] = files.length > 0 ? [["files", "files(node)"]] : [];
    const fields: Field[] = [...first, ...given, ["command", literal(words)], ["env", "env(node)"]];
    const line = `program: (node) => (${objectOf(fields)})`;
    if (line.length <= MOST_COLUMNS) return line;
    return `program: (node) => ({\n${fields.map((field) => `        ${fieldOf(field)},\n`).join("")}      })`;
  };
  const app = [
    `ports: [${port}]`,
    ...(project.language === "Python" && toolchain.build ? [`install: ${literal(toolchain.build)}`] : []),
    program(
      flags.length > 0 ? [...command, { code: "...flags(node)" }] : command,
      ...(tables.command ? [["init", `[${literal(tables.command)}]`] as const] : []),
      ...(listensOnLocalhost ? [["exposesLocalhost", "true"] as const] : []),
    ),
  ];
  const afterTables = literal([...databases.map(({ service }) => service), "app"]);
  const services = [
    ...databases.map(({ service, use, replicas }) => {
      const migrations = service === "db" && tables.files && `{ migrations: ${literal(tables.files)} }`;
      return `${service}: ${use}(${migrations || (replicas ? `{ replicas: ${replicas} }` : "")})`;
    }),
    serviceOf("app", app),
    ...(worker ? [serviceOf("worker", [`dependsOn: ${afterTables}`, program(worker)])] : []),
  ];
  const uses = databases.map(({ use }) => use);
  const config = [
    `import { ${["defineConfig", "defineSystem", "defineWorkload", ...uses].sort().join(", ")} } from "faultline";`,
    ...apart.map(([name]) => `import ${name} from "./${fileOf(name)}";`),
    ...preamble,
    "",
    ...[...functions].flatMap(([name, text]) =>
      apart.some(([each]) => each === name) ? [] : `const ${name} = ${text};\n`,
    ),
    "const api = defineWorkload({",
    '  name: "api",',
    ...workloadOf(project).map((line) => `  ${line}`),
    "});\n",
    "const system = defineSystem({",
    `  name: ${literal(nameOf(project.name))},`,
    ...(project.language === "Go" && toolchain.build
      ? [`  build: ${literal(wordsOf(toolchain.build))},`]
      : []),
    ...(defaults.length > 0 ? [`  defaults: ${objectOf(defaults)},`] : []),
    ...(worker ? ['  entry: "app",'] : []),
    "  services: {",
    ...services.map((line) => `    ${line},`),
    "  },",
    "  workloads: [api],",
    "});\n",
    "export default defineConfig({ systems: [system] });\n",
  ];
  const written = new Map([["faultline.config.mjs", config.join("\n")]]);
  for (const [name, text] of apart)
    written.set(
      fileOf(name),
      `// The ${name === "env" ? "environment" : name} of the programs under test.\nexport default ${text};\n`,
    );
  return { files: written, notes, toolchain, databases: uses };
}

const wordsOf = (line: string): string[] => (/['"]/.test(line) ? ["sh", "-c", line] : line.split(" "));
const fileOf = (name: string): string => `faultline.${name}.mjs`;
const shown = (words: readonly Word[]): string =>
  words.map((word) => (typeof word === "string" ? word : (word.text ?? word.code))).join(" ");

function serviceOf(name: string, fields: readonly string[]): string {
  const line = fields.join(", ");
  if (line.length <= MOST_COLUMNS) return `${name}: { ${line} }`;
  return `${name}: {\n${fields.map((field) => `      ${field},\n`).join("")}    }`;
}

/** A function of a node that returns these items, and takes the node's fields that they use. */
function functionOf(open: string, items: readonly string[], close: string): string {
  const used = ["address", "listen", "services"].filter((word) =>
    items.some((item) => new RegExp(`(^|: |[{(])${word}($|[.}])`).test(item)),
  );
  const body = items.length === 0 ? "" : `\n${items.map((item) => `  ${item},\n`).join("")}`;
  return `(${used.length > 0 ? `{ ${used.join(", ")} }` : ""}) => ${open}${body}${close}`;
}

/** The last part of a package's name, unless a plan has a field of that name. */
export function nameOf(given: string): string {
  const name = /[A-Za-z\d][\w-]*$/.exec(given)?.[0] ?? "app";
  return name in PlanFields.shape || ["raftkv", "etcd"].includes(name) ? `${name}-app` : name;
}
