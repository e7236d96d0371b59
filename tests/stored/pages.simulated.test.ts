/** What each release has stored gets today's pages, in `serve` and in a packed file, and stays as it was. */
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { gunzipSync } from "node:zlib";
import { expect, it } from "vitest";
import { GENERATOR } from "../../reports/html/document.ts";
import { textOf } from "../../reports/html/html.ts";
import { pictureIn } from "../../reports/summary/stored-picture.ts";
import { pack } from "../../src/pack/pack.ts";
import { campaignAt } from "../../src/pack/subject.ts";
import { builtins } from "../../src/registry.ts";
import { currentPage } from "../../src/reopen/pages.ts";
import { reportOmissionsTo } from "../../src/run/best-effort.ts";
import { serveApp } from "../../src/serve/app.ts";
import { Replays } from "../../src/serve/replays.ts";
import { faultline } from "../testing/command-line.ts";
import { copyOf } from "./testing/copy.ts";
import { DRAWN, INVALID } from "./testing/stored.ts";

const TESTDATA = fileURLToPath(new URL("testdata", import.meta.url));
const STORES = readdirSync(TESTDATA, { recursive: true }).filter((path) => basename(path) === "store");

/** The contents of all files, by their paths in the store. */
function contentsOf(store) {
  const files = readdirSync(store, { recursive: true, withFileTypes: true }).filter((each) => each.isFile());
  // The listing follows the links named `latest`, which lead to runs that it has already.
  const paths = files
    .map(({ parentPath, name }) => join(parentPath, name))
    .filter((path) => !path.includes("/latest/"));
  return new Map(paths.map((path) => [path.slice(store.length + 1), readFileSync(path, "utf8")]));
}

function unpacked(path) {
  const store = copyOf(path);
  for (const file of contentsOf(store).keys())
    if (file.endsWith(".gz"))
      writeFileSync(join(store, file.slice(0, -3)), gunzipSync(readFileSync(join(store, file))));
  return store;
}

it("has a store of every release", () => {
  const releases = readdirSync(TESTDATA).filter((name) => /^\d/.test(name));
  expect(new Set(STORES.map((path) => path.split("/")[0]))).toEqual(new Set(releases));
});

it.each(STORES)("draws every page of %s", async (path) => {
  const store = unpacked(path);
  const before = contentsOf(store);
  const warnings = [];
  reportOmissionsTo((sentence) => warnings.push(sentence));
  const app = serveApp({ store, names: [], replays: new Replays(["unused"]), repeat: () => "" });
  const pages = new Map([["/", ""]]);
  for (const address of pages.keys()) {
    const response = await app.request(address, { headers: { host: "localhost" } });
    expect(response.status, address).toBe(200);
    pages.set(address, await response.text());
    for (const [, link] of pages.get(address).matchAll(/<a [^>]*href="(\/[^"#]*)/g))
      if (!/\/(text|files)\/|\.zip$|\b(sort|compare)=/.test(link) && !pages.has(textOf(link)))
        pages.set(textOf(link), "");
  }
  for (const [file, text] of before) {
    const folder = dirname(file);
    if (basename(file) === "history.jsonl")
      expect(pages.get(`/runs/${folder}/report.html`), file).toContain(GENERATOR.text);
    if (basename(file) === "index.html") expect(pages.get(`/runs/${folder}/original.html`), file).toBe(text);
    if (!/\/(summary|tuning)\.json$/.test(file)) continue;
    const served = pages.get(`/${folder}/`) ?? pages.get(`/runs/${folder}/index.html`);
    const packed = await pack(campaignAt(join(store, folder)), builtins);
    const first = /srcdoc="(.*?)"/s.exec(packed.text)[1].replaceAll("&quot;", '"');
    const { tracked, findings = [] } = JSON.parse(text);
    const wanted = [GENERATOR.text, ...(tracked ?? findings).flatMap(({ id }) => id ?? [])];
    for (const page of [served, first])
      expect(
        wanted.filter((each) => !page.includes(each)),
        file,
      ).toEqual([]);
    expect(packed.leftOut).toEqual([]);
  }
  expect(warnings).toEqual([]);
  expect(contentsOf(store)).toEqual(before);
});

it("keeps the picture of a finding whose run is gone", async () => {
  const store = unpacked("0.6.0/projects/kv/store");
  rmSync(join(store, "register"), { recursive: true });
  const page = await currentPage(join(store, DRAWN.hunt, "index.html"), builtins);
  expect(page).toContain(GENERATOR.text);
  expect(pictureIn(page, DRAWN.finding).text).toMatch(/^<div class="evidence">.*<svg.*<\/div>$/s);
});

it("keeps the report that `report` replaces", async () => {
  const run = join(copyOf("0.1.0/store"), INVALID);
  writeFileSync(join(run, "report.html"), "<!doctype html>earlier");
  for (const _ of ["replaces it", "replaces its own"])
    expect(await faultline(["report", run])).toMatchObject({ status: 0 });
  expect(readFileSync(join(run, "report.html"), "utf8")).toContain('href="original.html"');
  expect(readFileSync(join(run, "original.html"), "utf8")).toBe("<!doctype html>earlier");
});
