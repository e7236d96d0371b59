import { execFileSync } from "node:child_process";
import { homedir } from "node:os";
import { resolve } from "node:path";
import { expect, it } from "vitest";
import { quote } from "../../reports/html/shell-word.ts";
import { portableCommand } from "./local-paths.ts";

it("writes a command without this machine's directories, which a shell reads as before", () => {
  const words = [`a.b=${resolve("x")}`, `a.b=["it's","${resolve("x y")}","file://${homedir()}/z"]`];
  const line = portableCommand(`printf '%s\\n' ${[...words, resolve("a b.ts")].map(quote).join(" ")}`);
  expect(line).not.toContain(resolve());
  expect(execFileSync("sh", ["-c", line], { encoding: "utf8" })).toBe(`${words.join("\n")}\n./a b.ts\n`);
});
