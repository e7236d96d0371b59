import { expect, it } from "vitest";
import { directoryAdvice } from "./boot.ts";

it("advises on the working directory only if a relative path was not found in the node's own", () => {
  const missing = (path: string) => [`Error: ENOENT: no such file or directory, open '${path}'`];
  expect(directoryAdvice(true, missing(".env"))).toEqual([expect.stringContaining("worksIn")]);
  expect(directoryAdvice(true, missing("/etc/app.conf"))).toEqual([]);
  expect(directoryAdvice(false, missing(".env"))).toEqual([]);
});
