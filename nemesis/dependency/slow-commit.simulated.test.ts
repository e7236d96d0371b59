/** A held statement is invisible while later ones commit, and its caller sees what it would see without the fault. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineSystem, defineWorkload, mariadb, postgres, runPlan } from "faultline";
import { afterAll, beforeAll, expect, it } from "vitest";

const store = mkdtempSync(join(tmpdir(), "faultline-slow-commit-"));
afterAll(() => rmSync(store, { recursive: true, force: true }));

const INSERT = "insert into t (n) values (1)";
const STATE = "select row_count(), last_insert_id(), @@autocommit, @@in_transaction, @@warning_count";
const MANY = "insert into t (n) select seq from seq_1_to_300 returning n";
const FUNCTIONS = `create table locked as select 1 as n;
  create function lock_row(int) returns int language sql as 'select n from locked for update';
  create function lock_and_miss(int) returns int language sql as 'select lock_row(1); update locked set n = 2 where n = 5; select 1';
  create function append(int) returns int language plpgsql as 'begin ${INSERT}; return 1; end'`;
const HELD = true;
/** The rows are held, but their commit fails, so the fault has no hit. */
const FAILS_LATE = [!HELD, true];

/** The statements, and whether the fault holds the first commit among them. A list is prepared, with its values. */
const CASES = [
  ["postgres", [`${INSERT} returning id`, "select lastval()"], HELD],
  ["postgres", [["insert into t (n) values ($1) returning id", [1]]], HELD],
  ["postgres", [`${INSERT}; update t set n = 2 -- the end`], HELD],
  ["postgres", ["begin", INSERT, "commit"], HELD],
  ["postgres", ["begin", ["insert into t (n) values ($1)", [1]], { text: "commit", name: "c" }], HELD],
  ["postgres", ["insert into t (n) values (1), (1)", "select 1"], ...FAILS_LATE],
  ["postgres", ["insert into t (m) values (1)", "select 1"], !HELD],
  ["postgres", [["insert into t (n) values (1 / $1)", [0]], "select 1"], !HELD],
  ["postgres", ["begin", INSERT, "rollback", "delete from t where n = 5"], !HELD],
  ["postgres", [["insert into t (n) values ($1), ($1)", [1]], "select 1"], ...FAILS_LATE],
  ["postgres", [["update t set n = 2 where n = $1", [5]]], !HELD],
  ["postgres", ["select 1; update t set n = 2"], !HELD],
  ["postgres", [["with d as (delete from t where n = $1 returning n) select * from d", [5]]], !HELD],
  ["postgres", [[`with i as (${INSERT} returning n) select n + $1 from i`, [5]]], HELD],
  ["postgres", ["begin", "update t set n = 2", "commit"], !HELD],
  ["postgres", ["begin", "savepoint s", INSERT, "rollback to s", "commit"], !HELD],
  ["postgres", ["begin", INSERT, "savepoint s", "rollback to s", "commit"], HELD],
  ...[
    ["append", HELD],
    ["abs", !HELD],
    ["lock_row", !HELD],
    ["lock_and_miss", !HELD],
  ].flatMap(([name, isHeld]) => [
    ["postgres", [`select ${name}(1)`], isHeld],
    ["postgres", [[`select ${name}($1::int)`, [1]]], isHeld],
    ["postgres", ["begin", `select ${name}(1)`, "commit"], isHeld],
  ]),
  ["postgres", ["begin", "select append(1)", { text: "commit", name: "c" }], HELD],
  ["mariadb", ["begin", "select * from t for update", "delete from t where n = 5", "commit"], !HELD],
  ["mariadb", ["insert into t (n) values (1), (2)", STATE], HELD],
  [
    "mariadb",
    [
      ["insert into t (n) values (?)", [1]],
      [`${STATE}, ?`, [1]],
    ],
    HELD,
  ],
  ["mariadb", [MANY, STATE], HELD],
  ["mariadb", ["insert ignore into t (n) values ('1x')", "show warnings"], HELD],
  ["mariadb", ["begin", INSERT, "commit", STATE], HELD],
  ["mariadb", ["set autocommit = 0", INSERT, "commit", STATE], HELD],
  ["mariadb", ["insert into t (n) values (1), (1)", STATE], !HELD],
  ["mariadb", ["/*!40101 set autocommit = 0 */", INSERT, "rollback", STATE], !HELD],
  ["mariadb", ["delete from t where n = 5", STATE], !HELD],
  ["mariadb", ["create or replace table m (n int) engine = myisam", "insert into m values (1)"], !HELD],
].map(([server, statements, isHeld, isDelayed = isHeld]) => ({
  server,
  statements,
  isHeld,
  isDelayed,
  seen: [],
}));

let heals = [];

beforeAll(async () => {
  const workload = defineWorkload({
    name: "cases",
    operations: ({ read }) => ({
      run: read({ run: async ({ http }, { i }) => void CASES[i].seen.push(await http.post("/", CASES[i])) }),
    }),
  });
  const system = defineSystem({
    name: "caller",
    services: {
      pg: postgres({ schema: FUNCTIONS }),
      maria: mariadb(),
      api: {
        ports: [8080],
        program: ({ services: { pg, maria } }) => ({
          command: ["node", fileURLToPath(new URL("testdata/commits.cjs", import.meta.url))],
          env: { POSTGRES: pg.url, MARIADB: maria.url },
        }),
      },
    },
    workloads: [workload],
  });
  const script = CASES.flatMap(({ isHeld }, i) => {
    const run = { thread: 0, f: "run", value: { i } };
    const start = { f: "start-slow-commit", value: { nth: 1, delayMs: 400 } };
    return [
      [0, run],
      [0.9, start],
      [1, run],
      // A statement that is not to be held must not pass the fault on to the other connection.
      [isHeld ? 1.8 : 1.19, { f: "heal-slow-commit" }],
    ].map(([at, step]) => ({
      ...step,
      at: 1 + 2 * i + at,
    }));
  });
  const { history } = await runPlan(
    { system, place: "simulated", script, seed: 1, faults: ["slow-commit"] },
    { store },
  );
  heals = history.nemesis.filter(({ f, type }) => f === "heal-slow-commit" && type === "ok");
}, 600_000);

it.each(CASES.map((each, i) => [each.server, each.statements, i]))("%s: %j", (_server, _statements, i) => {
  const { isHeld, isDelayed, seen } = CASES[i];
  const [plain, slow] = seen;
  expect(slow.results).toEqual(plain.results);
  expect(slow.isDelayed).toBe(isDelayed);
  expect(heals[i].value.hits).toBe(Number(isHeld));
  // The other connection's row has the highest id, and is the only one that is visible.
  if (isHeld) expect(plain.visible.length).toBeGreaterThan(1);
  expect(slow.visible).toEqual(isHeld ? plain.visible.slice(-1) : plain.visible);
});
