import { expect, it } from "vitest";
import { PostgresSession } from "./postgres.ts";
import { queryOf } from "./postgres-frames.ts";

const STRICT = "set default_transaction_isolation = serializable";
const send = (session, source) => session.request({ source, frame: queryOf(source), isAlone: true });

it.each([
  [[], false],
  [[STRICT], true],
  [[STRICT, "set default_transaction_read_only = off", "show default_transaction_isolation"], true],
  [[STRICT, "discard all"], false],
  [[STRICT, "reset default_transaction_isolation"], false],
  [[STRICT, "set default_transaction_isolation to default"], false],
  [[STRICT, "select set_config('default_transaction_isolation', 'read committed', false)"], false],
  [["connect options=-c default_transaction_isolation=serializable", "reset all"], true],
  [["begin", STRICT, "commit"], true],
  [["begin", STRICT, "rollback"], false],
  [["begin", "set local default_transaction_isolation = serializable", "commit"], false],
])("after %j, an update can fail to serialize: %s", (statements, can) => {
  const session = new PostgresSession();
  for (const each of statements) send(session, each);
  expect("40001" in send(session, "update t set n = 1 where id = 1")).toBe(can);
});

it.each([
  ["select is_standby()", true],
  ["select not app.is_standby() as writable", true],
  ["select * from health($1)", true],
  ["select pg_catalog.pg_is_in_recovery()", false],
  ["select not pg_is_in_recovery()", false],
  ["select count(*), lower(name) from t where id in (1)", false],
])("%s may get past a demotion: %s", (sql, may) => {
  const session = new PostgresSession();
  send(session, sql);
  expect(session.loophole).toBeUndefined();
  session.demote();
  send(session, sql);
  expect(session.loophole !== undefined).toBe(may);
});
