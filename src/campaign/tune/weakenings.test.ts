import { expect, it } from "vitest";
import { z } from "zod";
import { defineSystem } from "../../../systems/define.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { postgres } from "../../../systems/postgres/service.ts";
import { builtins } from "../../registry.ts";
import { resolve } from "../../run/resolve.ts";
import { planOf } from "../../settings/spellings.ts";
import { givenUpBy } from "./weakenings.ts";

// The workload is named, since finding the defaults would ask whether the servers are installed.
const lost = (settings): string[] =>
  givenUpBy(
    parsePlan(
      planOf(
        [{ workload: /postgres|mariadb/.test(settings.system) ? "append" : "register" }, settings],
        "test",
      ),
    ),
    builtins,
  ).map(({ path, guarantee }) => `${path}: ${guarantee}`);

it.each([
  [{}, "raftkv.readMode", "lease", "linearizability"],
  [{}, "raftkv.leaseCheckpoints", false, "lease expiry"],
  [{}, "bug", "any", "correctness"],
  [{ "workloadOptions.staleRead": 0 }, "workloadOptions.staleRead", 3, "linearizability"],
  [{ workload: "set" }, "workloadOptions.serializable", true, "linearizability"],
  [{ system: "etcd" }, "etcd.flags", ["--unsafe-no-fsync", "--log-level", "warn"], "durability"],
  [{ system: "etcd" }, "etcd.flags", ["-unsafe-no-fsync=1"], "durability"],
  [{ system: "redis" }, "redis.persistence", "aof-everysec", "durability"],
  [{ system: "redis" }, "redis.fencing", false, "mutual exclusion"],
  [{ system: "postgres" }, "postgres.settings", { fsync: false }, "durability"],
  [{ system: "postgres" }, "postgres.settings", { synchronous_commit: "off" }, "durability"],
  [{ system: "postgres", nodes: 2 }, "postgres.synchronous", false, "durability"],
  [{ system: "postgres" }, "postgres.isolation", "read-committed", "serializability"],
  [{ system: "mariadb" }, "mariadb.isolation", "repeatable-read", "serializability"],
  [{ system: "zookeeper" }, "zookeeper.forceSync", false, "durability"],
  [{ system: "zookeeper", workload: "register" }, "zookeeper.read", "local", "linearizability"],
])("with %j, %s=%j gives up %s, and its default does not", (base, path, value, guarantee) => {
  expect(lost({ ...base, [path]: value })).toContain(`${path}: ${guarantee}`);
  expect(lost(base)).not.toContain(`${path}: ${guarantee}`);
});

it.each([
  {
    system: "etcd",
    "workloadOptions.staleRead": 0,
    "etcd.flags": ["--unsafe-no-fsync", "--unsafe-no-fsync=false", "--experimental-enable-lease-checkpoint"],
  },
  {
    system: "postgres",
    nodes: 1,
    "postgres.synchronous": false,
    "postgres.settings": { fsync: "on", synchronous_commit: "local" },
  },
])("%j gives up nothing", (settings) => {
  expect(lost(settings)).toEqual([]);
});

it("reads the options of a user's system, and those of its services", () => {
  const givesUp = (fsync) => !fsync && { guarantee: "durability", risk: "writes may be lost" };
  const own = defineSystem({
    name: "own",
    options: z.object({ fsync: z.boolean().meta({ givesUp }).default(true) }),
    services: { db: postgres(), api: { ports: [80], program: () => ({ command: ["api"] }) } },
    clients: { register: () => ({}) },
  });
  const registry = { ...builtins, systems: [own] };
  const plan = { system: "own", own: { fsync: false }, services: { db: { settings: { fsync: "off" } } } };
  const paths = givenUpBy(resolve({ ...plan, place: "processes", faults: [] }, registry), registry).map(
    ({ path }) => path,
  );
  expect(paths).toEqual(["own.fsync", "services.db.settings"]);
});
