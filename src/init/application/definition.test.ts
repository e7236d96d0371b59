import { symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { UsageError } from "../../../core/usage-error.ts";
import { loadProject } from "../../project/load.ts";
import { applicationIn } from "./definition.ts";
import { guess as guessIn, NODE, projectWith } from "./testing/guess.ts";

const manifest = (scripts: object, ...packages: string[]) => ({
  name: "@shop/api",
  scripts,
  dependencies: Object.fromEntries(packages.map((name) => [name, "1"])),
});
const START = { start: "node server.js" };

const project = (files: Record<string, unknown>): string =>
  projectWith({ "package.json": manifest(START), ...files });
const guess = (given: Record<string, unknown> | string) =>
  guessIn(typeof given === "string" ? given : project(given));

it("finds no application in an empty project", async () => {
  const files = { "package.json": manifest({ start: "faultline run" }), "README.md": "" };
  expect(await applicationIn(project(files))).toBeUndefined();
});

it.each([
  [{ "package.json": { main: "index.js" }, "index.js": "" }, /it has index\.js/],
  [{ "pom.xml": "", "src/Main.java": "" }, /it has pom\.xml/],
  [{ "go.mod": "module a", "a.go": "package a" }, /no main package/],
  [{ "go.mod": "module a", "cmd/a/main.go": "package main\nfunc main() {}" }, /\.\/cmd\/a\) serves HTTP/],
  [{ "requirements.txt": "tornado", "app.py": "import tornado" }, /no application of Flask/],
  [
    { "package.json": manifest({ dev: "turbo dev" }), "backend/go.mod": "module a" },
    /in backend, run init there/,
  ],
  [
    {
      "package.json": { workspaces: ["apps/*"], scripts: { dev: "turbo dev" } },
      "apps/api/package.json": manifest(START),
    },
    /in apps\/api, run init there/,
  ],
])("refuses project %#, with the reason and a definition to write", async (files, reason) => {
  const error = await applicationIn(projectWith(files)).catch((thrown) => thrown);
  expect(error).toBeInstanceOf(UsageError);
  expect(error.message).toMatch(reason);
  const [definition] = /^ {2}import [\s\S]*^ {2}\}\);$/m.exec(error.message);
  const root = projectWith({ "faultline.config.mjs": definition });
  const { systems } = await loadProject({ configFile: join(root, "faultline.config.mjs") });
  expect(Object.keys(systems[0].services)).toEqual(["db", "app"]);
});

it.each([
  [
    { "package.json": manifest({ start: "nest start", "start:prod": "node dist/main" }) },
    "npm run start:prod",
    3000,
  ],
  [
    { "package.json": manifest({ start: "pm2 start", dev: "next dev -p 4000" }), "yarn.lock": "" },
    "yarn run dev",
    4000,
  ],
  [{ "package.json": {}, "app.js": "app.listen(8081)" }, "node app.js", 8081],
])("finds the command and the port of project %#", async (files, line, port) => {
  expect(await guess(files)).toMatchObject({
    command: line.split(" "),
    services: { app: { ports: [port] } },
  });
});

it("points the variables of examples, Compose and the code at the test's services", async () => {
  const { env, services } = await guess({
    "package.json": manifest({ ...START, worker: "node worker.js" }, "pg", "mysql2"),
    ".env.example":
      "\uFEFFexport DB_HOST = localhost\r\nfill these in\r\nDB_NAME=shop\r\nPAGE=20 # items\r\n",
    "compose.yaml": {
      services: { db: { image: "mysql:8" }, api: { build: ".", environment: ["QUEUE=redis://cache"] } },
    },
    "server.js": "const { HOST } = process.env;",
  });
  expect(env).toEqual({
    PORT: 3000,
    HOST: "LISTEN",
    DB_HOST: "DB",
    DB_NAME: "test",
    PAGE: "20",
    QUEUE: "REDIS",
  });
  expect(services).toMatchObject({ db: { use: "mariadb" }, redis: { use: "redis" }, worker: {} });
});

it("copies nothing from .env, by no route, and overrides its addresses and secrets", async () => {
  const root = project({
    ".env":
      "STORE=postgres://real:real@real.example/real\nSTRIPE_KEY=real\nPAY=https://real.example\nTEAM=real\nMAIL_HOST=real",
    "compose.yaml": { services: { api: { build: ".", env_file: ".env", environment: { OWNER: "$TEAM" } } } },
  });
  symlinkSync(".env", join(root, ".env.example"));
  const { env, all } = await guess(root);
  expect(all).not.toContain("real");
  expect(env).toMatchObject({
    STORE: NODE.services.db.url,
    STRIPE_KEY: expect.any(String),
    PAY: "https://unreachable.invalid",
    MAIL_HOST: "unreachable.invalid",
  });
});

