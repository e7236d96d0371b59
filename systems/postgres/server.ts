/** What a node of PostgreSQL runs: n1 is the primary, n2 its standby. */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";
import type { Command, NodeContext, Program } from "../../cluster/services/program.ts";
import { quoted } from "../../cluster/shell.ts";
import type { Plan } from "../../core/plan.ts";
import { migrateInNode } from "../sql/migrations/command.ts";
import { DATABASE, USER } from "./names.ts";
import type { PostgresOptions, ServerOptions } from "./options.ts";
import { dialect, scriptsOf } from "./scripts.ts";

/** Not the usual one, which a server of the machine may hold on all addresses. */
export const PORT = 15432;
/** SIGTERM would wait for all clients to leave. */
export const STOP_SIGNAL = "SIGINT";

type Settings = { readonly [name: string]: string | number | boolean };

/** Limits that `settings` has for clients must not end a migration. */
export const UNHURRIED = { statement_timeout: 0, idle_in_transaction_session_timeout: 0 };

const CLUSTER = [`--username=${USER}`, "--pgdata=data"];
/** Arguments: pg_ctl, the server's flags, and the command to run while the server is up. */
const WITH_SERVER = `"$0" -D data -s -w -l early.log -o "$1" start || { cat early.log; exit 1; }
shift; "$@" >/dev/null; status=$?; "$0" -D data -s -w stop; exit $status`;

/** Debian keeps the server's programs off the PATH, in a directory for each version. */
const DEBIAN = "/usr/lib/postgresql";

/**
 * Most servers sort text as English. The first of these that the server has is used: ICU needs PostgreSQL 15, and the
 * machine's locales may not be installed.
 */
const LOCALES = [
  "--locale-provider=icu --icu-locale=en-US --locale=C.UTF-8",
  "--locale=en_US.UTF-8",
  "--locale=C.UTF-8",
  "--locale=C",
];

/** All nodes start at once, so the standby has to wait for its primary. */
const UNTIL_IT_WORKS = ["sh", "-c", 'until "$@"; do sleep 0.3; done', "sh"];

export function program(node: NodeContext<PostgresOptions>): Program {
  const { id, listen, port = PORT, directory, nodes, backend, options } = node;
  const bin = backend === "docker" ? "" : binOf(options);
  const backup: Command = [
    ...[...UNTIL_IT_WORKS, join(bin, "pg_basebackup"), "--no-sync", "--checkpoint=fast"],
    ...["--write-recovery-conf", `--host=${nodes[0].address}`, `--port=${port}`, ...CLUSTER],
  ];
  const sockets = isAbsolute(listen) ? dirname(listen) : "";
  const settings = {
    ...settingsOf(node.plan, options),
    listen_addresses: sockets ? "" : listen,
    port,
    unix_socket_directories: sockets,
    hba_file: `${directory}/hba.conf`,
    ...(nodes.length > 1 && replication(node)),
  };
  const scripts = (id === 1 ? scriptsOf(options) : []).map(
    ({ name, sql }, i) => [`sql/${i + 1}-${basename(name)}`, sql] as const,
  );
  // A simulation of its own prepares a simulated node, and has no address but loopback.
  const isSimulated = node.plan.place === "simulated";
  const host = isSimulated ? "127.0.0.1" : sockets || listen;
  // At a port of its own, which no client knows.
  const early = {
    ...settings,
    ...UNHURRIED,
    listen_addresses: sockets ? "" : host,
    port: PORT + 1,
    synchronous_standby_names: "",
  };
  const withServer = ["sh", "-c", WITH_SERVER, join(bin, "pg_ctl"), quoted(flagsOf(early))];
  const apply = [
    ...withServer,
    ...[...psql(bin), `--host=${host}`, `--port=${early.port}`],
    ...scripts.flatMap(([file]) => [`--file=${file}`, `--command=\\connect ${DATABASE} ${USER}`]),
  ];
  const steps = scripts.length > 0 ? [apply] : [];
  // No process of this machine can reach a simulated server, so the command runs inside the node.
  if (isSimulated && options.migrate !== undefined)
    steps.push([...withServer, ...migrateInNode(options.migrate, dialect.variables(host, early.port))]);
  const empty = initdb(bin, options);
  const primary = isSimulated ? { prepare: [empty, ...steps] } : { prepare: [empty], init: steps };
  return {
    user: "nobody",
    files: {
      "hba.conf": ["all", "replication"]
        .map((database) => (sockets ? `local ${database} all trust\n` : `host ${database} all all trust\n`))
        .join(""),
      ...Object.fromEntries(scripts),
    },
    ...(id === 1 ? primary : { init: [backup] }),
    command: [join(bin, "postgres"), "-D", "data", ...flagsOf(settings)],
    stopSignal: STOP_SIGNAL,
  };
}

program.takesSocket = (): boolean => true;

/** Empty for the PATH. */
export function binOf({ bin }: ServerOptions): string {
  return bin ?? newestOfDebian();
}

/** Syncing thousands of new files would take longer than a short run. */
export function initdb(bin: string, { locale }: ServerOptions): Command {
  const flags = ["--no-sync", "--encoding=UTF8", "--wal-segsize=1", "--auth=trust", ...CLUSTER];
  const command = [join(bin, "initdb"), ...flags];
  if (locale !== undefined) return [...command, `--locale=${locale}`, "--lc-messages=C"];
  return ["sh", "-c", LOCALES.map((each) => `"$@" ${each}`).join(" 2>/dev/null || "), "sh", ...command];
}

export function psql(bin: string): Command {
  const session = [`--username=${USER}`, `--dbname=${DATABASE}`];
  return [join(bin, "psql"), "--no-psqlrc", "--quiet", "--set=ON_ERROR_STOP=1", ...session];
}

/** What differs from a stock server on every backend. */
export function settingsOf({ concurrency, system }: Plan, { settings }: ServerOptions): Settings {
  return {
    // A statement in the log could be taken for the server's own words.
    log_min_error_statement: "fatal",
    // The built-in clients need room: a commit that waits for the standby keeps its connection after they give up.
    ...(system === "postgres" && { max_connections: 100 + 2 * concurrency }),
    ...settings,
  };
}

export function flagsOf(settings: Settings): string[] {
  return Object.entries(settings).map(([name, value]) => `--${name}=${value}`);
}

function replication({ id, options }: NodeContext<Partial<PostgresOptions>>): Settings {
  if (id === 1) return { wal_keep_size: "1GB", synchronous_standby_names: options.synchronous ? "*" : "" };
  // The standby of a service is never promoted.
  if (options.failoverMs === undefined) return {};
  // The other half of the time is counted in failover.ts.
  return { wal_receiver_timeout: Math.round(options.failoverMs / 2), wal_retrieve_retry_interval: 50 };
}

function newestOfDebian(): string {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).sort((a, b) => Number(b) - Number(a)) : [];
  return (
    versions.map((version) => `${DEBIAN}/${version}/bin`).find((bin) => existsSync(`${bin}/postgres`)) ?? ""
  );
}
