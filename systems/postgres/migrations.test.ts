import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { digestOfInputs } from "./migrate.ts";
import { scriptsOf } from "./migrations.ts";
import { ServerOptions } from "./options.ts";

function directoryWith(files: { readonly [name: string]: string | Buffer }): string {
  const directory = mkdtempSync(join(tmpdir(), "faultline-migrations-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), content);
  }
  return directory;
}

const sqlOf = (options: object): string[] =>
  scriptsOf(ServerOptions.parse(options)).map(({ sql }) => sql.trim());

it.each([
  ["Flyway", { "V10__c.sql": "c", "V2__a.sql": "a", "V2.1__b.sql": "b", "U2__a.sql": "undo" }],
  ["golang-migrate", { "1_a.up.sql": "a", "1_a.down.sql": "undo", "2_count_down.sql": "b", "3.SQL": "c" }],
  [
    "Prisma and Diesel",
    { "1_a/migration.sql": "a", "2/up.sql": "b", "2/down.sql": "undo", "3.sql": "c", "lock.toml": "" },
  ],
  [
    "dbmate and goose",
    { "1.sql": "a\n-- migrate:down\nundo", "2.sql": "b\r\n-- +goose Down\r\nundo", "3.sql": "c" },
  ],
  [
    "Windows and macOS",
    { "1.sql": "\uFEFFa", "2.sql": Buffer.from("\uFEFFb", "utf16le"), "3.sql": "c", "._3.sql": "x" },
  ],
])("runs the schema, then the files of %s in order, and undoes nothing", (_, files) => {
  expect(sqlOf({ schema: "first", migrations: directoryWith(files) })).toEqual(["first", "a", "b", "c"]);
});

it("names a path that it cannot use", () => {
  const directory = directoryWith({ "js/1.js": "", "latin.sql": Buffer.from("é", "latin1") });
  expect(() => sqlOf({ migrations: join(directory, "js") })).toThrow(/js has no .sql file.*migrate/);
  expect(() => sqlOf({ migrations: [join(directory, "none")] })).toThrow("none does not exist");
  expect(() => sqlOf({ migrations: directory })).toThrow("latin.sql is not UTF-8");
  expect(() => digestOfInputs(ServerOptions.parse({ migrateInputs: [join(directory, "none")] }))).toThrow(
    "none",
  );
});
