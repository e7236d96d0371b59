import { expect, it } from "vitest";
import { guestPath, guestWord, hostPath } from "./host-paths.ts";

it.each([
  ["C:\\", "C:\\my app\\a.js", "/my app/a.js"],
  ["C:\\", "C:\\", "/"],
  ["C:\\", "D:\\lib\\a.js", "/D:/lib/a.js"],
  ["\\\\server\\share\\", "\\\\server\\share\\a.js", "/a.js"],
  ["/", "/C:/odd\\name", "/C:/odd\\name"],
  ["C:\\", "node:fs", "node:fs"],
])("under %s, a guest sees %s at %s", (root, host, guest) => {
  expect([guestPath(host, root), guestPath(guest, root)]).toEqual([guest, guest]);
  expect([hostPath(guest, root), hostPath(host, root)]).toEqual([host, host]);
});

it.each([
  ["--config=c:\\app\\kv.json", "--config=/app/kv.json"],
  ["\\var\\n1\\wal", "/var/n1/wal"],
  ["\\d+\\w", "\\d+\\w"],
  ["x://host", "x://host"],
  ['console.log("a:\\n")', 'console.log("a:\\n")'],
])("on Windows, the word %s becomes %s", (word, expected) => {
  expect(guestWord(word, "/var/n1", "C:\\")).toBe(expected);
});
