/** Reads the files of migrations. */
import { existsSync, readFileSync } from "node:fs";
import { decodeText } from "../../../core/runtime/text.ts";
import { UsageError } from "../../../core/usage-error.ts";

/** Throws UsageError. */
export function textOf(file: string): string {
  return reading(file, () => {
    const bytes = readFileSync(file);
    if (bytes.toString("latin1", 0, 5) === "PGDMP")
      throw new UsageError(`migrations: ${file} is an archive of pg_dump; convert it by pg_restore --file`);
    const text = decodeText(bytes, { fatal: true });
    // psql would drop the rest of each line.
    if (text.includes("\0")) throw new UsageError(`migrations: ${file} is not UTF-8; convert it`);
    return text.includes("\n") ? text : text.replaceAll("\r", "\n");
  });
}

export function optionalTextOf(file: string): string {
  return existsSync(file) ? textOf(file) : "";
}

/** For what only the tool itself can apply. */
export function needsTool(what: string): UsageError {
  return new UsageError(`migrations: ${what}; give your tool's command as migrate instead`);
}

export function reading<Result>(path: string, read: () => Result): Result {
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
