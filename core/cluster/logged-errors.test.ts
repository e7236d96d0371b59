import { expect, it } from "vitest";
import { reasonOfExit, stackOfExit } from "./logged-errors.ts";

const shutdown = Array.from({ length: 30 }, (_, i) => `[INFO] error reporter ${i} has shut down`);

it.each([
  ["Error: gone", ["Error: gone", "    at onError (a.js:1:1)", "closing the pool failed"]],
  ["ERROR [Pool] gone", ["2030-01-31T02:00:00.000Z \u001b[31mERROR\u001b[39m [Pool] gone"]],
  ["[ERROR] agent: gone", ["    2030-01-31T02:00:00.000Z [ERROR] agent: gone"]],
  [
    "fatal: exiting: gone",
    ['{"level":60,"err":{"message":"gone"},"msg":"exiting"}', '{"level":50,"msg":"x"}'],
  ],
  ["TypeError: gone", ["Uncaught exception", "TypeError: gone"]],
  ["ReplyError: gone", ["Unhandled Rejection at: Promise {", "  <rejected> ReplyError: gone"]],
  ["read ECONNRESET", ["read ECONNRESET", '{"level":30,"msg":"0 failed"}', "{broken"]],
  [shutdown[29], []],
])("finds %s before the lines of a shutdown", (reason, lines) => {
  expect(reasonOfExit(["started", ...lines, ...shutdown])).toBe(reason);
});

it.each([
  [
    "Go",
    `panic: log not found
goroutine 7 [running]:
log.Panicf({0x1, 0x2}, {0x0, 0x0, 0x0})
\t/usr/lib/go/src/log/log.go:395 +0x67
github.com/hashicorp/raft.(*Raft).processLogs(0xc0, 0x1a)
\t/go/raft/raft.go:1190 +0x5c5
main.main()
\t/app/main.go:12 +0x1d
goroutine 1 [select]:
main.other()
\t/app/main.go:40 +0x1d`,
    "raft.(*Raft).processLogs (/go/raft/raft.go:1190)",
    ["raft.(*Raft).processLogs", "main.main"],
  ],
  [
    "Java",
    `Exception in thread "main" java.lang.IndexOutOfBoundsException: Index 3
\tat java.base/java.util.ArrayList.get(ArrayList.java:427)
\tat org.apache.Log.termAt(Log.java:31)`,
    "java.util.ArrayList.get (ArrayList.java:427)",
    ["org.apache.Log.termAt"],
  ],
  [
    "Python",
    `Traceback (most recent call last):
  File "/app/kv.py", line 9, in <module>
    tick()
  File "/usr/lib/python3/dist-packages/pysyncobj/syncobj.py", line 70, in tick
    log[3]
IndexError: list index out of range`,
    "tick (/usr/lib/python3/dist-packages/pysyncobj/syncobj.py:70)",
    ["tick", "<module>"],
  ],
])("reads the stack with which a program in %s has exited", (_, log, top, functions) => {
  const stack = stackOfExit(["starting", ...log.split("\n")]);
  expect([stack.frames[0], stack.functions]).toEqual([top, functions]);
});
