/** A project in a scratch folder, which is removed after the tests of the enclosing block. */
import { execFileSync } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, expect } from "vitest";
import { type Ended, faultline } from "../../../tests/testing/command-line.ts";

const root = fileURLToPath(new URL("../../..", import.meta.url));

export interface Folder {
  readonly home: string;
  cli(line: string): Promise<Ended>;
  /** A file of the latest run. */
  latest(file: string): string;
  /** Makes these packages of Faultline's own, and Faultline, importable. */
  link(...packages: readonly string[]): void;
  /** The same by copies, with their dependencies: a container cannot follow a link. */
  copy(...packages: readonly string[]): void;
  /** Installs what its package.json names. */
  install(): void;
}

/** Runs `init`, and spares it the packing of Faultline: it keeps an alias that package.json names. */
export async function init(home: string, starter: string): Promise<void> {
  writeFileSync(
    join(home, "package.json"),
    '{ "devDependencies": { "faultline": "npm:@example/faultline" } }',
  );
  expect(await faultline(["init", starter], home)).toMatchObject({ status: 0 });
}

/** `template` is a folder of the repository whose files it begins with. */
export function folder(template?: string): Folder {
  const home = mkdtempSync(join(tmpdir(), "faultline-project-"));
  afterAll(() => rmSync(home, { recursive: true, force: true }));
  if (template !== undefined) cpSync(join(root, template), home, { recursive: true });
  const link = (...packages: readonly string[]): void => {
    mkdirSync(join(home, "node_modules"), { recursive: true });
    symlinkSync(root, join(home, "node_modules/faultline"));
    for (const name of packages)
      symlinkSync(join(root, "node_modules", name), join(home, "node_modules", name));
  };
  const copy = (...packages: readonly string[]): void => {
    for (const name of packages) {
      const [from, to] = [root, home].map((each) => join(each, "node_modules", name)) as [string, string];
      if (existsSync(to) || !existsSync(from)) continue;
      cpSync(from, to, { recursive: true });
      copy(...Object.keys(JSON.parse(readFileSync(join(from, "package.json"), "utf8")).dependencies ?? {}));
    }
  };
  return {
    home,
    link,
    copy,
    cli: (line) => faultline(line.split(" "), home),
    latest: (file) => readFileSync(join(home, "store/latest", file), "utf8"),
    install() {
      const env = { NODE_EXTRA_CA_CERTS: process.env.INSTALL_CA_CERTS, ...process.env };
      execFileSync("npm", ["install", "--ignore-scripts", "--no-audit", "--no-fund"], { cwd: home, env });
      link();
    },
  };
}
