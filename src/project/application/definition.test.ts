import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { applicationIn } from "./definition.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-init-"));
afterAll(() => rmSync(home, { recursive: true }));

const manifest = (scripts: object, ...packages: string[]) => ({
  name: "@shop/api",
  scripts,
  dependencies: Object.fromEntries(packages.map((name) => [name, "1"])),
});
const START = { start: "node server.js" };
const NODE = {
  listen: "LISTEN",
  services: { db: { url: "db://root@host/test", address: "DB", port: 1 }, redis: { url: "REDIS" } },
};

function project(files: Record<string, unknown>): string {
  const root = mkdtempSync(join(home, "project-"));
  for (const [path, content] of Object.entries({ "package.json": manifest(START), ...files })) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), typeof content === "string" ? content : JSON.stringify(content));
  }
  return root;
}

/** Evaluates the written files, with functions in place of Faultline's that return what they get. */
async function guess(given: Record<string, unknown> | string) {
  const { files, notes } = await applicationIn(typeof given === "string" ? given : project(given));
  const [config, env = ""] = files.values();
  const code =
    env.replace("export default", "const env =") +
    config.replace(/^import .*/gm, "").replace("export default", "return");
  const names = ["defineConfig", "defineSystem", "defineWorkload", "postgres", "mariadb", "redis"];
  const [system] = new Function(...names, code)(
    ...names.map((use) => (fields) => ({ use, ...fields })),
  ).systems;
  return { ...system, ...system.services.app.program(NODE), all: code + notes.join("\n") };
}

it("finds no application in a library or an empty project", async () => {
  expect(
    await applicationIn(project({ "package.json": { main: "index.js" }, "index.js": "" })),
  ).toBeUndefined();
  expect(
    await applicationIn(project({ "package.json": manifest({ start: "faultline run" }) })),
  ).toBeUndefined();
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
  [
    {
      "package.json": { workspaces: ["apps/*"], scripts: { dev: "turbo dev" } },
      "apps/admin/package.json": manifest(START, "next"),
      "apps/api/package.json": manifest(START, "fastify"),
      "apps/api/.env.sample": "API_PORT=5000",
    },
    "npm -w apps/api start",
    5000,
  ],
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

it("finds the routes of Next.js, and lets it compile its config", async () => {
  const { defaults, all } = await guess({
    "package.json": manifest({ start: "next start" }, "next"),
    "next.config.ts": "",
    "src/app/api/posts/route.ts": "export function GET() {}",
    "src/app/api/posts/[id]/route.ts": "export function GET() {}",
    "src/app/api/pay/route.ts": "export function POST() {}",
    "pages/api/users.js": 'if (req.method === "GET");',
  });
  expect(defaults.addons).toEqual(["@next/swc"]);
  expect(all.match(/(?<="GET )[^"]+/g)).toEqual(["/api/users", "/api/posts"]);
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

it("stands in for missing settings files, and suggests the seed", async () => {
  const scripts = {
    start: "npm run app",
    app: "node --env-file=.env --env-file defaults.env a",
    test: "node --env-file=.env.test",
    "seed:create": "a",
    "seed:run": "b",
  };
  const { files, all } = await guess({ "package.json": manifest(scripts, "pg"), "defaults.env": "" });
  expect(files).toEqual({ ".env": "" });
  expect(all).toContain('"seed:run"');
});
