/** The first screen of a Go service's failure leads to its lease or its watch, and to the line behind it. */
import { readFileSync } from "node:fs";
import { beforeAll, expect, it } from "vitest";
import { buildGo } from "../../src/project/testing/languages.ts";
import { type Project, projectsOf } from "./testing/cases.ts";

const open = projectsOf("etcd-accounts", { sharesGo: false });
const source = readFileSync(new URL("testdata/etcd-accounts/main.go", import.meta.url), "utf8").split("\n");
const lineOf = (text: string): string =>
  `main\\.go:${source.findIndex((line) => line.includes(text)) + 1}\\b`;
// Another goroutine opens a watch on the same stream at the same time.
const WATCH = `watch /routes/\\* [^\\n]*${lineOf('etcd.Watch(ctx, "/routes/"')}`;
const CACHED = "the cache is complete";

let project: Project;
beforeAll(() => {
  project = open();
  buildGo(project.path(), "service");
});

it.each([
  [
    "gap",
    CACHED,
    ["api-2 +get /routes/", "put /routes/a", WATCH, "misses revision \\d+ \\(put /routes/a\\)"],
  ],
  [
    "resumes-now",
    CACHED,
    [WATCH, "from api-2", "is compacted", WATCH, "misses revision \\d+ \\(put /routes/b\\)"],
  ],
  [
    "no-leader",
    CACHED,
    [WATCH, "cancelled: etcdserver: no leader", "logs: routes:", "not received revision"],
  ],
  [
    "empty-lease",
    "both are registered",
    [lineOf("etcd.Grant"), "logs: taking a new lease", "expired; /instances/api-2", "grant a"],
  ],
])("explains the mistake %s", (name, property, steps) =>
  project.check({
    args: `run --plan ${name}.yaml --shrink-budget 0`,
    code: 1,
    anomaly: `${property}: wrong final state`,
    prints: [new RegExp(steps.join(".*"), "s")],
    omits: [/\/limits|unary invoker/],
  }),
);

it("asks etcd and the service at a moment, twice with the same result", async () => {
  const command =
    "etcdctl get --prefix /routes/ --keys-only; curl -s api:8080/list?/routes/; ls ~/store-1/member";
  const ask = () =>
    project.run({ args: `replay --plan no-leader.yaml --at 15.5s --on store --exec '${command}'` });
  const first = await ask();
  expect(first).toEqual({ code: 0, out: '/routes/b\n\n["/routes/b"]\nsnap\nwal\n', err: "" });
  expect(await ask()).toEqual(first);
});
