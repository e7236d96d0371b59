import { expect, it } from "vitest";
import { RealRuntime } from "./runtime.ts";

it("keeps of the boot only the last role of each node", () => {
  const runtime = new RealRuntime(1);
  runtime.traceAt("n1", "start", {});
  runtime.traceAt("n1", "role", { leads: false, term: 1 });
  runtime.traceAt("n1", "role", { leads: true, term: 2 });
  runtime.begin();
  expect(runtime.events).toMatchObject([
    { kind: "began" },
    { node: "n1", kind: "role", detail: { leads: true, term: 2 } },
  ]);
});
