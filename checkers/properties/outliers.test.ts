import { expect, it } from "vitest";
import { outliers } from "./outliers.ts";

const names = ["id-1", "id-2", "id-10"];
const writes = names.map((name) => [{ f: "create", type: "ok", input: { name } }]);

it.each([
  [["id-1", "id-10"], "", ["id-2"]],
  [[...names, "id-2-child", "id-10-child"], "", ["id-1"]],
  [[...names, "pod.id-1.a", "pod.id-2.a", "pod.id-10.a", "pod.id-10.b"], "", ["id-10"]],
  [names, "id-2-child is missing", ["id-2"]],
  [names, "", []],
])("finds the writes that %j and the message %j are about", (state, message, expected) => {
  expect(outliers(writes, state, message).map(([{ input }]) => input.name)).toEqual(expected);
});
