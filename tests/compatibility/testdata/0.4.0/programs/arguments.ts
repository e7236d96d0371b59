/** The arguments and results that the library gained. */
import { defineSystem, digestOfInputs, durableRegisters, etcd, type Interrupted, mariadb, type Omissions, parsePlan, postgresClients, redisClients, type Scope, type suite } from "faultline";

export const plan = parsePlan({
  bootSeed: 2,
  faultDuration: 1,
  maxFaultDuration: 2,
  faultSchedule: [{ at: 1, fault: "kill", target: "leaders", duration: 1 }],
  availability: { minority: false },
});

export const sql = defineSystem({
  name: "sql",
  ports: [5432],
  program: () => ({ command: ["postgres"] }),
  syncsDirectories: true,
  ...postgresClients({ user: "root", password: "secret", database: "shop", isolation: "repeatable-read", forUpdate: true }),
  ready: ({ connection }) => connection.query("select ?", [1]),
});

export const redis = redisClients({ user: "app", password: "secret", wait: 1, lockMs: 500 });

export const services = {
  db: mariadb({ schema: "create table t (n int)" }),
  store: etcd({ tls: "mutual", tokenTtlSeconds: 60, users: { app: { password: "secret" } } }),
};

export const digest = (): string => digestOfInputs(["node", "migrate.js"], ["migrations"]);

export const { readBack, checkers } = durableRegisters({ nodes: ["n1"] }, { f: "read", value: null }, ({ f, input, output }) =>
  f === "write" ? { writes: input } : { reads: output },
);

export const omissions: Omissions = { notTried: [{ what: "refund", why: "not written", detail: "no route", remedy: "add it", kind: "operation" }] };

export const counts = ({ checked }: Scope): [string, string, number][] => checked.map(({ kind, what, count }) => [kind, what, count]);

export const soFar = (error: Interrupted): unknown => error.outcome;

export function history({ commit, overrides = [], tracked = [] }: Awaited<ReturnType<typeof suite>>): (string | undefined)[] {
  return [commit?.hash, ...overrides, ...tracked.flatMap(({ regressed, appeared }) => [regressed?.gone, appeared?.after?.hash, appeared?.at.hash])];
}
