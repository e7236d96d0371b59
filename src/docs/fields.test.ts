import { describe, expect, it } from "vitest";
import { parse as parseYaml } from "yaml";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { parsePlan } from "../../systems/plan.ts";
import { cellsOf, Matrix, parseSuite, Suite } from "../campaign/suite/suite.ts";
import { metrics } from "../campaign/tune/metrics.ts";
import { networks } from "../campaign/tune/networks.ts";
import { candidatesOf, parseStudy, Study } from "../campaign/tune/study.ts";
import { assemble } from "../run/assemble.ts";

import { blocks, firsts, names, read, rows } from "./testing/pages.ts";

describe("docs/guides/suites.md", () => {
  const text = read("docs/guides/suites.md");

  it("has every field of a suite and of a matrix", () => {
    expect(firsts(rows(text, "Field"))).toEqual([...Object.keys(Suite.shape), ...Object.keys(Matrix.shape)]);
  });

  it("has an example that is one", () => {
    for (const { body } of blocks(text, /^yaml suite$/)) {
      const cells = cellsOf(parseSuite(parseYaml(body), "example"), () => {});
      expect(cells).toHaveLength(10);
    }
  });
});

describe("docs/guides/tuning.md", () => {
  const text = read("docs/guides/tuning.md");

  it("has every field of a study, every network and every metric", () => {
    expect(firsts(rows(text, "Field"))).toEqual(Object.keys(Study.shape));
    expect(firsts(rows(text, "Network"))).toEqual(names(networks));
    expect(firsts(rows(text, "Metric"))).toEqual(names(metrics));
  });

  it("has studies that are studies", () => {
    const studies = blocks(text, /^yaml study$/);
    expect(studies.length).toBeGreaterThan(0);
    for (const { body } of studies)
      candidatesOf(parseStudy(parseYaml(body), "example"), (plan) => assemble(parsePlan(plan)));
  });
});

describe("docs/reference/history.md", () => {
  const text = read("docs/reference/history.md");

  it("has every file of a run", () => {
    const source = read("src/store/run-directory.ts");
    const files = source.slice(source.indexOf("const FILES = {"), source.indexOf("} as const"));
    const declared = [...files.matchAll(/: "([^"]+)"/g)].map(([, name]) => name as string);
    expect(firsts(rows(text, "File"))).toEqual(declared);
  });

  it("has an example that is a history, and no field that is none", () => {
    const [example] = blocks(text, /^json history$/);
    const events = (example?.body ?? "")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line) as Op);
    const history = new History(events);
    expect(history.client.map(({ type }) => type)).toEqual(["ok", "ok", "info"]);
    const used = new Set(events.flatMap((event) => Object.keys(event)));
    expect([...used, "key"].sort()).toEqual(firsts(rows(text, "Field")).sort());
  });
});
