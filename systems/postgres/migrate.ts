/** The option `migrate`: a command of the user's project, which runs on this machine against a new database. */
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { readdirSync, readFileSync, statSync } from "node:fs";
import { delimiter, join, resolve } from "node:path";
import { quoted } from "../../cluster/shell.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { ServerOptions } from "./options.ts";
import { DATABASE, USER } from "./server.ts";

type Migrate = NonNullable<ServerOptions["migrate"]>;

/** Runs "$0", and kills all that it has started when the standard input closes: at its end, or at Faultline's. */
const SUPERVISED =
  'exec 3<&0; { read -r _ <&3; kill -s KILL 0; } >/dev/null 2>&1 & sh -c "$0" </dev/null 3<&-';
const TIMEOUT_MS = 300_000;
/** Lines of its output that an error shows. */
const SHOWN = 15;

/** Rejects with UsageError. */
export async function migrate(
  command: Migrate,
  host: string,
  port: number,
  added: NodeJS.ProcessEnv = {},
): Promise<void> {
  const line = typeof command === "string" ? command : quoted(command);
  const env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("PG"))),
    ...added,
    PATH: [resolve("node_modules/.bin"), process.env.PATH].join(delimiter),
    DATABASE_URL: `postgres://${USER}@${host}:${port}/${DATABASE}`,
    ...{ PGHOST: host, PGPORT: String(port), PGUSER: USER, PGDATABASE: DATABASE },
  };
  const child = spawn("sh", ["-c", SUPERVISED, line], { env, detached: true });
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      output = (output + text).slice(-10_000);
    });
  const timer = setTimeout(() => child.stdin.destroy(), TIMEOUT_MS);
  const [code] = (await once(child, "close").finally(() => clearTimeout(timer))) as [number | null];
  if (code === 0) return;
  const how = code === null ? `did not end within ${TIMEOUT_MS / 1_000} s` : `failed (exit code ${code})`;
  const lines = output.trim().split("\n").slice(-SHOWN).filter(Boolean);
  throw new UsageError([`migrate: ${[command].flat().join(" ")} ${how}`, ...lines].join("\n  "));
}

/** What a migration may be written in, or configured by. Other JSON is mostly output. */
const SOURCE =
  /\.(?:sql|[cm]?[jt]s|prisma|py|rb|go|sh|xml|ya?ml|toml|lock)$|^(?:package(?:-lock)?|_journal)\.json$/;
const IGNORED = /^(?:\.|(?:node_modules|store|coverage)$)/;
const MOST_FILES = 20_000;
/** A search that took a millisecond is good for this many. */
const REUSE = 100;

let last: { readonly inputs: string; readonly digest: string; readonly until: number } | undefined;

/** A hash of the files that the command may read. Throws UsageError. */
export function digestOfInputs({ migrateInputs }: ServerOptions): string {
  const began = performance.now();
  const inputs = JSON.stringify([process.cwd(), migrateInputs]);
  if (last?.inputs === inputs && began < last.until) return last.digest;
  const hash = createHash("sha256");
  let files = 0;
  const add = (path: string, isAll: boolean): void => {
    if (++files > MOST_FILES)
      throw new UsageError(
        `migrate: there are over ${MOST_FILES} files to watch; list what it reads in migrateInputs`,
      );
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats?.isFile()) hash.update(`${path}\0${stats.size}\0`).update(readFileSync(path));
    if (!stats?.isDirectory()) return;
    const entries = readdirSync(path, { withFileTypes: true }).sort((a, b) => (a.name < b.name ? -1 : 1));
    for (const entry of entries)
      if (isAll || (!IGNORED.test(entry.name) && (entry.isDirectory() || SOURCE.test(entry.name))))
        add(join(path, entry.name), isAll);
  };
  try {
    for (const path of migrateInputs ?? []) statSync(path);
    for (const path of migrateInputs ?? ["."]) add(path, migrateInputs !== undefined);
  } catch (error) {
    if (error instanceof UsageError) throw error;
    throw new UsageError(`migrate: ${(error as Error).message}; list what it reads in migrateInputs`);
  }
  const now = performance.now();
  last = { inputs, digest: hash.digest("hex"), until: now - began < 10 ? now : now + REUSE * (now - began) };
  return last.digest;
}
