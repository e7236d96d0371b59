import { expect, it } from "vitest";
import { reasonOfExit } from "./logged-errors.ts";
import { namedStackAt, ownFrames, stackAt } from "./logged-stacks.ts";

const GO = `panic: gone

goroutine 7 [running]:
panic({0x6a, 0x7b})
\t/usr/local/go/src/runtime/panic.go:884 +0x212
go.etcd.io/etcd/client/v3.(*kv).Get(0x0)
\t/go/pkg/mod/go.etcd.io/etcd/client/v3@v3.5.16/kv.go:120 +0x1d
main.onError(...)
\t/app/error.go:12
created by main.main in goroutine 1
\t/app/main.go:30 +0x25

goroutine 1 [sleep]:
main.main()
\t/app/main.go:31 +0x25`;

const PYTHON = `Traceback (most recent call last):
  File "/app/app.py", line 30, in sell
    load()
  File "/app/db.py", line 12, in load
    connect()
  File "/app/.venv/lib/python3.11/site-packages/redis/client.py", line 5, in connect
    raise ConnectionError("gone")
ConnectionError: gone
closing the pool failed`;

const JAVA = `java.sql.SQLException: gone
\tat org.mariadb.jdbc.Driver.connect(Driver.java:89)
\tat java.sql/java.sql.DriverManager.getConnection(DriverManager.java:681)
\tat com.shop.Tickets.connect(Tickets.java:12)`;

const NODE = `Error: gone
    at Client.query (/app/node_modules/pg/client.js:1:1)
    at node:internal/timers:1:1
    at async file:///app/api.mjs:12:3 {`;

it.each([
  ["panic: gone", GO, "/app/error.go:12,/app/main.go:30"],
  ["ConnectionError: gone", PYTHON, "/app/db.py:12,/app/app.py:30"],
  ["java.sql.SQLException: gone", JAVA, "Tickets.java:12"],
  ["Error: gone", NODE, "/app/api.mjs:12"],
  [
    "Error: grey",
    "Error: grey\n    at load \x1b[90m(/app/\x1b[39mdb.js:7:1\x1b[90m)\x1b[39m",
    "/app/db.js:7",
  ],
])("finds %s and the user's lines", (error, text, lines) => {
  const log = text.split("\n");
  const sites = ownFrames(stackAt(log, log.indexOf(error)));
  expect([reasonOfExit(log), sites.map(({ file, line }) => `${file}:${line}`).join()]).toEqual([
    error,
    lines,
  ]);
});

it("keeps the frames of Java that have no line, without those that only make the exception", () => {
  const log = [
    "Caused by: ERROR XSDG2: Invalid checksum",
    "\tat org.db.Errors.newException(Unknown Source)",
    "\tat org.db.Page.validate(Unknown Source)",
    "\tat org.db.Page.load(Page.java)",
    "\tat java.base/java.security.AccessController.doPrivileged(AccessController.java:569)",
  ];
  expect(namedStackAt(log, 0)).toEqual({
    frames: [
      "org.db.Page.validate (Unknown Source)",
      "org.db.Page.load (Page.java)",
      "java.security.AccessController.doPrivileged (AccessController.java:569)",
    ],
    functions: ["org.db.Page.validate", "org.db.Page.load"],
  });
});
