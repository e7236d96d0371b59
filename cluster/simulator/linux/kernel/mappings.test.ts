import { expect, it } from "vitest";
import { steadyMaps } from "./mappings.ts";

const file = (range: string, offset: string, identity: string) =>
  `${range} r--p ${offset} ${identity}   /lib/a b`;

it("shows the same maps whether or not Linux has joined neighbours, and whatever numbers the files have", () => {
  const rest = ["8000-9000 ---p 00000000 00:00 0 ", "9000-a000 rw-p 00000000 00:00 0   [stack]"];
  const joined = [
    file("1000-3000", "00000000", "fe:00 7"),
    "4000-8000 rw-p 00000000 00:00 0   [heap]",
    ...rest,
  ];
  const apart = [
    file("1000-2000", "00000000", "00:12c 12345"),
    file("2000-3000", "00001000", "00:12c 12345"),
    "4000-5000 rw-p 00000000 00:00 0 ",
    "5000-8000 rw-p 00000000 00:00 0   [heap]",
    ...rest,
  ];
  const shown = steadyMaps(apart.join("\n"));
  expect(shown).toBe(steadyMaps(joined.join("\n")));
  expect(shown.replace(/ +/g, " ").split("\n")).toEqual([
    "1000-3000 r--p 00000000 00:01 1 /lib/a b",
    "4000-8000 rw-p 00000000 00:00 0 [heap]",
    "8000-9000 ---p 00000000 00:00 0 ",
    "9000-a000 rw-p 00000000 00:00 0 [stack]",
  ]);
});

it("keeps two views of one file apart", () => {
  const twice = [file("1000-2000", "00000000", "fe:00 7"), file("2000-3000", "00000000", "fe:00 7")];
  expect(steadyMaps(twice.join("\n")).split("\n")).toHaveLength(2);
});
