import { createHash } from "node:crypto";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { htmlDocument } from "../../reports/html/document.ts";
import { extracted, html } from "../../reports/html/html.ts";
import { titleOf } from "../../reports/pages/pack.ts";
import { copyOf } from "../../tests/stored/testing/copy.ts";
import { builtins } from "../registry.ts";
import { recordIn } from "../store/report-file.ts";
import { pack } from "./pack.ts";
import { campaignAt, findingIn } from "./subject.ts";

const NIGHT = "store/suites/nightly/2030-01-02-020000";

/** A folder, and a function that writes a page of about so many incompressible bytes into it. */
function scratch() {
  const home = mkdtempSync(join(tmpdir(), "faultline-pack-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const write = (path, title, { tone = "valid", links = [], bytes = 0 } = {}) => {
    const filler = createHash("shake256", { outputLength: bytes }).update(path).digest("base64");
    const body = html`<header class="${tone}"></header>${links.map((link) => html`<a class="item" href="${link}">link</a>`)}${filler}`;
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), htmlDocument({ title, style: "", body }));
    if (path.endsWith("index.html")) writeFileSync(join(home, dirname(path), "summary.json"), "{}");
  };
  return { home, write };
}

const packed = (subject, limit) => pack(subject, builtins, limit);
const pagesIn = (text) => (text.match(/(?<= id=")page-\d+/g) ?? []).map((id) => extracted(text, id, 1e8));
const titlesIn = (text) => pagesIn(text).map(titleOf);

it("keeps failures first when not all reports fit, and lists the others", async () => {
  const { home, write } = scratch();
  const tones = ["valid", "unknown", "valid", "invalid", "invalid"];
  for (const [i, tone] of tones.entries())
    write(`${NIGHT}/runs/kv/${i}/report.html`, `${tone} ${i}`, { tone, bytes: 100_000 });
  write(`${NIGHT}/index.html`, "night", { links: tones.map((_, i) => `runs/kv/${i}/report.html`) });
  const subject = campaignAt(join(home, NIGHT));
  const { text, leftOut } = await packed(subject, 0.5);
  expect(Buffer.byteLength(text)).toBeLessThanOrEqual(500_000);
  expect(titlesIn(text)).toEqual(["invalid 3", "invalid 4", "unknown 1"]);
  expect(leftOut).toEqual([
    {
      why: expect.stringContaining("0.5 MB"),
      pages: [0, 2].map((i) => expect.stringContaining(`valid ${i}`)),
    },
  ]);
  for (const name of leftOut[0].pages) expect(text).toContain(`<li>${name}</li>`);
  expect((await packed(subject)).leftOut).toEqual([]);
  await expect(packed(subject, 0.001)).rejects.toThrow(/--max-size/);
});

it("packs an earlier night, but not the pages that only that night links to", async () => {
  const { home, write } = scratch();
  write("store/kv/a b/report.html", "own");
  write("store/kv/old/report.html", "old", { tone: "invalid" });
  const links = ["../../../kv/old/report.html", "../2030-01-02-020000/index.html"];
  write("store/suites/nightly/2030-01-01-020000/index.html", "earlier", { tone: "invalid", links });
  write(`${NIGHT}/index.html`, "night", {
    links: ["../2030-01-01-020000/index.html#F-1", "../../../kv/a%20b/report.html"],
  });
  const { text } = await packed(campaignAt(join(home, NIGHT)));
  expect(titlesIn(text)).toEqual(["own", "earlier"]);
  expect(pagesIn(text)[1].match(/<a .*?>/g)).toEqual([
    '<a data-page="none" class="item">',
    '<a data-page="0" class="item">',
  ]);
  expect(text).toContain("<a data-page=&quot;2&quot; data-at=&quot;F-1&quot;");
});

it("packs nothing from outside the store, and no file that is not a page", async () => {
  const { home, write } = scratch();
  for (const path of ["private.html", "store-2/private.html"]) write(path, "private");
  const outside = [
    "../../../../private.html",
    "../../../../store-2/private.html",
    "%2e%2e/%2e%2e/%2e%2e/%2e%2e/private.html",
    join(home, "private.html"),
    pathToFileURL(join(home, "private.html")).href,
    "linked.html",
    "folder/private.html",
    "http://localhost/report.html",
  ];
  const missing = ["summary.json", "gone/report.html"];
  write(`${NIGHT}/index.html`, "night", { links: [...outside, ...missing] });
  symlinkSync(join(home, "private.html"), join(home, NIGHT, "linked.html"));
  symlinkSync(home, join(home, NIGHT, "folder"));
  const { text, leftOut } = await packed(campaignAt(join(home, NIGHT)));
  expect(titlesIn(text)).toEqual([]);
  expect(leftOut.map(({ pages }) => pages)).toEqual([
    missing.map((path) => expect.stringContaining(path)),
    outside,
  ]);
  expect(text).not.toMatch(/<a [^>]*href=&quot;/);

  // A night that was copied out of its store has only its own folder.
  cpSync(join(home, NIGHT), join(home, "copy"), { recursive: true });
  write("copy/index.html", "night", { links: ["../private.html", "own.html"] });
  write("copy/own.html", "own");
  expect(titlesIn((await packed(campaignAt(join(home, "copy")))).text)).toEqual(["own"]);

  rmSync(join(home, "copy/index.html"));
  symlinkSync(join(home, "private.html"), join(home, "copy/index.html"));
  await expect(packed(campaignAt(join(home, "copy")))).rejects.toThrow(/out of the store/);
});

it("takes a folder of campaigns for its newest page, and leaves runs and histories alone", () => {
  const { home, write } = scratch();
  for (const night of [
    NIGHT,
    "store/suites/nightly/2030-01-01-020000",
    "store/suites/other/2029-01-01-020000",
  ])
    write(`${night}/index.html`, "night");
  const unfinished = join(home, "store/suites/nightly/2030-01-03-020000");
  mkdirSync(unfinished);
  writeFileSync(join(unfinished, "suite.json"), "{}");
  for (const path of [NIGHT, `${NIGHT}/index.html`, "store/suites/nightly", "store/suites"])
    expect(campaignAt(join(home, path))).toMatchObject({
      name: "suite nightly",
      page: join(home, NIGHT, "index.html"),
    });
  expect(() => campaignAt(unfinished)).toThrow(/has no index\.html/);
  write("jepsen/index.html", "another tool's");
  writeFileSync(join(home, "jepsen/history.edn"), "");
  for (const path of ["store", "jepsen", "nothing"]) expect(campaignAt(join(home, path))).toBeUndefined();
});

it("packs a finding of an earlier release", async () => {
  const store = join(copyOf("0.4.0/projects/kiosk"), "store");
  const { text, files } = await packed(findingIn(store, "f-B6475F"));
  expect(files.map((file) => /103912|103909/.exec(file)[0])).toEqual(["103912", "103909"]);
  // `repro` finds the plan of the first report in the packed file.
  expect(recordIn(text, "sent.html").plan).toMatchObject({ workload: "labels", script: expect.anything() });
  rmSync(join(store, "suites"), { recursive: true });
  expect(() => findingIn(store, "F-b6475f")).toThrow(/faultline repro F-b6475f/);
});
