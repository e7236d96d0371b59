import { expect, it } from "vitest";
import { z } from "zod";
import { defineSystem } from "../../../systems/define.ts";
import { parsePlan } from "../../../systems/plan.ts";
import { builtins } from "../../registry.ts";
import { resolve } from "../resolve.ts";
import { changedSettings } from "./changed-settings.ts";

const listed = (plan, registry = builtins, shown = plan) =>
  changedSettings(plan, registry, shown).map(({ path, value }) => `${path}=${value}`);

it("lists choices before numbers, and nothing that is at its default", () => {
  const plan = resolve({
    ...{ workload: "mirror", nodes: 3, seed: 7, duration: 20, rate: 50 },
    network: { latencyMs: 50, loss: 0, split: 0 },
    raftkv: { preVote: false, checkQuorum: true },
    workloadOptions: { keys: 77, resume: "now", oneShot: false },
  });
  expect(listed(plan)).toEqual([
    "workloadOptions.resume=now",
    "raftkv.preVote=false",
    "workloadOptions.keys=77",
    "network.latencyMs=50",
    "duration=20",
  ]);
  expect(listed(resolve({}))).toEqual([]);
});

it("leaves out what a script overrides", () => {
  expect(listed(resolve({ duration: 3, timeout: 1, script: [{ f: "read" }] }))).toEqual(["timeout=1"]);
});

const shop = defineSystem({
  name: "shop",
  options: z.object({
    token: z.string(),
    password: z.string().default("usual"),
    cache: z.boolean().default(false),
  }),
  defaults: { timeout: 2, workloadOptions: { keys: 2 } },
  program: () => ({ command: ["node", "shop.js"] }),
  clients: { register: () => ({}) },
});
const ofShop = (options) =>
  parsePlan({ system: "shop", client: "register", timeout: 2, workloadOptions: { keys: 2 }, shop: options });
const registry = { ...builtins, systems: [shop, ...builtins.systems] };

it("knows the defaults of a project's system, and shows a secret only in its masked form", () => {
  const plan = ofShop({ token: "s3cret", password: "usual", cache: true });
  const masked = ofShop({ token: "***", password: "***", cache: true });
  expect(listed(plan, registry, masked)).toEqual(["shop.token=***", "shop.cache=true"]);
});

it("says nothing about the options of a system that is not loaded", () => {
  expect(listed(ofShop({ cache: false })).join()).not.toContain("shop.");
});
