import { expect, it } from "vitest";
import { MysqlSession } from "./mysql.ts";
import { packetOf } from "./mysql-packets.ts";

const WRITE = "update t set a = 'x'";

it.each([
  [["begin", WRITE, WRITE], true],
  [["SET autocommit=0", WRITE, "select a from t for update"], true],
  [["begin", `-- name: Move :exec\n${WRITE}`, `/* Bob's */ ${WRITE}`], true],
  [["begin", WRITE, "rollback to savepoint s", WRITE], true],
  [[WRITE, WRITE], false],
  [["begin", WRITE], false],
  [["begin", WRITE, "# done\ncommit", WRITE], false],
  [["begin", WRITE, "select a from t -- not for update"], false],
  [["begin", WRITE, "select a from t for update skip locked"], false],
])("the last of %j can deadlock: %s", (statements, can) => {
  const session = new MysqlSession();
  const failures = statements.map((source) =>
    session.request({ source, frame: Buffer.alloc(0), isAlone: true }),
  );
  expect("1213" in failures.at(-1)).toBe(can);
});

it.each([
  ["select @@read_only", true],
  ["select a from t", false],
])("%s, if it was prepared earlier, may get past a demotion: %s", (source, may) => {
  const session = new MysqlSession();
  session.rewrite("client", packetOf(0, `\x16${source}`));
  session.demote();
  session.request({ source, frame: packetOf(0, "\x17"), isAlone: true });
  expect(session.loophole !== undefined).toBe(may);
});
