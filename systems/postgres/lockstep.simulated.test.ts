/** The real PostgreSQL in the simulator. */
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect as dial } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import pg from "pg";
import { afterAll, describe, expect, it, vi } from "vitest";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { NODE, type Scene, simulate } from "../testing/simulate.ts";
import { postgres } from "./service.ts";
import { directoryWith } from "./testing/directory.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-lockstep-"));
vi.stubEnv("XDG_CACHE_HOME", join(home, "cache"));
afterAll(() => rmSync(home, { recursive: true }));

const db = postgres({
  schema: "create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)",
});

async function connect({ url }: Scene): Promise<pg.Client> {
  const client = new pg.Client(url).on("error", () => {});
  await client.connect();
  return client;
}

async function rows(scene: Scene, sql: string): Promise<unknown[][]> {
  const client = await connect(scene);
  return (await client.query({ text: sql, rowMode: "array" }).finally(() => client.end())).rows;
}

const codeOf = (query: Promise<unknown>): Promise<string> =>
  query.then(
    () => "ok",
    (error) => error.code ?? error.message,
  );

describe("a session", () => {
  it("has stock settings, and text in UTF-8 that sorts as English", async () => {
    const sql =
      "select current_setting('max_connections'), current_setting('deadlock_timeout'), upper('žluť'), 'a' < 'B'";
    expect((await simulate(db, (scene) => rows(scene, sql))).value).toEqual([["100", "1s", "ŽLUŤ", true]]);
  });

  it("sleeps and times out in virtual time", async () => {
    const { value } = await simulate(db, async (scene) => {
      const client = await connect(scene);
      await client.query("select pg_sleep(100)");
      const slept = scene.elapsed();
      await client.query("set statement_timeout = '7s'");
      return [
        await codeOf(client.query("select pg_sleep(100)")),
        slept / 1_000,
        (scene.elapsed() - slept) / 1_000,
      ];
    });
    expect(value).toEqual(["57014", expect.closeTo(100, 0), expect.closeTo(7, 0)]);
  });

  it("is cancelled by a cancel request, and ended by another session", async () => {
    const { value } = await simulate(db, async (scene) => {
      const client = await connect(scene);
      const { processID, secretKey } = client as unknown as { processID: number; secretKey: number };
      const cancelled = codeOf(client.query("select pg_sleep(100)"));
      await scene.sleep(50);
      const request = Buffer.alloc(16);
      for (const [i, word] of [16, 80_877_102, processID, secretKey].entries())
        request.writeInt32BE(word, 4 * i);
      await once(dial(client.port, client.host).end(request).resume(), "close");
      const first = await cancelled;
      const ended = codeOf(client.query("select pg_sleep(100)"));
      await rows(scene, `select pg_terminate_backend(${processID})`);
      return [first, await ended, scene.elapsed() < 1_000];
    });
    expect(value).toEqual(["57014", "57P01", true]);
  });

  it("is notified while it is idle", async () => {
    const { value } = await simulate(db, async (scene) => {
      const listener = await connect(scene);
      await listener.query("listen jobs");
      const [[message]] = await Promise.all([
        once(listener, "notification"),
        rows(scene, "notify jobs, 'new'"),
      ]);
      return message.payload;
    });
    expect(value).toBe("new");
  });

  it("loses a deadlock, or wins it", async () => {
    const { value } = await simulate(db, async (scene) => {
      const clients = [await connect(scene), await connect(scene)];
      for (const [i, client] of clients.entries())
        await client.query(`begin; update t set n = 1 where id = ${i + 1}`);
      return Promise.all(
        clients.map((client, i) => codeOf(client.query(`update t set n = 1 where id = ${2 - i}`))),
      );
    });
    expect(value.sort()).toEqual(["40P01", "ok"]);
  });

  it("gives up its locks when its client vanishes", async () => {
    const { value } = await simulate(db, async (scene) => {
      const client = await connect(scene);
      await client.query("begin; update t set n = 1");
      const blocked = rows(scene, "update t set n = n + 2 returning n");
      await scene.sleep(100);
      client.connection.stream.destroy();
      return blocked;
    });
    expect(value).toEqual([[2], [2]]);
  });

  it("moves more than the sockets hold, also while it is blocked", async () => {
    const { value } = await simulate(db, async (scene) => {
      const client = await connect(scene);
      const text = "x".repeat(3_000_000);
      const echoed = (await client.query("select $1::text as text", [text])).rows[0].text === text;
      client.connection.stream.pause();
      const many = client.query("select repeat('y', 1000) from generate_series(1, 20000)");
      await scene.sleep(1_000);
      const waits = await rows(
        scene,
        "select wait_event from pg_stat_activity where query like 'select repeat%'",
      );
      client.connection.stream.resume();
      return [echoed, waits, (await many).rowCount];
    });
    expect(value).toEqual([true, [["ClientWrite"]], 20_000]);
  });

  it("cannot start programs, and ends the run if it looks at files", async () => {
    const { value } = await simulate(db, (scene) => codeOf(rows(scene, "copy t to program 'cat'")));
    expect(value).toBe("42501");
    const looking = simulate(db, (scene) => codeOf(rows(scene, "select pg_stat_file('PG_VERSION')")));
    await expect(looking).rejects.toThrow(/a client of db-1 uses the function pg_stat_file/);
  });
});

