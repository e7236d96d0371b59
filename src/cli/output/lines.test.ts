import { expect, it, onTestFinished, vi } from "vitest";
import { declareSecret, forgetSecrets } from "../../../core/secrets/declared.ts";
import { printLines } from "./lines.ts";

it("masks a secret with spaces wherever its line is broken", () => {
  declareSecret("correct horse battery staple");
  onTestFinished(forgetSecrets);
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  for (let columns = 10; columns < 50; columns++) {
    vi.stubEnv("COLUMNS", `${columns}`);
    printLines(["the node logged correct horse battery staple and ended"]);
  }
  const printed = write.mock.calls.map(([text]) => text).join("");
  expect(printed).toMatch(/logged\n/);
  expect(printed).not.toMatch(/horse|battery|staple/);
});
