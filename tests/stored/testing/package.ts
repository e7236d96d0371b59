/** The packed package, at work in copies of what releases wrote. */

import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, expect } from "vitest";
import { type Ended, faultline, started } from "../../testing/command-line.ts";
import { install } from "../../testing/installation.ts";
import { unpack } from "./unpacked.ts";

interface Copy {
  readonly path: string;
  call(line: string): Promise<Ended>;
  text(file: string): string;
  json(file: string): ReturnType<typeof JSON.parse>;
  /** Serves the store until the test ends, and returns the origin. */
  serve(): Promise<string>;
}

export interface Installed {
  /** The project that has the package. */
  readonly home: string;
  /** The path of the package's command. */
  readonly main: string;
  /** Copies a folder of testdata/ into the project, and unpacks its compressed files. */
  open(folder: string): Copy;
}

/** Installs the package and `libraries` before the tests of a file, and removes them afterwards. */
export function installed(libraries: readonly string[] = []): Installed {
  const project = { home: "", main: "", open: (folder: string): Copy => copy(folder, project) };
  beforeAll(() => {
    project.home = mkdtempSync(join(tmpdir(), "faultline-installed-"));
    project.main = install(project.home, libraries);
    return () => rmSync(project.home, { recursive: true });
  });
  return project;
}

function copy(folder: string, { home, main }: Installed): Copy {
  const path = mkdtempSync(join(home, "project-"));
  unpack(folder, path);
  const text = (file: string): string => readFileSync(join(path, file), "utf8");
  return {
    path,
    text,
    json: (file) => JSON.parse(text(file)),
    call: (line) => faultline(line.split(" "), path, main),
    async serve() {
      const [line] = await once(started(["serve", "--port", "0"], path, main).stdout!, "data");
      return /^http:\/\/[^/]+/.exec(String(line))![0];
    },
  };
}

/** Expects a page at each path, with all the words that follow the path. */
export async function expectPages(origin: string, pages: readonly (readonly string[])[]): Promise<void> {
  for (const [path, ...words] of pages) {
    const response = await fetch(origin + path);
    const body = await response.text();
    expect([path, response.status, words.filter((word) => !body.includes(word))]).toEqual([path, 200, []]);
  }
}
