import { describe, expect, it } from "vitest";
import { specifications } from "../../checkers/catalogue/catalogue.ts";
import { guess } from "../../checkers/catalogue/recognition.ts";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { runTally } from "../../examples/run-tally.ts";

import { blocks, firsts, read, rows } from "./testing/pages.ts";

describe("docs/guides/check.md", () => {
  const text = read("docs/guides/check.md");

  it("has every format", () => {
    const named = [...read("core/history/formats/format.ts").matchAll(/^ +name: "([^"]+)"/gm)];
    expect(firsts(rows(text, "Format"))).toEqual(named.map(([, name]) => name));
  });

  it("has every model as it is", () => {
    expect(rows(text, "Model").sort()).toEqual(
      specifications
        .map(({ name, calls, summary }) => [name, `\`${Object.keys(calls).join("`, `")}\``, summary])
        .sort(),
    );
  });
});

it("docs/guides/check.md has watches that can be checked", () => {
  const [example] = blocks(read("docs/guides/check.md"), /^json watch history$/);
  const judge = (corrupt: (text: string) => string) => {
    const lines = corrupt(example?.body ?? "")
      .trim()
      .split("\n");
    const history = new History(lines.map((line) => JSON.parse(line) as Op));
    return guess(history)?.checker({ nilIsUnknown: false, init: null }).check(history, new Budget(0));
  };
  expect(judge((text) => text)).toMatchObject({
    checker: "watch",
    validity: "valid",
    evidence: { events: 3 },
  });
  expect(judge((text) => text.replace('"start":2', '"start":3'))?.validity).toBe("invalid");
});

describe("the examples", () => {
  it("hold on the clean build, under a fault that bites", async () => {
    const { result } = await runTally({ nodes: 3, duration: 20, seed: 2 });
    expect(result).toMatchObject({ validity: "valid", vacuous: false });
    expect(result.faults[0]?.bites).toBeGreaterThan(0);
  });

  it("catch a client that repeats its writes", async () => {
    const { result } = await runTally({ nodes: 3, duration: 20, seed: 2, bug: "client-retries-writes" });
    expect(result.verdicts.find(({ checker }) => checker === "tally")?.anomalies[0]?.name).toBe(
      "touched twice",
    );
  });
});
