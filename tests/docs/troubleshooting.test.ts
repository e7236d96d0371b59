import { expect, it } from "vitest";
import { read, rows, sources } from "./testing/pages.ts";

it("the troubleshooting page quotes only messages of the source", () => {
  const code = sources
    .filter((path) => !/\.test\.ts$|\/testing\//.test(path))
    .flatMap((path) => read(path).split("\n"))
    .filter((line) => /["`]/.test(line) && !/^ *(\/?\*|\/\/)/.test(line))
    .join("\n");
  const quoted = rows(read("docs/debugging/troubleshooting.md"), "Message").flatMap(([cell = ""]) =>
    cell.split(", "),
  );
  const patternOf = (message: string) =>
    new RegExp(message.split("…").map(RegExp.escape).join("\\$\\{.+\\}"));
  expect(quoted.length).toBeGreaterThan(20);
  expect(quoted.filter((message) => !patternOf(message).test(code))).toEqual([]);
});
