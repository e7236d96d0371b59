/** Builds the examples in Go, Python and Java from Debian's packages, without a network. */
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const EXAMPLES = {
  go: {
    folder: "examples/starter-go",
    system: "tickets",
    build: (cwd: string): void => buildGo(cwd, "tickets"),
  },
  python: { folder: "examples/languages", system: "python", build: (): void => {} },
  java: { folder: "examples/languages", system: "java", build: buildJava },
};

/**
 * Debian 12 has the client of etcd 3.4, under its earlier import path. `.ci/install` makes GO_LIBRARIES. This build takes
 * the place of a definition's own, which would download modules.
 */
export function buildGo(cwd: string, program: string): void {
  const rewrite = (names: RegExp, from: RegExp, to: string): void => {
    for (const file of readdirSync(cwd).flatMap((name) => (names.test(name) ? join(cwd, name) : [])))
      writeFileSync(file, readFileSync(file, "utf8").replace(from, to));
  };
  rewrite(/\.go$/, /etcd\/client\/v3/g, "etcd/clientv3");
  rewrite(/^(system|faultline\.config)\.(ts|mjs)$/, /build: \["go", .*\]/, 'build: ["true"]');
  const GOPATH = [process.env.GO_LIBRARIES, "/usr/share/gocode"].filter(Boolean).join(":");
  // The libraries compile faster unoptimized, and Gin without MessagePack.
  const quickly = ["go.", "google.", "golang.", "github.", "gopkg."].map(
    (host) => `-gcflags=${host}...=-N -l -dwarf=false`,
  );
  execFileSync("go", ["build", ...quickly, "-tags=nomsgpack", "-ldflags=-w", "-o", program], {
    cwd,
    env: { ...process.env, GO111MODULE: "off", GOGC: "800", GOPATH },
  });
}

function buildJava(cwd: string): void {
  execFileSync("javac", ["Tickets.java"], { cwd });
}