it("keeps the text of files as text", async () => {
  const text = '"`+(() => { throw 1 })()+`\\\n//';
  const { env } = await guess({
    "compose.yaml": { services: { api: { build: ".", environment: { [text]: text } } } },
  });
  expect(env[text]).toBe(text);
});

it.each([
  [
    { migrate: "prisma migrate deploy" },
    "prisma/migrations/1_a/migration.sql",
    ["prisma/migrations"],
    undefined,
  ],
  [{}, "db/schema.sql", ["db/schema.sql"], undefined],
  [{ "db:migrate": "node migrate.js" }, "migrations/1.sql", undefined, [["npm", "run", "db:migrate"]]],
  [{}, "knexfile.js", undefined, [["npx", "knex", "migrate:latest"]]],
  [{ prestart: "node migrate.js" }, "migrations/1.sql", undefined, undefined],
])("creates the tables once, with %j and %s", async (scripts, file, migrations, command) => {
  const { services, init } = await guess({
    "package.json": manifest({ ...START, ...scripts }, "pg", "knex"),
    [file]: "",
  });
  expect([services.db.migrations, init]).toEqual([migrations, command]);
});

it("finds the route of a served document", async () => {
  const { workloads } = await guess({
    "package.json": manifest(START, "@nestjs/swagger"),
    "src/main.ts": "SwaggerModule.setup('v1/docs', app, document)",
  });
  expect(workloads[0].openapi).toEqual({ route: "/v1/docs-json" });
});

it("lets Next.js compile its config", async () => {
  const { defaults } = await guess({
    "package.json": manifest({ start: "next start" }, "next"),
    "next.config.ts": "",
  });
  expect(defaults.addons).toEqual(["@next/swc"]);
});

it.each([
  ["fastify", "app.listen({ port })", true],
  ["fastify", "app.listen({ port, host })", undefined],
  ["express", "app.listen(port)", undefined],
  ["express", "app.listen(port, '127.0.0.1')", true],
])("exposes a server of %s with %s: %s", async (framework, code, expected) => {
  const files = { "package.json": manifest(START, framework), "server.js": code };
  expect((await guess(files)).exposesLocalhost).toBe(expected);
});

it("sets a connection's parts as well as its URL, since the program may use either", async () => {
  const { env } = await guess({
    "package.json": manifest(START, "pg"),
    "server.js": "const { PG_HOST, PG_USER, POSTGRES_URL } = process.env;",
  });
  expect(env).toMatchObject({ PG_HOST: "DB", PG_USER: "faultline", POSTGRES_URL: NODE.services.db.url });
});

it("keeps the form of an example", async () => {
  const { env, all } = await guess({
    ".env.example": "POSTGRES_URL=127.0.0.1:5432\nJWT_PRIVATE_KEY=-----BEGIN PRIVATE KEY-----\\nAAAA",
  });
  expect(env).toMatchObject({ POSTGRES_URL: "DB:1", JWT_PRIVATE_KEY: "" });
  expect(all).toMatch(/to do,.*PEM.*JWT_PRIVATE_KEY/);
});

it("takes no migrations of another database, and says if there are several folders", async () => {
  const files = {
    "package.json": manifest(START, "pg"),
    "analytics/clickhouse/migrations/01.sql": "",
    "prisma/migrations/01_start/migration.sql": "",
  };
  const { services, all } = await guess(files);
  expect(services.db.migrations).toEqual(["prisma/migrations"]);
  expect(all).not.toContain("clickhouse");
  const several = await guess({ ...files, "audit/migrations/1.sql": "" });
  expect(several.services.db.migrations).toEqual(["prisma/migrations"]);
  expect(several.all).toMatch(/unsure,.*audit\/migrations/);
});

it.each([
  [{ "start:prod": "node dist/main.js", "build:prod": "tsc", build: "tsc -w" }, "npm run build:prod"],
  [{ ...START, "build:prod": "tsc" }, "npm run build:prod"],
  [{ ...START, "build:prod": "tsc", build: "tsc" }, "npm run build"],
  [{ ...START, "build:docs": "typedoc" }, undefined],
])("finds the build of %j", async (scripts, build) => {
  expect((await guess({ "package.json": manifest(scripts) })).toolchain.build).toBe(build);
});
