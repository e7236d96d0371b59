import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { journal } from "./testing/journal.ts";

const REAL = ["--place", "processes", "--seed", "1", "--faults", "kill"];

it("shrinks a real failure that needs no fault, and keeps only the result", async () => {
  const { home, command } = journal();
  await command("run", ...REAL, "--set", "mistake=filter", "--duration", "2");
  const { status, stdout } = await command("shrink", "--json");
  expect(status).toBe(1);
  expect(JSON.parse(stdout)).toMatchObject({
    plan: { faults: [], duration: 1 },
    cause: { faults: [], removed: ["kill"], repeated: { runs: 3, failed: 3 } },
  });
  expect(readdirSync(join(home, "store/set"))).toHaveLength(2);
});
