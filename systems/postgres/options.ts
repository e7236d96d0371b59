import { z } from "zod";
import { markOption, type OptionContext, type Weakening } from "../../core/plan/option-marks.ts";
import { sqlOptions } from "../sql/levels.ts";
import { migrationOptions } from "../sql/migrations/dialect.ts";

const Text = z.string().min(1);

const LOST_IN_FAILOVER: Weakening = {
  guarantee: "durability",
  risk: "a failover to the standby may lose acknowledged commits",
};
const OFF = /^(off?|f(alse)?|no?|0)$/i;

/** The server's settings that give up a guarantee, with the values that do. */
const WEAKER_SETTINGS: readonly (readonly [name: string, values: RegExp, loss: Weakening])[] = [
  ["fsync", OFF, { guarantee: "durability", risk: "a power failure may corrupt the database" }],
  ["full_page_writes", OFF, { guarantee: "durability", risk: "a power failure may leave torn pages" }],
  ["synchronous_commit", OFF, { guarantee: "durability", risk: "a crash may lose acknowledged commits" }],
  ["synchronous_commit", /^local$/i, LOST_IN_FAILOVER],
  [
    "synchronous_commit",
    /^remote_write$/i,
    {
      ...LOST_IN_FAILOVER,
      risk: "a failover after a power failure of the standby may lose acknowledged commits",
    },
  ],
  ["synchronous_standby_names", /^$/, LOST_IN_FAILOVER],
];

function weakeningsOf(settings: object = {}, _options: unknown, { nodes }: OptionContext): Weakening[] {
  return Object.entries(settings).flatMap(([given, value]) =>
    WEAKER_SETTINGS.filter(([name, values]) => name === given.toLowerCase() && values.test(String(value)))
      .map(([, , loss]) => loss)
      .filter(({ risk }) => nodes > 1 || !risk.includes("standby")),
  );
}

export const PostgresOptions = z.object({
  ...sqlOptions,
  synchronous: markOption(
    { givesUp: (waits, _, { nodes }) => !waits && nodes > 1 && LOST_IN_FAILOVER },
    z.boolean().default(true).describe("with two nodes: a commit waits for the standby"),
  ),
  failoverMs: z
    .number()
    .int()
    .min(400)
    .max(3_600_000)
    .default(2_000)
    .describe("with two nodes: how long the standby is without its primary before it is promoted"),
  settings: markOption(
    { givesUp: weakeningsOf },
    z
      .record(z.string().regex(/^[\w.]+$/), z.union([z.string(), z.number(), z.boolean()]))
      .optional()
      .describe("the server's settings that differ from the stock ones, such as `max_connections`"),
  ),
  locale: Text.optional().describe("an installed locale, such as `C`; by default text sorts as English"),
  ...migrationOptions,
  migrateInputs: z
    .array(Text)
    .optional()
    .describe(
      "the files and directories that `migrate` reads; with them, its result is cached between commands",
    ),
  bin: z
    .string()
    .min(1)
    .optional()
    .describe("the directory of `postgres` and `initdb`; by default Debian's newest, else the PATH"),
  image: z.string().min(1).default("postgres:15").describe("the image in Docker"),
});
export type PostgresOptions = z.output<typeof PostgresOptions>;

/** The options that concern one server, and not the built-in clients or a standby. */
export const ServerOptions = PostgresOptions.omit({
  isolation: true,
  forUpdate: true,
  synchronous: true,
  failoverMs: true,
}).extend({
  user: Text.optional().describe("the role in the service's `url`; by default a superuser"),
});
export type ServerOptions = z.output<typeof ServerOptions>;