describe("the node", () => {
  it.each(["kill", "stop"] as const)("keeps what was committed over a %s, and no more", async (how) => {
    const remains = join(home, how);
    const { value, nodeEnds } = await simulate(
      db,
      async (scene) => {
        await rows(scene, "update t set n = 5 where id = 1");
        await (await connect(scene)).query("begin; update t set n = 6 where id = 2");
        await scene.restart(how);
        return rows(scene, "select n from t order by id");
      },
      { remains },
    );
    expect([value, nodeEnds]).toEqual([[[5], [0]], []]);
    const log = readFileSync(join(remains, `${NODE}.log`), "utf8");
    expect(log.includes("automatic recovery in progress")).toBe(how === "kill");
  });

  it("is silent while paused, and reads its host's clock", async () => {
    const { value } = await simulate(db, async (scene) => {
      const client = await connect(scene);
      await scene.can.clocks.jump(NODE, 3_600 * SECOND);
      await scene.can.processes.pause(NODE);
      const reply = client
        .query("select now()")
        .then(({ rows }) => [scene.elapsed(), rows[0].now - Date.now()]);
      await scene.sleep(5_000);
      await scene.can.processes.resume(NODE);
      return (await reply).map((ms) => Math.round(ms / 1_000));
    });
    expect(value).toEqual([5, 3_600]);
  });

  it("crashes when a backend does", async () => {
    const { nodeEnds, verdicts } = await simulate(db, async (scene) => {
      // The function takes the number for a pointer.
      await rows(scene, "create function crash(bigint) returns int as 'textlen' language internal");
      await codeOf(rows(scene, "select crash(8)"));
      await scene.sleep(100);
    });
    expect(nodeEnds).toMatchObject([
      { node: NODE, kind: "crash", reason: expect.stringContaining("signal") },
    ]);
    expect(verdicts).toContainEqual(expect.objectContaining({ checker: "logs", validity: "invalid" }));
  });

  it("repeats a seed, with autovacuum and parallel workers, and no other seed does", async () => {
    const script = async (scene: Scene): Promise<unknown> => {
      await rows(scene, "create table big as select g, random() from generate_series(1, 20000) g");
      const order: number[] = [];
      const update = (i: number) =>
        rows(scene, "update t set n = n + 1 from pg_sleep(0.01)").then(() => order.push(i));
      await Promise.all([1, 2, 3, 4, 5].map(update));
      await scene.sleep(130_000);
      const client = await connect(scene);
      await client.query(
        "set parallel_setup_cost = 0; set parallel_tuple_cost = 0; set min_parallel_table_scan_size = 0",
      );
      return [
        order,
        (await client.query("explain analyze select * from big")).rows,
        await rows(
          scene,
          "select random(), gen_random_uuid(), pg_backend_pid(), txid_current(), clock_timestamp()",
        ),
        await rows(scene, "select autoanalyze_count from pg_stat_user_tables where relname = 'big'"),
      ];
    };
    const [first, second] = [await simulate(db, script), await simulate(db, script)];
    expect([second.value, second.traceHash]).toEqual([first.value, first.traceHash]);
    expect(JSON.stringify(first.value)).toMatch(/Workers Launched: 2.*\[\["1"\]\]\]$/);
    expect((await simulate(db, script, { seed: 2 })).value).not.toEqual(first.value);
  });
});

