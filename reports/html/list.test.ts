import { parse } from "csv-parse/sync";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { orderOf } from "../browser/order.ts";
import { csvOf } from "./csv.ts";
import { html } from "./html.ts";
import { list } from "./list.ts";

it("keeps every text in its own field of a CSV file, and lets none begin a formula", async () => {
  const text = fc.string({ unit: fc.constantFrom(...'=+-@",;\t\n a1é') });
  await fc.assert(
    fc.property(text, (own) => {
      const [[first, field, last]] = parse(csvOf([[-1.5, own, undefined]]));
      expect([first, field.replaceAll("'", ""), last]).toEqual(["-1.5", own, ""]);
      for (const part of field.split(/[;\t\n]/)) expect(part).not.toMatch(/^\s*[=+@-]/);
    }),
    { seed: 1 },
  );
});

it("saves raw values with their units and the state of each row, but no picture", () => {
  const { text } = list({
    name: "tests",
    columns: ["Test", { title: "Trend", isPicture: true }, { title: "Outage", unit: "s" }, "Change"],
    rows: [
      {
        cells: [html`<b>${"a<b"}</b>`, html`<svg/>`, { content: "850 ms", value: 0.85 }, -2],
        states: ["Failed"],
      },
    ],
    states: ["Failed"],
    hasCsv: true,
  });
  expect(Buffer.from(/base64,([^"]*)/.exec(text)[1], "base64").toString()).toBe(
    "\ufeffTest,Outage (s),Change,State\r\na<b,0.85,-2,Failed\r\n",
  );
});

it.each([
  [["-3", "-0.5", "1e-7", "0.25", "0.3", "9", "1,200"]],
  [["900 µs", "850 ms", "1.2 s", "2.0 min"]],
  [["n2", "N3", "n10"]],
  [["2030-01-09 10:00", "2030-01-10 09:00"]],
])("sorts %j in both directions, with missing values last", (ascending) => {
  const values = ["", ...ascending.slice(1), ascending[0]];
  expect(orderOf(values, false).map((i) => values[i])).toEqual([...ascending, ""]);
  expect(orderOf(values, true).map((i) => values[i])).toEqual([...ascending.toReversed(), ""]);
});
