/** Guesses an application's databases, and how it gets its tables. */
import { posix } from "node:path";
import { textsOf } from "../../../workloads/openapi/parts.ts";
import { type Start, scriptCommand } from "./commands.ts";
import type { Survey } from "./survey.ts";
import type { Variable } from "./variables.ts";

export interface Database {
  readonly service: "db" | "redis";
  /** The export that defines it. */
  readonly use: "postgres" | "mariadb" | "redis";
  /** Matches its images, and the schemes of its URLs. */
  readonly known: RegExp;
  readonly drivers: RegExp;
  /** The part of a variable's name that stands for it. */
  readonly prefix: string;
}

const SQL = "DATABASE|DB|TYPEORM|SQL";
const DATABASES: readonly Database[] = [
  {
    service: "db",
    use: "postgres",
    known: /postgres(?!t)|postgis|pgvector|timescale/,
    drivers: /^(pg|pg-promise|pg-boss|postgres|slonik|.*[-/](postgresql|pg))$/,
    prefix: `${SQL}|POSTGRES(?:QL)?|PG`,
  },
  {
    service: "db",
    use: "mariadb",
    known: /mysql|mariadb/,
    drivers: /(mysql2?|mariadb)$/,
    prefix: `${SQL}|MYSQL|MARIADB`,
  },
  {
    service: "redis",
    use: "redis",
    known: /redis|valkey/,
    drivers: /^((io)?(redis|valkey)|bull(mq)?|bee-queue|@redis\/client)$/,
    prefix: "REDIS|VALKEY",
  },
];
const OTHER_DRIVERS = /^(mongodb|mongoose|amqplib|kafkajs|nats|mssql|@elastic\/elasticsearch)$/;
/** Images that only people use. */
const CONSOLES = /adminer|pgadmin|phpmyadmin|mongo-express/;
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

export function databasesOf(
  { packages, containers, code, notes }: Survey,
  variables: readonly Variable[],
): Database[] {
  const images = containers.flatMap(({ image, build }) => (typeof image === "string" && !build ? image : []));
  const provider = /datasource \w+ *\{[^}]*provider *= *"(\w+)"/.exec(code)?.[1] ?? "";
  // A project may have drivers for several databases, so its settings count first.
  const signs: ((database: Database) => string | undefined)[] = [
    ({ known }) => (known.test(provider) ? "Prisma's schema" : undefined),
    ({ known }) => variables.find(({ scheme = "" }) => known.test(scheme))?.name,
    ({ known }) => images.find((image) => known.test(image))?.replace(/^/, "the image "),
    ({ drivers }) => packages.find((name) => drivers.test(name))?.replace(/^/, "the package "),
  ];
  const chosen: Database[] = [];
  for (const sign of signs)
    for (const database of DATABASES) {
      const reason = sign(database);
      if (reason === undefined || chosen.some(({ service }) => service === database.service)) continue;
      chosen.push(database);
      notes.push([database.service, `${database.use}(), because of ${reason}`]);
    }
  const others = [
    ...images.filter((image) => !CONSOLES.test(image) && !DATABASES.some(({ known }) => known.test(image))),
    ...packages.filter((name) => OTHER_DRIVERS.test(name)),
  ];
  if (others.length > 0)
    notes.push(["to do", `add a service for ${others.join(", ")} if the program needs it`]);
  return chosen;
}

/**
 * SQL files, or a command. That command is for the node's `init`: as `migrate` it would run outside of the simulator,
 * where a wrong guess about its settings would reach a real database.
 */
export function migrationsOf(
  project: Survey,
  { use }: Database,
  start: Start,
): { files?: string[]; command?: string[] } {
  const { files, scripts, packages, containers, code, notes } = project;
  const sql = files.filter((file) => use === "postgres" && file.endsWith(".sql"));
  const [folder] = sql.flatMap((file) => /^(.*\/)?(migrations?|drizzle)(?=\/)/.exec(file)?.[0] ?? []);
  const isOwn = (line: string): boolean =>
    !/prisma|drizzle-kit|dbmate|flyway|goose|psql|docker|^migrate /.test(line);
  const [script] =
    [...scripts].find(([name, line]) => MIGRATING.test(name) && isOwn(line) && !LACKS_VERB.test(line)) ?? [];
  const [tool, , ...words] =
    TOOLS.find(([name, sign]) => packages.includes(name) && files.some((file) => sign.test(file))) ?? [];
  const command = script !== undefined ? scriptCommand(project, script) : tool && ["npx", tool, ...words];
  const starting = `${scripts.get("prestart") ?? ""} ${start.line}`;
  const migratesItself = /migrat/.test(starting) || (!command && MAKES_TABLES.test(code));
  if (migratesItself && !packages.some((name) => name.includes("prisma"))) {
    notes.push(["tables", "the program migrates when it starts"]);
    return {};
  }
  if (command) {
    notes.push(["tables", `${command.join(" ")}, before the first start`]);
    return { command };
  }
  const mounted = containers
    .flatMap(({ volumes }) => textsOf(volumes))
    .flatMap((volume) => /^(.+?)\/?:\/docker-entrypoint-initdb\.d/.exec(volume)?.[1] ?? [])
    .map((path) => posix.normalize(path))
    .filter((path) => sql.some((file) => `${file}/`.startsWith(`${path}/`)));
  const schema = sql.filter((file) => /(^|\/)(schema|structure|init)\.sql$/.test(file)).slice(0, 1);
  const found = folder !== undefined ? [folder] : mounted.length > 0 ? mounted : schema;
  if (found.length === 0) {
    notes.push(["to do", "give db its schema or migrations, unless the program creates its tables"]);
    return {};
  }
  notes.push(["tables", `from ${found.join(", ")}`]);
  return { files: found };
}
