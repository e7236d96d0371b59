/** Each checkout gets its own workspace from pnpm and Yarn. `.ci/install managers` has those. */
import { execSync } from "node:child_process";
import { join } from "node:path";
import { expect, it, vi } from "vitest";
import { forbidMounts, outputs, project } from "./testing/sides.ts";

const PNPM = "packages: [settings]\n";

it.each([
  ["Yarn with Plug'n'Play", "yarn", { "yarn.lock": "" }, {}],
  ["Yarn with node_modules", "yarn", { "yarn.lock": "", ".yarnrc.yml": "nodeLinker: node-modules" }, {}],
  ["pnpm", "pnpm", { "pnpm-workspace.yaml": PNPM }, {}],
  [
    "pnpm with an injected package",
    "pnpm",
    { "pnpm-workspace.yaml": PNPM },
    { dependenciesMeta: { settings: { injected: true } } },
  ],
])(
  "builds and runs the workspace of each side with %s",
  async (_, manager, files, fields) => {
    const { history, top, home } = project();
    const variables = {
      PATH: `${process.env.PACKAGE_MANAGERS}:${process.env.PATH}`,
      XDG_DATA_HOME: join(home, "data"),
      XDG_CACHE_HOME: join(home, "cache"),
      YARN_GLOBAL_FOLDER: join(home, "yarn"),
      YARN_ENABLE_TELEMETRY: "false",
      YARN_ENABLE_IMMUTABLE_INSTALLS: "false",
    };
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    history.write({
      ...files,
      ".gitignore": "node_modules\n.yarn\n.pnp.*\nbuilt",
      "package.json": JSON.stringify({
        type: "module",
        workspaces: ["settings"],
        scripts: { build: "node main.mjs >built" },
        dependencies: { settings: "workspace:*" },
        ...fields,
      }),
      "main.mjs": 'import "settings";',
      "settings/package.json": '{ "name": "settings", "version": "1.0.0" }',
      "settings/index.js": "console.log('old')",
    });
    execSync(`${manager} install`, { cwd: top });
    history.git("add", ".");
    history.commit("Begin");
    history.write({ "settings/index.js": "console.log('new')" });
    const inherited = JSON.parse(
      `${execSync(`${manager} exec node -p 'JSON.stringify(process.env)'`, { cwd: top })}`
        .trim()
        .split("\n")
        .at(-1),
    );
    for (const [name, value] of Object.entries(inherited)) vi.stubEnv(name, value);
    const line = "echo $(cat built) $(node --no-warnings main.mjs)";
    expect(await outputs(top, "HEAD", line)).toEqual(["old old", "new new"]);
    forbidMounts(home);
    expect(await outputs(top, "HEAD", line)).toEqual(["old old", "new new"]);
  },
  240_000,
);
