/** The two cheapest findings of the gallery. `.ci/install` fetches their servers, and bench/simulator/gallery.ts has the rest. */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../../src/cli/testing/main.ts";
import { blocks, read } from "../docs/testing/pages.ts";
import { type GalleryEntry, galleryIn, showing } from "./testing/gallery.ts";

const cwd = "examples/gallery";
const { GALLERY_SERVERS, PATH } = process.env;

function run(command: string) {
  const store = mkdtempSync(join(tmpdir(), "faultline-gallery-"));
  onTestFinished(() => rmSync(store, { recursive: true }));
  const words = [...MAIN, ...command.split(" "), "--shrink-budget", "0", "--json", "--store", store];
  const env = { ...process.env, PATH: [GALLERY_SERVERS, PATH].join(delimiter) };
  const { status, stdout, stderr } = spawnSync(process.execPath, words, { cwd, env, encoding: "utf8" });
  expect(stdout, stderr).toMatch(/^\{/);
  return { status, headline: JSON.parse(stdout).headline };
}

describe.skipIf(GALLERY_SERVERS === undefined)("the gallery", () => {
  it("has a stale read in Consul", () => {
    const entry = galleryIn(cwd)["consul-stale-reads"] as GalleryEntry;
    expect(run(showing(entry))).toEqual({ status: 1, headline: expect.stringContaining(entry.title) });
  });

  it("loses messages in NATS as its page says, unless it syncs them", () => {
    const page = read("examples/gallery/README.md");
    const command = blocks(page, /^sh gallery$/)[0]
      .body.trim()
      .split("npx faultline ")[1];
    const { status, headline } = run(command);
    expect([status, page]).toEqual([1, expect.stringContaining(`INVALID  ${headline}\n`)]);
    expect(run(command.replace("sync=2m", "sync=always")).status).toBe(0);
  });
});
