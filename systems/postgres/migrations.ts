/** The SQL that a new database gets: the options `schema` and `migrations`. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import type { ServerOptions } from "./options.ts";

export interface Script {
  /** What an error calls it. */
  readonly name: string;
  readonly sql: string;
}

/** Files that undo a migration, as golang-migrate, Diesel and Flyway name them. */
const UNDO_FILE = /(?:^|[/.])down\.sql$|(?:^|\/)U[\d._]+__[^/]*$/i;
/** Where the undoing part of a file begins, for dbmate, goose, sql-migrate and node-pg-migrate. */
const UNDO_PART = /^\s*--\s*(?:migrate:down\b|\+(?:goose|migrate) down\b|down migration\s*$)/im;

/** In the order in which they run. Throws UsageError. */
export function scriptsOf({ schema, migrations = [] }: ServerOptions): Script[] {
  const files = [migrations].flat().flatMap((path) => reading(path, () => filesAt(path)));
  return [
    ...(schema === undefined ? [] : [{ name: "schema", sql: schema }]),
    ...files.map((name) => ({ name, sql: reading(name, () => textOf(name)).split(UNDO_PART)[0] ?? "" })),
  ];
}

/** Numbers in names count by their value: V2 comes before V10. */
function filesAt(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  // Flyway's version ends at "__", and 2 comes before 2.1.
  const key = (name: string): string =>
    name.replace(/\d+/g, (digits) => digits.padStart(24, "0")).replace("__", " ");
  const names = readdirSync(path, { recursive: true, encoding: "utf8" })
    .filter((name) => /\.sql$/i.test(name) && !UNDO_FILE.test(name) && !/(?:^|\/)\./.test(name))
    .sort((a, b) => (key(a) + a < key(b) + b ? -1 : 1));
  if (names.length === 0)
    throw new UsageError(
      `migrations: ${path} has no .sql file; for other migrations, give a command as migrate`,
    );
  return names.map((name) => join(path, name));
}

/** UTF-8, or UTF-16 with a byte order mark, as Windows tools write it. */
function textOf(file: string): string {
  const bytes = readFileSync(file);
  const mark = bytes.toString("hex", 0, 2);
  const encoding = mark === "fffe" ? "utf-16le" : mark === "feff" ? "utf-16be" : "utf-8";
  return new TextDecoder(encoding, { fatal: true }).decode(bytes);
}

function reading<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    if (error instanceof UsageError) throw error;
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === "ENOENT")
      throw new UsageError(
        `migrations: ${path} does not exist; a path begins at the working directory, and SQL text is given as schema`,
      );
    if (code === "ERR_ENCODING_INVALID_ENCODED_DATA")
      throw new UsageError(`migrations: ${path} is not UTF-8; convert it`);
    throw new UsageError(`migrations: ${path} cannot be read (${message})`);
  }
}
