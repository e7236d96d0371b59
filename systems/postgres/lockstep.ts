/** PostgreSQL in the simulator. */
import { readFileSync, realpathSync } from "node:fs";
import { dirname, join } from "node:path";
import { digestOfInputs } from "../../cluster/services/prepared/inputs.ts";
import { quoted } from "../../cluster/shell.ts";
import type { Filter, Server, TemplateBuilder } from "../../cluster/simulator/lockstep/definition.ts";
import { UsageError } from "../../core/usage-error.ts";
import { migrate } from "../sql/migrations/command.ts";
import type { Script } from "../sql/migrations/script.ts";
import { keepAliveAfter, keepAliveOfSession, STORED, STORED_FILE, type Stored } from "./keep-alive.ts";
import type { ServerOptions } from "./options.ts";
import { dialect, scriptsOf } from "./scripts.ts";
import { binOf, flagsOf, initdb, PORT, psql, STOP_SIGNAL, settingsOf, UNHURRIED } from "./server.ts";

const SETTINGS = {
  listen_addresses: "",
  port: PORT,
  // Relative to the data directory.
  unix_socket_directories: ".",
  // Only kills are simulated, and those keep the page cache.
  fsync: "off",
  // Unlike files in /dev/shm, these end with the server's namespace.
  dynamic_shared_memory_type: "sysv",
  // A backend's crash then ends the node, which is a finding.
  restart_after_crash: "off",
  jit: "off",
};

/** Nothing may happen that depends on how long the build takes. */
const WHILE_BUILDING = {
  ...SETTINGS,
  ...UNHURRIED,
  autovacuum: "off",
  wal_level: "minimal",
  max_wal_senders: 0,
  max_logical_replication_workers: 0,
  max_parallel_workers: 0,
  bgwriter_lru_maxpages: 0,
  checkpoint_timeout: "1d",
  // The client prints the errors.
  log_min_messages: "fatal",
};

/** What initdb leaves to autovacuum, which would do it again in every run. */
const VACUUM = "analyze\nvacuum\n";

export function lockstep(options: ServerOptions): Server {
  const scripts = scriptsOf(options);
  const flags = flagsOf(options.settings ?? {}).join();
  const isEmpty = scripts.length === 0 && options.migrate === undefined;
  const base = emptyCluster(options);
  return {
    program: join(binOf(options), "postgres"),
    args: (plan) => ["-D", "data", ...flagsOf({ ...settingsOf(plan, options), ...SETTINGS })],
    socket: `data/.s.PGSQL.${PORT}`,
    forks: true,
    stopSignal: STOP_SIGNAL,
    template: isEmpty
      ? base
      : {
          base,
          key: () => [
            JSON.stringify([WHILE_BUILDING, options.settings, options.migrate, STORED]),
            ...scripts.map(({ sql }) => sql),
            inputsOf(options),
          ],
          isTransient: hasUnknownInputs(options, scripts),
          build: (builder) => build(builder, scripts, options),
        },
    filter: (directory) =>
      filter(isEmpty ? [] : JSON.parse(readFileSync(join(directory, STORED_FILE), "utf8")), flags),
  };
}

