/** The reports that a new user meets first, made by the built command line and opened in a real browser. */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Browser, Page } from "playwright-core";
import { afterAll, beforeAll, expect, it } from "vitest";
import { labelsOn, launchBrowser, openReport, overlapsAmong } from "../../reports/pages/testing/browser.ts";
import { CommandLine } from "../cli/testing/command-line.ts";

const COMMANDS = {
  demo: "demo",
  "split-brain": "repro split-brain --only broken",
  "watch-loss": "repro watch-loss --only broken",
  wallet: "explore --system system.ts --jobs 1",
  clocks: "run --nodes 3 --faults partition,kill,clock --duration 20s --fault-interval 3s --rate 30 --seed 1",
};
const WALLET = fileURLToPath(new URL("../../examples/wallet", import.meta.url));

const folder = mkdtempSync(join(tmpdir(), "faultline-views-"));
const commandLine = new CommandLine();
const pages = new Map<string, Page>();
let browser: Browser;

beforeAll(async () => {
  browser = await launchBrowser();
});
afterAll(async () => {
  await Promise.all([browser?.close(), commandLine.close()]);
  rmSync(folder, { recursive: true, force: true });
});

async function reportOf(name: string): Promise<Page> {
  if (!pages.has(name)) {
    const words = [...COMMANDS[name].split(" "), "--store", join(folder, name)];
    const { code, err } = await commandLine.run(words, { cwd: name === "wallet" ? WALLET : folder });
    expect(code, err).toBe(name === "wallet" ? 1 : 0);
    pages.set(name, await openReport(browser, join(folder, name, "latest/report.html")));
  }
  return pages.get(name);
}

const inLanes = async (page: Page) => (await labelsOn(page)).filter(({ isOnCanvas }) => isOnCanvas);

it.each(Object.keys(COMMANDS))(
  "opens the report of %s with no label on another, and none in JSON",
  async (name) => {
    const page = await reportOf(name);
    for (const width of [400, 1280]) {
      await page.setViewportSize({ width, height: 900 });
      const labels = await labelsOn(page);
      expect(labels.filter(({ isOnCanvas }) => isOnCanvas).length).toBeGreaterThan(8);
      expect(overlapsAmong(labels), `at ${width} pixels`).toEqual([]);
      expect(labels.filter(({ text }) => text.includes('{"'))).toEqual([]);
    }
  },
);

it("opens the wallet on its lost reply and the retry, with the wait folded", async () => {
  const page = await reportOf("wallet");
  const distance = async () => {
    const labels = await inLanes(page);
    const [lost, retry] = ["1", "2"].map((step) => labels.find(({ text }) => text === step).left);
    return retry - lost;
  };
  expect((await inLanes(page)).map(({ text }) => text)).toEqual(
    expect.arrayContaining(["lost reply", "+35 s"]),
  );
  expect(String(await page.locator("#verdict, .toolbar, aside, #scope").allTextContents())).not.toContain(
    "at-call",
  );
  expect(await page.locator("#selection").textContent()).toContain("the reply is lost");
  expect(await distance()).toBeGreaterThan(80);
  await page.getByLabel("Fold idle time").uncheck();
  expect(await distance()).toBeLessThan(40);
});

it.each(["split-brain", "watch-loss"])(
  "finds each client of the picture of %s in the lanes, and by a search",
  async (name) => {
    const page = await reportOf(name);
    const clients = await page.locator("#picture .wide .lane.client text").allTextContents();
    expect(clients.length).toBeGreaterThan(1);
    for (const client of clients) {
      expect((await inLanes(page)).map(({ text }) => text)).toContain(client);
      await page.locator("#search").fill(client);
      await labelsOn(page);
      const found = await page.locator("#list .line:visible .where").allTextContents();
      expect(new Set(found.map((where) => where.split(" @")[0]))).toEqual(new Set([client]));
    }
  },
);

it("shows the keys of both sides of a split brain, as a replay lists them", async () => {
  const page = await reportOf("split-brain");
  await page.locator(".steps li").last().click();
  expect(new Set(await page.locator("#selection .keys pre").allTextContents()).size).toBeGreaterThan(1);
  const [node] = (await page.locator("#selection .keys[open] summary").textContent()).split(":");
  const step = String(await page.locator(".steps li").count());
  const exec = (command: string) =>
    commandLine.run(["replay", "split-brain/latest", "--step", step, "--on", node, "--exec", command], {
      cwd: folder,
    });
  expect(await exec("etcdctl get r0")).toMatchObject({
    code: 254,
    err: expect.stringContaining("cat keys.jsonl"),
  });
  const listed = (await exec("cat keys.jsonl")).out
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  expect(await page.locator("#selection .keys[open] pre").textContent()).toBe(
    listed.map(({ key, value }) => `${key} = ${value}`).join("\n"),
  );
});

it("zooms to the linearization of any key of a valid run", async () => {
  const page = await reportOf("clocks");
  const history = readFileSync(join(folder, "clocks/latest/history.jsonl"), "utf8");
  const keys = [...new Set(history.match(/(?<="key":")\w+/g))].sort();
  const windows = new Set([await page.locator("#matches").textContent()]);
  await page.getByRole("tab", { name: "Linearization" }).click();
  expect((await page.locator("#order option").allTextContents()).sort()).toEqual(keys);
  for (const label of keys.slice(-2)) {
    await page.locator("#order").selectOption({ label });
    expect(overlapsAmong(await labelsOn(page))).toEqual([]);
    windows.add(await page.locator("#matches").textContent());
    await page.locator("#prefix tbody tr").first().click();
    expect(await page.locator("#selection pre").first().textContent()).toContain(` ${label}`);
  }
  expect(windows.size).toBe(3);
});
