/** Guesses which scripts of a Node package start, build and migrate its server. */
import { posix } from "node:path";
import type { Part } from "../../../../workloads/openapi/parts.ts";
import type { ManagerName } from "../../../project/package-manager.ts";

export interface NodePackage {
  readonly manager: ManagerName;
  readonly manifest: Part;
  readonly scripts: ReadonlyMap<string, string>;
  readonly packages: readonly string[];
  readonly files: readonly string[];
  /** Its source, or its build if it has no source. */
  readonly code: string;
}

/** Production's come first. */
const STARTS = [
  "start:prod",
  "start:production",
  "start",
  "serve",
  "start:server",
  "server",
  "start:dev",
  "dev",
];
/** They hand the program to a daemon, or serve only a front end. */
const UNFIT =
  /\b(pm2|forever|docker|react-scripts|vite|ng serve|expo|electron|faultline)\b(?![-/.]node| build)/;
const BUILDS = ["build", "build:prod", "build:production", "build:server", "compile"];
const MIGRATING =
  /^((db|database|typeorm|knex|sequelize)[:-])?migrat(e|ions?)([:-](run|up|latest|deploy|db))?$/;
/** A script that expects "up" as an argument. */
const LACKS_VERB = /\b(db-migrate|node-pg-migrate)\b(?!.* up\b)/;
const MAKES_TABLES =
  /await (\w+\.)?(migrate|runMigrations)\(|\b(synchronize|migrationsRun): *true|sequelize\.sync\(/;
const TOOLS: readonly (readonly [tool: string, sign: RegExp, ...words: string[]])[] = [
  ["knex", /^knexfile\./, "migrate:latest"],
  ["sequelize-cli", /^(\.sequelizerc|migrations\/)/, "db:migrate"],
  ["node-pg-migrate", /^migrations\/.*[jt]s$/, "up"],
];

function scriptCommand({ manager }: NodePackage, script: string): string[] {
  return [manager, ...(script === "start" ? [] : ["run"]), script];
}

interface Start {
  readonly command: readonly string[];
  /** The text of its script. */
  readonly line: string;
}

/** Undefined if the project has no server. */
export function startOf(project: NodePackage): Start | undefined {
  const { scripts, files, manifest, code } = project;
  for (const name of STARTS) {
    const line = scripts.get(name);
    if (line !== undefined && !UNFIT.test(line)) return { command: scriptCommand(project, name), line };
  }
  const entry = [
    String(manifest.main),
    ...["server", "app", "index"].flatMap((name) => [`${name}.js`, `src/${name}.js`]),
  ]
    .map(posix.normalize)
    .find((file) => files.includes(file));
  return entry !== undefined && /\.listen\(/.test(code) ? { command: ["node", entry], line: "" } : undefined;
}

export function workerOf(project: NodePackage): string[] | undefined {
  const name = [...project.scripts.keys()].find((each) =>
    /^(start[:-])?(workers?|consumer)(:start|:prod)?$/.test(each),
  );
  return name === undefined ? undefined : scriptCommand(project, name);
}

/** `start:prod` goes with `build:prod`. */
export function buildOf(project: NodePackage, { command }: Start): string[] | undefined {
  const paired = String(command.at(-1)).replace(/^[^:]*/, "build");
  const name = [paired, ...BUILDS].find((each) => project.scripts.has(each));
  return name === undefined ? undefined : scriptCommand(project, name);
}

export function migrationOf(project: NodePackage, start: Start): string[] | "itself" | undefined {
  const { files, scripts, packages, code } = project;
  const isOwn = (line: string): boolean =>
    !/prisma|drizzle-kit|dbmate|flyway|goose|psql|docker|^migrate /.test(line);
  const [script] =
    [...scripts].find(([name, line]) => MIGRATING.test(name) && isOwn(line) && !LACKS_VERB.test(line)) ?? [];
  const [tool, , ...words] =
    TOOLS.find(([name, sign]) => packages.includes(name) && files.some((file) => sign.test(file))) ?? [];
  const byTool = tool === undefined ? undefined : ["npx", tool, ...words];
  const command = script === undefined ? byTool : scriptCommand(project, script);
  const starting = `${scripts.get("prestart") ?? ""} ${start.line}`;
  const migratesItself = /migrat/.test(starting) || (!command && MAKES_TABLES.test(code));
  return migratesItself && !packages.some((name) => name.includes("prisma")) ? "itself" : command;
}
