/** The one file of a red night in a real browser, far from its store and without a network. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { flawsOf } from "../../reports/pages/testing/accessibility.ts";
import { launchBrowser } from "../../reports/pages/testing/browser.ts";
import { copyOf } from "../../tests/stored/testing/copy.ts";
import { folder } from "../project/testing/folder.ts";
import { paste } from "./testing/paste.ts";

const { home, cli } = folder();

it("leads from a red night to its reports and back", async () => {
  const script = [
    { f: "write", key: "x" },
    { fault: "partition", target: "follower", as: "cut" },
    { f: "write", key: "x" },
    { f: "read", key: "x", on: "cut" },
  ];
  const base = { nodes: 3, timeout: 1, bug: "follower-reads-locally", script };
  const green = {
    name: "green",
    base: { nodes: 1, duration: 2, faults: [] },
    vary: { rate: [10, 11, 12, 13, 14, 15, 16, 17, 18, 19] },
    seeds: 1,
  };
  writeFileSync(
    join(home, "red.json"),
    JSON.stringify({ name: "red", matrices: [{ name: "reads", base, seeds: 1 }, green] }),
  );
  const night = await cli("suite red.json --seed 1 --jobs 1");
  expect(night.status, night.stderr).toBe(1);
  const elsewhere = mkdtempSync(join(tmpdir(), "faultline-received-"));
  onTestFinished(() => rmSync(elsewhere, { recursive: true, force: true }));
  const file = join(elsewhere, "night.html");
  // In CI, a failing night prints only the path of its page, and not the command that packs it.
  const [, pageOfNight] = /^ {2}Report +(.*index\.html)/m.exec(night.stdout);
  const printed = `report ${dirname(pageOfNight)}`;
  expect(await cli(`${printed} --page ${file}`)).toMatchObject({ status: 0, stdout: `${file}\n` });
  rmSync(join(home, "store"), { recursive: true });

  const browser = await launchBrowser();
  onTestFinished(() => browser.close());
  const context = await browser.newContext({
    offline: true,
    permissions: ["clipboard-read", "clipboard-write"],
  });
  const page = await context.newPage();
  const address = pathToFileURL(file).href;
  const trouble = [];
  page.on("request", (request) => request.url().startsWith(address) || trouble.push(request.url()));
  page.on("console", (message) => message.type() === "error" && trouble.push(message.text()));
  page.on("pageerror", (error) => trouble.push(String(error)));
  const shown = page.frameLocator("iframe:not([hidden])");
  const finding = shown.locator(".finding h2 a[href]");
  await page.goto(address);
  expect([await flawsOf(page), await flawsOf(page, page.frames()[1])]).toEqual([[], []]);
  const repeat = async (code) =>
    expect(paste(await code.first().textContent(), elsewhere).stdout).toMatch(/^IDENTICAL/);
  await repeat(shown.locator(".finding .command", { hasText: "Repeat" }).locator("code"));

  const tests = shown.locator("table[aria-label=tests]>tbody:visible>tr:first-child>td:first-child");
  const unsorted = await tests.allTextContents();
  await shown.getByRole("button", { name: "Test", exact: true }).press("Enter");
  expect(await tests.allTextContents()).toEqual([...unsorted.slice(1), unsorted[0]]);
  await page.keyboard.press("/");
  await page.keyboard.type("rate=13");
  expect(await tests.allTextContents()).toEqual([expect.stringContaining("rate=13")]);

  await finding.click();
  // The report's script fills the list of events, and shows the details of a step.
  await shown.locator("#matches:not(:empty)").waitFor({ state: "attached" });
  expect(await shown.locator("h1").textContent()).toContain("Stale read");
  await page.goBack();
  await finding.click();
  await shown.locator(".steps li").first().click();
  const selection = await shown.locator("#selection h2").textContent();
  await shown.getByRole("button", { name: "Copy link" }).click();
  const link = await page.evaluate("navigator.clipboard.readText()");

  await repeat(shown.locator("code", { hasText: "faultline repro" }));
  const lanes = () => shown.locator("#lanes-canvas").evaluate((canvas) => canvas.toDataURL());
  const whole = await lanes();
  await shown.getByRole("button", { name: "Zoom in" }).press("Enter");
  await expect.poll(lanes).not.toBe(whole);
  expect(await flawsOf(page, page.frames()[2])).toEqual([]);

  await shown.getByRole("link", { name: "Original run" }).click();
  await shown.getByRole("link", { name: "Shrunk run" }).waitFor();
  await page.getByRole("link", { name: "Back to suite red" }).click();
  await finding.waitFor();

  // A link within a page stays in that page.
  await shown
    .locator("h1")
    .evaluate((h1) => h1.insertAdjacentHTML("afterend", '<a href="#scope">to the scope</a>'));
  await shown.getByRole("link", { name: "to the scope" }).click();
  await shown.locator("#scope:target").waitFor();

  await page.goto("about:blank");
  await page.goto(link);
  await shown.locator("#selection h2", { hasText: selection }).waitFor();

  const study = join(elsewhere, "study.html");
  await cli(`report ${copyOf("0.3.0/tuned")}/store/tunings --page ${study}`);
  expect(trouble).toEqual([]);
  await page.goto(pathToFileURL(study).href);
  const download = page.waitForEvent("download");
  await shown.getByRole("link", { name: "CSV" }).first().press("Enter");
  expect(readFileSync(await (await download).path(), "utf8")).toMatch(/latency.*50.*100/is);
});
