import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { CampaignFiles } from "../../store/campaign-files.ts";
import { textOfPage } from "../../store/stored-page.ts";
import { relinkNights } from "./night.ts";
import { SUITES } from "./output.ts";
import { greenNights } from "./testing/nights.ts";

const LOST = '<a href="runs/register/gone/report.html">';
let nights = [];

beforeEach(() => {
  const store = mkdtempSync(join(tmpdir(), "faultline-nights-"));
  nights = greenNights(4, 1).map(({ outcome }) => {
    const night = new CampaignFiles(join(store, "suites/nightly", outcome.started.slice(0, 10)));
    mkdirSync(night.path, { recursive: true });
    night.writeJson(SUITES, outcome);
    night.write("index.html", LOST);
    return night;
  });
  return () => rmSync(store, { recursive: true });
});

const redrawn = () => nights.map(({ path }) => textOfPage(join(path, "index.html")) !== LOST);

it("redraws only a few pages each night, until none has a dead link", async () => {
  await relinkNights(nights[0], "nightly", {});
  expect(redrawn()).toEqual([true, true, true, false]);
  await relinkNights(nights[0], "nightly", {});
  expect(redrawn()).toEqual([true, true, true, true]);
});

it("stops redrawing at a signal that comes meanwhile", async () => {
  const interruption = new AbortController();
  setImmediate(() => interruption.abort());
  await relinkNights(nights[0], "nightly", { signal: interruption.signal });
  expect(redrawn()).toEqual([false, false, false, false]);
});