describe("migrations", () => {
  it("apply as their tools apply them", async () => {
    vi.stubEnv("FLYWAY_PLACEHOLDERS_N", "1");
    // Only a transaction can lock a table, and none can hold a procedure's commit.
    const add = (n: unknown): string => `lock t; insert into t values (${n})`;
    const alone = "do $$ begin commit; end $$;";
    const migrations = [
      {
        "V1__a.sql": add(`\${n}`),
        "V2__b.sql": "create index concurrently on t (n)",
        "V3__c.sql": alone,
        "V3__c.sql.conf": "executeInTransaction=false",
      },
      {
        "1_a.sql": `-- +goose Up\n-- +goose StatementBegin\n${add(2)}\n-- +goose StatementEnd\n-- +goose ENVSUB ON\n${add(`\${UNSET:-3}`)};\n-- +goose Down\ndrop table t;`,
        "2_b.sql": `-- +goose NO TRANSACTION\n-- +goose Up\n${alone}`,
      },
      {
        "1_a.sql": `-- migrate:up\n${add(4)}\n-- migrate:down\ndrop table t;\n-- migrate:up transaction:false\n${alone}`,
      },
      { "1_a/up.sql": add(5), "2_b/up.sql": alone, "2_b/metadata.toml": "run_in_transaction = false" },
      {
        "0000_a.sql": `${add(6)}--> statement-breakpoint\n${add(7)}`,
        "1_b.up.sql": `-- no-transaction\n${alone}`,
      },
      {
        "log.sql": `--liquibase formatted sql\n--property name:n value:8
--changeset a:1\n${add(`\${n}`)}\n--rollback drop table t;
--changeset a:2 dbms:oracle\n${add(0)}
--changeset a:3 endDelimiter:/ runInTransaction:false\n${alone}\n/
--changeset a:4 failOnError:false\n${add(0)}; nonsense
--changeset a:5\n--preconditions onFail:MARK_RAN\n--precondition-sql-check expectedResult:0 select count(*) from t\n${add(0)}
--changeset a:6\n--precondition-sql-check expectedResult:8 select count(*) from t\n${add(9)}`,
      },
      {
        "1.sql": `\\ir parts/a.sql\n\\copy t from '${directoryWith({ rows: "n\r\n11" })}/rows' csv header\nset search_path = ''`,
        "2.sql": "create type e as enum (); alter type e add value 'a'; select 'a'::e",
        "parts/a.sql": "insert into t values (10)",
      },
    ].map(directoryWith);
    const service = postgres({ schema: "create table t (n int)", migrations });
    const { value } = await simulate(service, (scene) => rows(scene, "select n from t"));
    expect(value.flat()).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11]);
  });

  it("restore what pg_dump wrote, whose grants and policies bind the user", async () => {
    const dump = join(home, "dump.sql");
    const schema = `create table t (id serial primary key, text text); alter table t owner to postgres;
      insert into t (text) values ('it''s ž'), ('hidden'); grant select on t to "my app";
      alter table t enable row level security; create policy first on t to "my app" using (id = 1)`;
    await simulate(
      postgres({ schema, migrate: `pg_dump --clean --schema public >${dump}`, migrateInputs: [] }),
      async () => {},
    );
    const service = postgres({ migrations: dump, user: "my app", settings: { timezone: "Asia/Tokyo" } });
    const { value } = await simulate(service, async (scene) => [
      await rows(scene, "select text, current_setting('timezone') from t"),
      await codeOf(rows(scene, "delete from t")),
    ]);
    expect(value).toEqual([[["it's ž", "Asia/Tokyo"]], "42501"]);
  });
});

