import { expect, it } from "vitest";
import { excludes } from "./versions.ts";

it.each<["npm" | "python", string, string, string]>([
  ["npm", "1", "1.0.0 1.9.2", "0.9.0 2.0.0"],
  ["npm", "1.2.x || >= 3", "1.2.5 3.0.0", "1.3.0 2.9.9"],
  ["npm", "^1.2.3", "1.2.3 1.10.0", "1.2.2 2.0.0"],
  ["npm", "^0.2.3", "0.2.9", "0.3.0"],
  ["npm", "~1.2.3", "1.2.9", "1.3.0"],
  ["npm", ">1 <=2", "2.0.0 2.5.0", "1.5.0 3.0.0"],
  ["npm", "1.2.3 - 2.3.4", "2.3.4 2.0.0-rc.1", "3.0.0"],
  ["python", "==2", "2.0 2.0.0+local", "2.1"],
  ["python", "== 2.*", "2.1", "3.0"],
  ["python", ">1, <2, != 1.5", "1.1 1.10", "1.0 1.5.0 2.0"],
  ["python", "~=1.4", "1.4 1.9", "1.3 2.0"],
])("in %s, %s allows %s, but not %s", (dialect, range, allowed, excluded) => {
  const all = `${allowed} ${excluded}`.split(" ");
  expect(all.filter((version) => excludes(range, version, dialect))).toEqual(excluded.split(" "));
});

it.each(["", "*", "latest", "workspace:^1", "github:a/b#v1"])("is not sure of the range '%s'", (range) => {
  expect(excludes(range, "2.0.0", "npm")).toBe(false);
});
