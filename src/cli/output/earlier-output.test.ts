import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { inProcess } from "../testing/in-process.ts";

const PAGE = `<!doctype html>\n<html lang="en">\n<head>\n<meta charset="utf-8">\n<meta name="generator" content="Faultline 0.9.0">`;
const FILES = { "green.html": PAGE, "green.json": '{"validity":"valid"}', "mine.html": "<p>mine" };
const STORED = "store/suites/nightly/2030-01-31-020000";

let folder = "";
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "faultline-output-"));
  for (const [name, text] of Object.entries(FILES)) writeFileSync(join(folder, name), text);
  mkdirSync(join(folder, STORED), { recursive: true });
  writeFileSync(join(folder, STORED, "index.html"), PAGE);
  return () => rmSync(folder, { recursive: true });
});

const call = (line) => inProcess(line.split(" "), folder);
const left = () => Object.keys(FILES).filter((name) => existsSync(join(folder, name)));

it.each([
  "run --workload regster --page green.html --json green.json",
  "run --no-such-flag --page=green.html --json=green.json",
  "run --page green.html --json green.json --seed",
  "run --config gone.ts --page green.html --json green.json",
  "check gone.edn --model regster --page green.html --json green.json",
])("leaves no earlier result after the mistake in: %s", async (line) => {
  expect(await call(line)).toMatchObject({ code: 254 });
  expect(left()).toEqual(["mine.html"]);
});

it.each([
  "run --page mine.html",
  "run --page green.html --help",
  "compare --json green.json gone.json",
  "compare green.json gone.json --json ./green.json",
  `report ${STORED} --page ${STORED}/index.html`,
])("keeps inputs, stored pages and the user's files: %s", async (line) => {
  await call(line);
  expect(left()).toEqual(Object.keys(FILES));
  expect(readFileSync(join(folder, STORED, "index.html"), "utf8")).toBe(PAGE);
});