describe("the template", () => {
  it("keeps the keepalives that a command has set, so a silent client loses its lock", async () => {
    const sql = [
      "alter database postgres set tcp_keepalives_idle = 5",
      "alter role faultline set tcp_keepalives_interval = 1",
      "alter system set tcp_keepalives_count = 2",
    ];
    const service = postgres({
      migrate: ["psql", ...sql.flatMap((each) => ["-c", each])],
      migrateInputs: [],
    });
    const { value } = await simulate(service, async (scene) => {
      await (await connect(scene)).query("select pg_advisory_lock(1)");
      const cut = await scene.can.links.inject(
        [
          [NODE, "clients"],
          ["clients", NODE],
        ],
        { cut: true },
      );
      await scene.sleep(9_000);
      await cut.heal();
      return rows(scene, "select pg_try_advisory_lock(1)");
    });
    expect(value).toEqual([[true]]);
  });

  it("is the same when it is built again, with its times and random values", async () => {
    const schema =
      "select pg_sleep(0.05); create table seeded as select now() as at, random(), gen_random_uuid()";
    const program = `const pool = new (require("pg").Pool)({ connectionString: process.env.DATABASE_URL });
      pool.query("insert into seeded values ($1, $2, $3)", [new Date(), Math.random(), crypto.randomUUID()]).then(() => pool.end());`;
    const service = postgres({ schema, migrate: [process.execPath, "-e", program], migrateInputs: [] });
    const read = async (cache: string): Promise<unknown> => {
      vi.stubEnv("XDG_CACHE_HOME", join(home, cache));
      return (await simulate(service, (scene) => rows(scene, "select *, at < now() from seeded"))).value;
    };
    const first = await read("other");
    expect(await read("cache")).toEqual(first);
    const row = [expect.any(Date), expect.any(Number), expect.any(String), true];
    expect(first).toEqual([row, row]);
  });

  it("runs a command once for the same inputs, after the files", async () => {
    const directory = join(home, "migrations");
    mkdirSync(directory);
    writeFileSync(join(directory, "1.sql"), "create table notes (text text)");
    const [note, count] = [join(home, "note"), join(home, "count")];
    const program = `const fs = require("node:fs"), pool = new (require("pg").Pool)({ connectionString: process.env.DATABASE_URL });
      fs.appendFileSync(process.argv[2], "x");
      pool.query("insert into notes values ($1)", [fs.readFileSync(process.argv[1], "utf8")]).then(() => pool.end());`;
    const migrate = [process.execPath, "-e", program, note, count];
    const service = postgres({ migrations: directory, migrate, migrateInputs: [note] });
    const read = async (text: string): Promise<unknown> => {
      writeFileSync(note, text);
      return (await simulate(service, (scene) => rows(scene, "select * from notes"))).value;
    };
    expect([await read("a"), await read("a"), await read("b")]).toEqual([[["a"]], [["a"]], [["b"]]]);
    expect(readFileSync(count, "utf8")).toBe("xx");
  });

  it.each([
    [{ schema: "select 1;\ncreate tabel t ()" }, /schema failed:\n.*:2: ERROR: +syntax error/],
    [{ migrate: "echo no luck; exit 3" }, /exit code 3\)\n +no luck/],
    [{ bin: "/nowhere" }, /\/nowhere\/postgres is missing; run apt-get install postgresql$/],
  ])("is not built of %o", async (options, message) => {
    await simulate(postgres(), async () => {});
    const cached = (): string[] =>
      readdirSync(join(home, "cache/faultline/prepared")).filter((name) => !name.endsWith(".cjs"));
    const before = cached();
    const error = await simulate(postgres(options), async () => {}).catch((thrown: unknown) => thrown);
    expect(error).toBeInstanceOf(UsageError);
    expect(String(error)).toMatch(message);
    expect(cached()).toEqual(before);
  });
});