/** SQL that reads a file or runs a program by itself. */
const READS =
  /\\(?:!|ir?\s|include|lo_import|\w+ .*`)|\bcopy\s[^;]{0,2000}?\bfrom\s+(?:program\b|e?'|[:%$])|\b(?:pg_read_\w*file|lo_import|file_fdw)\b/i;

/** A command can read anything, so only its user can say when its result is still good. */
function hasUnknownInputs({ migrate, migrateInputs }: ServerOptions, scripts: readonly Script[]): boolean {
  return (migrate !== undefined && migrateInputs === undefined) || scripts.some(({ sql }) => READS.test(sql));
}

/** Throws UsageError. */
function inputsOf({ migrate, migrateInputs }: ServerOptions): string {
  try {
    return migrate === undefined ? "" : digestOfInputs([migrate].flat(), migrateInputs);
  } catch (error) {
    throw new UsageError(`migrate: ${(error as Error).message}; list what it reads in migrateInputs`);
  }
}

function emptyCluster(options: ServerOptions): NonNullable<Server["template"]> {
  return {
    key: () => [quoted(initdb("", options)), VACUUM],
    async build({ program, run }) {
      if (!readFileSync(program).includes("RAND_bytes"))
        throw new UsageError(
          `${program} was built without OpenSSL, so its randomness cannot be seeded; use another build`,
        );
      await run("initdb", initdb(dirname(realpathSync(program)), options));
      await run("vacuum", [program, "--single", "-D", "data", "template1"], VACUUM);
    },
  };
}

async function build(
  builder: TemplateBuilder,
  scripts: readonly Script[],
  options: ServerOptions,
): Promise<void> {
  const { program, directory } = builder;
  const bin = dirname(realpathSync(program));
  const command = options.migrate;
  const control = [join(bin, "pg_ctl"), "-D", "data", "--wait"];
  await builder.run("the start of PostgreSQL", [
    ...control,
    "-o",
    quoted(flagsOf({ ...options.settings, ...WHILE_BUILDING })),
    "start",
  ]);
  const client = [
    ...psql(bin),
    `--host=${directory}/data`,
    `--port=${PORT}`,
    "--output=/dev/null",
    "--file=-",
  ];
  for (const { name, sql } of scripts) await builder.run(name, client, sql);
  if (command !== undefined)
    await builder.forward((port, env) => migrate(command, dialect.variables("127.0.0.1", port), env));
  await builder.run(
    "the query of stored settings",
    [...client, "--tuples-only", "--no-align"],
    `\\o ${STORED_FILE}\n${STORED};`,
  );
  await builder.run("the stop of PostgreSQL", [...control, "stop"]);
}

/** Calls of functions that show the machine's files, or their real times. */
const REFUSED = /\b(pg_stat_file|pg_ls_\w*dir|pg_read_(?:binary_)?file)\s*\(/i;
/** Such a statement would have to reach later sessions, which know only what the template has stored. */
const LASTING = /\balter\s+(?:system|database|role|user)\b[^;]*\btcp_/i;
/** A literal or a comment may name them. */
const NOT_CODE = /'[^']*'|--.*|\/\*[\s\S]*?\*\/|(\$\w*\$)[\s\S]*?\1/g;
/** Requests for encryption, after which the client sends its startup message. */
const NEGOTIATIONS = [80_877_103, 80_877_104];

/** Reads the SQL in Query and Parse messages. */
export function filter(stored: readonly Stored[] = [], flags = ""): Filter {
  let keepAlive = keepAliveOfSession("", stored, flags);
  let pending: Buffer[] = [];
  let length = 0;
  let needed = 0;
  let hasStarted = false;
  return {
    keepAlive: () => keepAlive,
    request(bytes) {
      pending.push(bytes);
      length += bytes.length;
      if (length < needed) return undefined;
      let rest = pending.length === 1 ? bytes : Buffer.concat(pending);
      for (;;) {
        // Only the messages of a session that has started begin with a type.
        const header = hasStarted ? 5 : 8;
        const at = hasStarted ? 1 : 0;
        needed = rest.length < header ? header : Math.max(header, at + rest.readUInt32BE(at));
        if (rest.length < needed) break;
        if (!hasStarted) {
          hasStarted = !NEGOTIATIONS.includes(rest.readUInt32BE(4));
          keepAlive = keepAliveOfSession(rest.toString("utf8", header, needed), stored, flags);
        } else if ("QP".includes(rest.toString("latin1", 0, 1))) {
          const sql = rest.toString("latin1", header, needed);
          const next = keepAliveAfter(sql, keepAlive);
          if (next !== keepAlive && LASTING.test(sql.replace(NOT_CODE, "")))
            return "ALTER on a setting tcp_* outside the options schema, migrations and migrate";
          keepAlive = next;
          const name = REFUSED.test(sql) ? REFUSED.exec(sql.replace(NOT_CODE, ""))?.[1] : undefined;
          if (name !== undefined) return `the function ${name}`;
        }
        rest = rest.subarray(needed);
      }
      pending = rest.length === 0 ? [] : [rest];
      length = rest.length;
      return undefined;
    },
  };
}
