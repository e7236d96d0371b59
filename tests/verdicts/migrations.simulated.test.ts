/** PostgreSQL's migrations in the layouts of common tools, and the cache of what they make. */
import { it } from "vitest";
import { NODE } from "../../src/cli/testing/command-line.ts";
import { type Project, projectsOf } from "./testing/cases.ts";

const open = projectsOf("services");
const args = "run --system ./sql.mjs -s 1 --shrink-budget 0 -d 1s";
/** The machine's cache may hold the result of a migration, which would then not run. */
const ownCache = (project: Project) => ({ XDG_CACHE_HOME: project.path("../.cache") });

it.each([
  ["", "length('žluť') = 4"],
  ["flyway-repeatable", "select count(*) = 0 from v"],
  ["flyway-folders", "select count(b) = 0 from t"],
  ["node-pg-migrate", "to_regclass('t') is not null"],
  ["goose", "select count(b) = 0 from t"],
  ["dump-owner.sql", "select count(a) = 0 from t"],
])("after the migrations %j, %s", (MIGRATIONS, HOLDS) => {
  const project = open();
  return project.check({ args, env: { ...ownCache(project), MIGRATIONS, HOLDS }, code: 0 });
});

it.each(["file", "variable"])(
  "a command migrates again once a %s that it reads has changed",
  async (input) => {
    const project = open();
    const env = { ...ownCache(project), MIGRATE: "node seed.mjs", HOLDS: "select balance >= 0 from account" };
    function seeded(balance: number) {
      if (input === "file") project.write("seed.json", { balance });
      return { args, env: { ...env, ...(input === "variable" && { BALANCE: `${balance}` }) } };
    }
    await project.check({ ...seeded(5), code: 0 });
    // Another process has only the cache on disk.
    await project.check({
      ...seeded(-5),
      node: NODE,
      code: 1,
      anomaly: "invariant of ask: invariant violation",
    });
  },
);
