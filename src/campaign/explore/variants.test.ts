import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { served } from "../../../workloads/defined/testing/served.ts";
import { argumentsOf, MOST_VALUES } from "./variants.ts";

const listedIn = ({ variants, listed }) => variants.slice(0, listed).map(({ values }) => values[0]);

async function argumentsFor(args: object) {
  const { operations } = await served(
    { operations: ({ write }) => ({ f: write({ args, run: () => null }) }) },
    () => [200],
  );
  return argumentsOf(operations.get("f"), 0);
}

it("begins with two different accounts, and has the opposite transfer", async () => {
  const { variants } = await argumentsFor({ from: [3, 1, 2], to: [2, 3, 1] });
  expect(variants[0].values).toEqual([{ from: 1, to: 2 }]);
  expect(variants.map(({ values }) => values)).toContainEqual([{ from: 2, to: 1 }]);
});

it("says when a list is longer than its bound", async () => {
  const cut = async (length: number) => (await argumentsFor({ n: [...Array(length).keys()] })).isCut;
  expect([await cut(MOST_VALUES), await cut(MOST_VALUES + 1)]).toEqual([false, true]);
});

it("says when the arguments fill their room", () => {
  const draw = (_serial, _random, choose) => choose("n", [100, 101, 102, 103]);
  const within = (room: number) => argumentsOf({ f: "f", isRead: true, needs: [], draw }, 0, undefined, room);
  expect([within(5), within(9)].map(({ listed, isCut }) => [listed, isCut])).toEqual([
    [2, true],
    [4, false],
  ]);
});

systemTest("has each enum and boolean of a document, also in optional and nested parts", async () => {
  const object = (properties: object, required: string[] = []) => ({ type: "object", properties, required });
  const schema = object(
    {
      method: { enum: ["bank", "card", "gift"], default: "card" },
      lines: { type: "array", items: object({ wrap: object({ paper: { enum: ["red", "blue"] } }) }) },
      payer: { oneOf: [object({ name: { type: "string" } }), object({ vat: { type: "boolean" } })] },
    },
    ["method"],
  );
  const post = {
    parameters: [
      { name: "shop", in: "path", required: true, schema: { enum: ["north", "south"], example: "south" } },
      { name: "dry", in: "query", schema: { type: "boolean" } },
    ],
    requestBody: { content: { "application/json": { schema } } },
  };
  const folder = mkdtempSync(join(tmpdir(), "faultline-variants-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const openapi = join(folder, "openapi.json");
  writeFileSync(openapi, JSON.stringify({ openapi: "3.0.0", paths: { "/{shop}/orders": { post } } }));
  const { operations } = await served({ openapi }, () => [200]);
  const all = listedIn(argumentsOf([...operations.values()][0], 0));
  expect(all[0]).toEqual({ path: { shop: "south" }, body: { method: "card" } });
  const values = [
    "north",
    "bank",
    "gift",
    "red",
    "blue",
    '"dry":true',
    '"dry":false',
    '"vat":true',
    '"vat":false',
  ];
  expect(values.filter((value) => !JSON.stringify(all).includes(value))).toEqual([]);
});
