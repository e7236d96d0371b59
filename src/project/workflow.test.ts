import { expect, it, vi } from "vitest";
import { parse } from "yaml";
import { starterFiles } from "../init/starter.ts";
import { packageManager } from "./dependencies.ts";

vi.mock("./dependencies.ts", () => ({ packageManager: vi.fn() }));

function stepsWith(manager: ReturnType<typeof packageManager>): string {
  vi.mocked(packageManager).mockReturnValue(manager);
  const { jobs } = parse(starterFiles("go").get(".github/workflows/faultline.yml") ?? "");
  return jobs.nightly.steps.map(({ uses, run }: Record<string, string>) => uses ?? run).join("\n");
}

it.each(["pnpm", "yarn"] as const)("installs Corepack before it calls %s", (manager) => {
  expect(stepsWith(manager)).toMatch(
    new RegExp(`npm install --global corepack\n.*corepack ${manager} install`),
  );
});

it("uses no action that runs on Node 20", () => {
  const oldest = { checkout: 5, "setup-node": 5, "setup-go": 6, cache: 5, "upload-artifact": 6 };
  const actions = [...stepsWith("npm").matchAll(/^actions\/([\w-]+).*@v(\d+)$/gm)];
  expect(actions).toHaveLength(6);
  for (const [, name = "", major] of actions)
    expect(Number(major)).toBeGreaterThanOrEqual(Object(oldest)[name]);
});
