/** A small suite with a finding, and what a suite wrote apart from times. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

const base = { nodes: 3, duration: 2, faults: [] };

export const smallSuite = JSON.stringify({
  name: "small",
  base,
  matrices: [
    { name: "clean", vary: { workload: ["register", "set"] }, seeds: 2 },
    { name: "planted", base: { workload: "kv", bug: "txn-sees-own-puts" }, seeds: 3 },
  ],
});

export function suiteOutputs(store: string): Record<string, string> {
  const folder = join(store, "suites", "small");
  const [night = ""] = readdirSync(folder);
  const timeless = (file: string): string =>
    readFileSync(join(folder, night, file), "utf8")
      .replace(/\d{4}-\d\d-\d\d[-T ][\d:.]+Z?/g, "TIME")
      .replace(
        /"(elapsed|cpuSeconds)": [\d.]+|time="[\d.]+"|\b[\d.]+ (ms|s|min|seconds?|minutes?)\b/g,
        "DURATION",
      );
  return Object.fromEntries(
    ["summary.json", "junit.xml", "summary.md", "index.html"].map((file) => [file, timeless(file)]),
  );
}
