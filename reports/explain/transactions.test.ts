import { describe, expect, it } from "vitest";
import { anomalyKinds } from "../../checkers/transactions/anomalies.ts";
import { models } from "../../checkers/transactions/models.ts";
import { meaning, promise } from "./glossary.ts";

describe("what is said of transactions", () => {
  it("covers every anomaly and every consistency model", () => {
    expect(anomalyKinds.filter(({ name }) => meaning(name) === undefined)).toEqual([]);
    expect(models.filter(({ name }) => promise(name) === undefined)).toEqual([]);
  });

  it("names the order that a cycle needs, and how strong a model is", () => {
    expect(meaning("G-single-item-realtime")?.what).toBe(
      "a transaction missed a part of another that has to come before it, as one had ended before the other began",
    );
    expect(meaning("G-single")?.what).toBe(
      "a transaction missed a part of another that has to come before it",
    );
    expect(promise("strong-session-consistent-view, serializable")).toMatch(
      /misses nothing.*ran its own counts, too\.$/,
    );
  });
});
