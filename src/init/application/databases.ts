/** Guesses an application's databases, and how it gets its tables. */
import type { Setting } from "./server.ts";
import type { Word } from "./source.ts";
import type { Survey } from "./survey.ts";

export interface Database {
  readonly service: "db" | "redis" | "store";
  /** The export that defines it. */
  readonly use: "postgres" | "mariadb" | "redis" | "etcd";
  /** Matches its images, and the schemes of its URLs. */
  readonly known: RegExp;
  /** Matches its drivers in Node, Go and Python. */
  readonly drivers: RegExp;
  /** The part of a setting's name that stands for it. */
  readonly prefix: string;
  readonly usualPort: number;
  /** The variable that it is given by, if the program has no setting for it. */
  readonly usualVariable: string;
  /** How many members the Compose file has, for a cluster. */
  readonly replicas?: number;
}

const SQL = "DATABASE|DB|TYPEORM|SQL";
const DATABASES: readonly Database[] = [
  {
    service: "db",
    use: "postgres",
    known: /postgres(?!t)|postgis|pgvector|timescale/,
    drivers:
      /^(pg|pg-promise|pg-boss|postgres|slonik|psycopg.*|asyncpg|pg8000|.*[-/.](postgres(ql)?|pg)|.*\/(lib\/pq|pgx(\/.*)?|pgdriver))$/,
    prefix: `${SQL}|POSTGRES(?:QL)?|PG(?:SQL)?`,
    usualPort: 5432,
    usualVariable: "DATABASE_URL",
  },
  {
    service: "db",
    use: "mariadb",
    known: /mysql|mariadb/,
    drivers: /(mysql(2|client|db|-connector-python)?|mariadb|asyncmy)$/,
    prefix: `${SQL}|MYSQL|MARIADB`,
    usualPort: 3306,
    usualVariable: "DATABASE_URL",
  },
  {
    service: "redis",
    use: "redis",
    known: /redis|valkey/,
    drivers:
      /^((a?io|django-|flask-)?(redis|valkey)|bull(mq)?|bee-queue|rq|@redis\/client|github\.com\/.*(\/redis|go-redis|rueidis|asynq)(\/v\d+)?)$/,
    prefix: "REDIS|VALKEY",
    usualPort: 6379,
    usualVariable: "REDIS_URL",
  },
  {
    service: "store",
    use: "etcd",
    known: /(^|\/)etcd([:@]|$)/,
    drivers: /^(a(io)?)?etcd3\w*$|etcd\/client(v3|\/v3)$|regist.*\betcd/,
    prefix: "ETCD(?:CTL|V3)?",
    usualPort: 2379,
    usualVariable: "ETCD_ENDPOINTS",
  },
];
const OTHER_DRIVERS =
  /^(mongodb|mongoose|amqplib|kafkajs|nats|mssql|(@elastic\/)?elasticsearch|pymongo|motor|pika|kafka-python|.*\/(mongo|amqp(091-go)?|sarama|kafka-go|nats\.go))$/;
/** Images that only people use, or that only watch a database. */
const CONSOLES =
  /adminer|pgadmin|phpmyadmin|mongo-express|commander|insight|exporter|etcd-?(keeper|manage|browser)/;
/** The folders of migrations for a database that is not built in. */
const OTHER_DIALECTS = /clickhouse|cassandra|sqlite|mssql|sqlserver|oracle/i;

/** Whether a setting's value is an address of the database, by its scheme or its port. */
export function leadsTo(
  { scheme = "", example, fallback }: Setting,
  { known, usualPort }: Database,
): boolean {
  const value = example || fallback || "";
  return (
    known.test(scheme || (/^[^:]*(?=:\/\/)/.exec(value)?.[0] ?? "")) ||
    new RegExp(`[\\w\\]]:${usualPort}\\b|\\bport=${usualPort}\\b`).test(value)
  );
}

export function databasesOf(
  { packages, containers, code, notes }: Survey,
  settings: readonly Setting[],
): Database[] {
  const images = containers
    .flatMap(({ image, build }) => (typeof image === "string" && !build ? image : []))
    .filter((image) => !CONSOLES.test(image));
  const provider = /datasource \w+ *\{[^}]*provider *= *"(\w+)"/.exec(code)?.[1] ?? "";
  // A project may have drivers for several databases, so its settings count first.
  const signs: ((database: Database) => string | undefined)[] = [
    ({ known }) => (known.test(provider) ? "Prisma's schema" : undefined),
    (database) => settings.find((each) => each.isListed && leadsTo(each, database))?.name,
    ({ known }) => images.find((image) => known.test(image))?.replace(/^/, "the image "),
    ({ drivers }) => packages.find((name) => drivers.test(name))?.replace(/^/, "the package "),
    (database) => settings.find((each) => leadsTo(each, database))?.name,
  ];
  const chosen: Database[] = [];
  for (const sign of signs) {
    const found = DATABASES.filter(
      (each) => sign(each) && !chosen.some(({ service }) => service === each.service),
    );
    for (const database of found) {
      const { service, use, known } = database;
      const rival = chosen.find((each) => each.service === service);
      if (rival !== undefined) {
        notes.push([
          "unsure",
          `db may also be ${use}(), because of ${sign(database)}; ${rival.use}() was taken`,
        ]);
        continue;
      }
      const members = use === "etcd" ? images.filter((image) => known.test(image)).length : 1;
      chosen.push({ ...database, ...(members > 1 && { replicas: members }) });
      notes.push([service, `${use}(), because of ${sign(database)}`]);
    }
  }
  const others = [
    ...images.filter((image) => !DATABASES.some(({ known }) => known.test(image))),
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
  { files, migration, notes }: Survey,
  db: Database | undefined,
): { readonly files?: readonly string[]; readonly command?: readonly Word[] } {
  if (Array.isArray(migration)) return { command: migration };
  if (db === undefined) return {};
  if (migration === "itself") {
    notes.push(["tables", "the program migrates when it starts"]);
    return {};
  }
  const rivals = DATABASES.filter(({ service, use }) => service === "db" && use !== db.use);
  const sql = files.filter(
    (file) =>
      file.endsWith(".sql") && !OTHER_DIALECTS.test(file) && !rivals.some(({ known }) => known.test(file)),
  );
  const isLikely = (folder: string): number => Number(db.known.test(folder) || /prisma|drizzle/.test(folder));
  const [folder, ...others] = [
    ...new Set(
      sql.flatMap(
        (file) =>
          /^(.*\/)?(migrat(e|ions?)|drizzle)(\/(postgres(ql)?|mysql|mariadb))?(?=\/)/.exec(file)?.[0] ?? [],
      ),
    ),
  ].sort((one, other) => isLikely(other) - isLikely(one));
  if (others.length > 0)
    notes.push(["unsure", `there are also migrations in ${others.join(", ")}; ${folder} was taken`]);
  const schema = sql.filter((file) => /(^|\/)(schema|structure|init)\.sql$/.test(file)).slice(0, 1);
  const found = folder !== undefined ? [folder] : schema;
  if (found.length === 0) {
    notes.push(["to do", "give db its schema or migrations, unless the program creates its tables"]);
    return {};
  }
  notes.push(["tables", `from ${found.join(", ")}`]);
  return { files: found };
}
