import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { afterAll, expect, it } from "vitest";
import { piecesOf, textOf } from "./file-pieces.ts";
import { gunzipped } from "./gunzip.ts";
import { readHistory } from "./history-file.ts";
import { readJson } from "./stored-json.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-pieces-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

function fileWith(bytes, size) {
  const file = join(home, "file");
  fs.writeFileSync(file, bytes);
  if (size) fs.truncateSync(file, size);
  return file;
}

it("unpacks joined and padded gzip wherever its pieces end, and refuses a part of one", () => {
  const first = gzipSync("é".repeat(40));
  const bytes = Buffer.concat([first, gzipSync("end"), Buffer.alloc(3)]);
  const unpack = (...pieces) => [...textOf(gunzipped(pieces, 5))].join("");
  for (let at = 1; at < bytes.length; at++) {
    expect(unpack(bytes.subarray(0, at), bytes.subarray(at))).toBe(`${"é".repeat(40)}end`);
    if (at < first.length) expect(() => unpack(bytes.subarray(0, at))).toThrow("is damaged gzip");
  }
});

it("refuses gzip beyond the limit before its first piece", () => {
  const file = fileWith(Buffer.concat(Array(1_025).fill(gzipSync(Buffer.alloc(1 << 20)))));
  expect(() => piecesOf(file).next()).toThrow("unpacks to more than 1 GiB");
});

it("reads CSV whose cells span pieces, and refuses files beyond their limits unread", () => {
  const value = "line\n".repeat(60_000).trim();
  const table = `process,type,f,value\n0,invoke,write,"${value}"\n0,ok,write,"${value}"`;
  expect(readHistory(fileWith(table)).history.events.map((event) => event.value)).toEqual([value, value]);
  const large = fileWith(table, 2 ** 30 + 1);
  expect(() => readHistory(large)).toThrow("the limit for CSV");
  expect(() => readJson(large)).toThrow("is larger than 512 MiB");
});
