import { expect, test } from "vitest";
import { chart, chartTemplate } from "./vega.ts";

const x = { field: "x", type: "quantitative" };

test("a wide chart is also drawn for a phone, and a user's text stays text", async () => {
  const name = '"><script>\u202e1.2345';
  const layer = [
    { mark: "circle", encoding: { x, description: { field: "name" } } },
    { mark: "text", encoding: { x, text: { field: "name" } } },
  ];
  const { text } = await chart(
    name,
    { data: { values: [{ x: 1, name }] }, layer },
    { width: 600, height: 90 },
  );
  expect([...text.matchAll(/<svg width="(\d+)"/g)].map(([, width]) => width)).toEqual(["600", "340"]);
  expect(text).toContain("<title>&quot;&gt;&lt;script&gt;\\u202e1.2345</title>");
  expect(text).not.toMatch(/<script|\u202e|"#[0-9a-f]{3,6}"/);
});

test("each chart of a template shows only its own data", async () => {
  const spec = { data: { name: "rows" }, mark: "circle", encoding: { x, description: { field: "name" } } };
  const draw = await chartTemplate(spec, { width: 300, height: 60 });
  for (const name of ["first", "second"])
    expect((await draw("", { rows: [{ x: 1, name }] })).text.match(/(?<=<title>)\w+/g)).toEqual([name]);
});
