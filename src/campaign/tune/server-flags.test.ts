import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { requireOwnFlags } from "./server.ts";

const check =
  (...all) =>
  () =>
    requireOwnFlags(
      "s",
      all.map((etcd) => ({ system: "etcd", etcd: { image: "etcd:v3.5.0", ...etcd } })),
      builtins,
    );

it.each([[["--election-timeout=500"]], [["--election-timeout", "500"]]])(
  "refuses to vary an option that %j overrides",
  (flags) => {
    expect(check({ electionMs: 1000, flags }, { electionMs: 3000, flags })).toThrow(
      "--election-timeout=500 overrides",
    );
  },
);

it("accepts flags that are varied themselves, or that concern other options", () => {
  expect(check({ flags: ["--election-timeout=500"] }, { flags: ["--election-timeout=900"] })).not.toThrow();
  const flags = ["--snapshot-count=5"];
  expect(check({ electionMs: 1000, flags }, { electionMs: 3000, flags })).not.toThrow();
});
