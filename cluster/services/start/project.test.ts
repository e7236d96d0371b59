import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { systemTest } from "../../../core/testing/thorough.ts";
import { ProgramFields } from "../launch.ts";
import { inProject, jobOf } from "./project.ts";
import { folderWith } from "./testing/folder.ts";

const here = folderWith({
  "a.js": "",
  "b.ts": "",
  "dist/main.js": "",
  ".env": "A=1\nB=$A/2\nGIVEN=file\n",
  "start.sh": '#!/bin/sh\nset -e\n# a comment\nnode a\nexec node \\\n a "$@"\n',
  "nest-cli.json": {},
  "apps/api/package.json": { name: "@shop/api", main: "main.js", scripts: { start: "node ." } },
  "apps/api/main.js": "",
  "node_modules/.bin/tool": '#!/bin/sh\nexec node  "$basedir/../tool/cli.js" "$@"\n',
  "node_modules/tool/cli.js": "#!/usr/bin/env node\n",
});

function launched(start, place = "simulated") {
  const scripts = { start, prehooked: "node a 1", hooked: "node a 2", "on:a": "node a", "on:b": "tsx b" };
  writeFileSync(
    join(here, "package.json"),
    `\uFEFF${JSON.stringify({ scripts, workspaces: ["apps/*"] })}\r\n`,
  );
  const launch = ProgramFields.parse({ commands: [["npm", "start"]], env: { GIVEN: "x y" } });
  return inProject(launch, { place, system: "shop", services: { db: { migrate: "true" } } }, here);
}

function shown(job) {
  if (job.jobs) return `(${job.jobs.map(shown).join(` ${job.operator} `)})`;
  const env = Object.entries(job.env).flatMap((entry) =>
    entry[0].startsWith("npm_") ? [] : entry.join("="),
  );
  return [...(job.cwd ? [`${job.cwd}:`] : []), ...env, ...job.command].join(" ").replaceAll(here, "~");
}

const API = "~/apps/api: node ~/apps/api/main.js";

it.each([
  ["npx --no-install tool@1 start -p 80", "node ~/node_modules/tool/cli.js start -p 80"],
  ["yarn tool start", "node ~/node_modules/tool/cli.js start"],
  ["npm run -s hooked -- --port 3", "(node ~/a.js 1 && node ~/a.js 2 --port 3)"],
  ["node --run hooked", "node ~/a.js 2"],
  ["npm start --workspace=apps/api", API],
  ["pnpm -F api run start", API],
  ["yarn workspace @shop/api start", API],
  ["npm --prefix apps/api start", API],
  ["cd apps/api && yarn start", API],
  ["cross-env C=3 dotenv -e .env -- node a 2>&1 | pino-pretty", "C=3 A=1 B=1/2 node ~/a.js"],
  ["nodemon -w src --exec 'ts-node -T' b.ts", "ts-node -T ~/b.ts"],
  ["tsx watch --clear-screen=false b", "tsx ~/b.ts"],
  ["node --watch a --watch", "node ~/a.js --watch"],
  ["nest start --watch", "node --enable-source-maps ~/dist/main.js"],
  ["run-p 'on:*'", "(node ~/a.js & tsx ~/b.ts)"],
  ["run-s on:*", "(node ~/a.js && tsx ~/b.ts)"],
  ['concurrently -n a,b "npm:on:a" "tsc -w"', "node ~/a.js"],
  ["./start.sh 1", "(node ~/a.js && node ~/a.js 1)"],
  ["rm -rf dist && tsc && prisma migrate deploy && node dist/main", "node ~/dist/main.js"],
  ["tsc && node out/main", "(tsc && node out/main)"],
  ["node a $(date)", "sh -c node a $(date)"],
  ["node 'a", "sh -c node 'a"],
  ["cd apps && node $OLDPWD/a", "sh -c cd apps && node $OLDPWD/a"],
])("the script %s runs %s", (script, expected) => {
  const launch = launched(script);
  expect(shown(jobOf(launch, launch.commands[0]))).toBe(expected);
});

systemTest.each([
  `printf '[%s]' $GIVEN "$GIVEN" '$GIVEN' \\$GIVEN "" $ABSENT \${ABSENT:-a b} "\${GIVEN:-c}" a#b # c`,
  "A=1 B=$A printenv B; printenv A || printf none",
  "A=1; printenv A; printf $A; export A; printenv A",
  "false && printf a || printf b; (cd apps && pwd); pwd",
  "false && cd apps; pwd",
  "false; true",
  "set -e; false && printf a; printf b; false; printf c",
  "set -a && . ./.env && set +a && printenv B",
])("%s does what it does in sh", (script) => {
  const {
    commands: [[program, ...words]],
    env,
  } = launched(script, "processes");
  const options = { cwd: here, env: { PATH: process.env.PATH, ...env }, encoding: "utf8" };
  const { status, stdout } = spawnSync("sh", ["-c", script], options);
  expect(spawnSync(program, words, options)).toMatchObject({ status, stdout });
});

it("says what it skips, and keeps values out of command lines", () => {
  const { remarks, commands } = launched("tsc && KEY=hunter2 node a", "processes");
  expect(remarks).toEqual([expect.stringContaining("skipped tsc")]);
  expect(commands.join()).not.toContain("hunter2");
});

it.each([
  ["npm run hookd", /no script hookd.*hooked/],
  ["npm -w web start", /no workspace web/],
  ["npx absent-tool", /absent-tool is not in node_modules/],
  ["npm start", /runs itself/],
])("refuses %s", (script, message) => {
  expect(() => launched(script)).toThrow(message);
});
