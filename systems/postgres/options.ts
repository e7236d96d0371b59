import { z } from "zod";
import { sqlOptions } from "../sql/levels.ts";

const Text = z.string().min(1);

export const PostgresOptions = z.object({
  ...sqlOptions,
  /** With two nodes: whether a commit waits for the standby. */
  synchronous: z.boolean().default(true),
  /** With two nodes: how long the standby is without its primary before it is promoted. */
  failoverMs: z.number().int().min(400).max(3_600_000).default(2_000),
  /** SQL that is run before the first client connects. */
  schema: z.string().optional(),
  /** SQL files, or directories of them, that are run after `schema`. */
  migrations: z.union([Text, z.array(Text)]).optional(),
  /** A command that is run after those, with DATABASE_URL set: a line for the shell, or a list of words. */
  migrate: z.union([Text, z.array(Text).min(1)]).optional(),
  /** The files and directories that `migrate` reads; by default the source files of the working directory. */
  migrateInputs: z.array(Text).optional(),
  /** The directory of the server's programs; by default Debian's newest, else the PATH. */
  bin: z.string().min(1).optional(),
  image: z.string().min(1).default("postgres:15"),
});
export type PostgresOptions = z.output<typeof PostgresOptions>;

/** Those that concern one server, and not the built-in clients or a standby. */
export const ServerOptions = PostgresOptions.omit({
  isolation: true,
  forUpdate: true,
  synchronous: true,
  failoverMs: true,
});
export type ServerOptions = z.output<typeof ServerOptions>;
