import { expect, it } from "vitest";
import { otherPlatformNote } from "./platform.ts";

const was = { processor: "A", files: { "/bin/server": "1", "/lib/libc.so": "2" } };

it.each([
  [
    { files: { "/bin/server": "3", "/lib/libc.so": "2" } },
    /version of server \(\/bin\/server with the hash 1; the file now has the hash 3\)\.$/,
  ],
  [
    { files: { "/opt/server": "3" } },
    /\/bin\/server with the hash 1; this run has \/opt\/server with the hash 3/,
  ],
  [{ processor: "B" }, /processor: A, and not B/],
])("names what differs in %j", (change, note) => {
  expect(otherPlatformNote(was, { ...was, ...change })).toMatch(note);
});

it.each([
  ["a moved program", was, { "/opt/server": "1", "/lib/libc.so": "2" }],
  ["a program that the replay did not start", was, { "/lib/libc.so": "2" }],
  ["a run without a platform", undefined, {}],
  ["a damaged record", { files: 1 }, {}],
])("says nothing of %s", (_, stored, files) => {
  expect(otherPlatformNote(stored, { ...was, files })).toBeUndefined();
});
