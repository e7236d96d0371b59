import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { DefiniteError } from "../../core/client.ts";
import type { ClientContext } from "../../core/system.ts";
import { systemTest } from "../../core/testing/thorough.ts";
import { builtins } from "../../src/registry.ts";
import { assemble } from "../../src/run/assemble.ts";
import { resolve } from "../../src/run/resolve.ts";
import { definite as ofMariadb } from "../mariadb/connection.ts";
import { definite as ofPostgres } from "../postgres/connection.ts";
import { LEVELS, SERIALIZABLE, type SqlOptions } from "./levels.ts";
import { Session } from "./session.ts";

const page = readFileSync(new URL("../../docs/databases/sql.md", import.meta.url), "utf8");
const planOf = (system: string, options: object, more = {}) =>
  resolve({ system, [system]: options, faults: [], ...more });

describe("the model that is checked", () => {
  it.each(LEVELS)("at %s is the documented one", (isolation) => {
    const [postgres, mariadb] = ["postgres", "mariadb"].map(
      (system) => planOf(system, { isolation }).workloadOptions.consistency,
    );
    expect(page).toContain(`| \`${isolation}\` | \`${postgres}\` | \`${mariadb}\``);
  });

  it("follows the level under a workload's alias, and gives way to the plan's", () => {
    const options = { isolation: "repeatable-read", snapshotIsolation: true };
    expect(planOf("mariadb", options, { workload: "rw-register" }).workloadOptions).toEqual({
      consistency: "strong-snapshot-isolation",
    });
    const workloadOptions = { consistency: "serializable" };
    expect(planOf("mariadb", options, { workloadOptions }).workloadOptions).toEqual(workloadOptions);
    expect(planOf("mariadb", options, { workload: "bank" }).workloadOptions).toEqual({});
  });
});

// Elsewhere than on Linux, the backend is refused first.
systemTest.each([
  [
    "postgres",
    { bin: "/nowhere" },
    {},
    /\/nowhere\/postgres, which is not installed; .*install.* postgresql$/,
  ],
  ["mariadb", { binary: "/nowhere" }, {}, /is not installed; .*install.* mariadb-server$/],
])("%s says how to install %j", (system, options, more, message) => {
  expect(() => assemble(planOf(system, options, more), builtins)).toThrow(message);
});

it.each([
  ["postgres", {}, { nodes: 3 }, /use --nodes 1 or 2/],
  ["mariadb", {}, { nodes: 2 }, /use --nodes 1$/],
  ["postgres", { isolation: "snapshot" }, {}, /is not read-uncommitted or read-committed or/],
])("%s refuses %j %j", (system, options, more, message) => {
  expect(() => assemble(planOf(system, options, more), builtins)).toThrow(message);
});

describe("errors", () => {
  it("are definite as documented, and no others", () => {
    const rows = [...page.matchAll(/^\| `(\w+)` \| (\w{5}) \| (?:(\d+) )?`(\w+)`/gm)];
    expect(rows).toHaveLength(5);
    for (const [, system, code, errno, name] of rows)
      expect(system === "postgres" ? ofPostgres({ code }) : ofMariadb({ errno: Number(errno) })).toBe(
        `${code} ${name}`,
      );
    // Unknown completion, shutdown, a lost connection; an error during commit, a killed connection.
    for (const code of ["40003", "57P01", "08006", "ECONNRESET", undefined])
      expect(ofPostgres({ code })).toBeUndefined();
    for (const errno of [1180, 1927, -104, undefined]) expect(ofMariadb({ errno })).toBeUndefined();
  });

  /** What a transaction sends and throws if these statements fail with these codes. */
  async function attempt(failing: Record<string, string>) {
    const sent: string[] = [];
    const query = async (sql: string) => {
      sent.push(sql);
      if (sql in failing) throw Object.assign(new Error(sql), { code: failing[sql] });
      return [];
    };
    const database = {
      connect: async () => ({ query, close() {} }),
      guarantee: () => SERIALIZABLE,
      setLevel: (level: string) => level,
      onDuplicate: () => "",
      definite: ofPostgres,
    };
    const session = await Session.open(database, {
      options: { isolation: "read-committed" },
    } as ClientContext<SqlOptions>);
    const error = await session.transaction(() => session.query("work")).catch((thrown) => thrown);
    return [sent.join("; "), error instanceof DefiniteError];
  }

  it.each([
    [{ work: "40P01" }, "read committed; begin; work; rollback", true],
    [{ commit: "40001" }, "read committed; begin; work; commit; rollback", true],
    [{ commit: "57P01" }, "read committed; begin; work; commit", false],
    [{ work: "40001", rollback: "08006" }, "read committed; begin; work; rollback", false],
  ])("%j", async (failing, sent, isDefinite) => {
    expect(await attempt(failing)).toEqual([sent, isDefinite]);
  });
});
