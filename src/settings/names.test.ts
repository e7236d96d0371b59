import { expect, it } from "vitest";
import { FolderName, Name } from "./names.ts";

it.each(["nightly", "A_b-1.", "My nightly suite", "Été", "夜间测试（三节点）", "it's 100% #1"])(
  "%s names its own folder",
  (name) => {
    expect(FolderName.parse(name)).toBe(name);
    expect(FolderName.parse(name.normalize("NFD"))).toBe(name);
  },
);

it.each([
  "",
  ".",
  "..",
  "../a",
  "a/../../b",
  "/a",
  "a\\b",
  "C:a",
  "-a",
  " a",
  "a ",
  "a\nb",
  "a\0",
  "a\u202eb",
  "a\ud800",
  "夜".repeat(86),
])("%j names no folder", (name) => {
  expect(FolderName.safeParse(name).success).toBe(false);
});

it("lets the name of a matrix have the characters that a folder cannot have", () => {
  expect(Name.parse("reads/writes: 3 < 5?")).toBe("reads/writes: 3 < 5?");
});
