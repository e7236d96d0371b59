import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it, vi } from "vitest";
import { parseAllDocuments } from "yaml";
import { UsageError } from "../../core/usage-error.ts";
import { requireSeen } from "../campaign/suite/limits/declared.ts";
import { cellsOf, parseSuite } from "../campaign/suite/suite.ts";
import { NEEDS } from "../doctor/kubernetes/permissions.ts";
import { withAttachedOptions } from "../etcd/preflight/attached.ts";
import { attachingOf } from "../flags/attached.ts";
import { metrics } from "../metrics/table.ts";
import { withAttached } from "../project/attached.ts";
import { builtins } from "../registry.ts";
import { assemble } from "../run/assemble.ts";
import { resolve } from "../run/resolve.ts";
import { whyUnseen } from "../run/unseen-metrics.ts";

const home = mkdtempSync(join(tmpdir(), "faultline-attach-"));
afterAll(() => rmSync(home, { recursive: true }));

function saved(settings) {
  writeFileSync(join(home, "a.yaml"), JSON.stringify(settings));
  return join(home, "a.yaml");
}

const kubernetes = { statefulSet: "etcd", port: 2379 };
/** As a thread gets it, after the main thread has looked it up. */
const set = {
  name: "etcd",
  namespace: "db",
  service: "etcd",
  port: 2379,
  pods: ["etcd-0", "etcd-1", "etcd-2"],
};

it.each([
  [/kubectl is not on the PATH/, { kubernetes: { ...kubernetes, statefulSet: "other" } }, {}, {}],
  [/takes the place of endpoints/, { kubernetes, endpoints: ["a.invalid:1"] }, {}, {}],
  [/takes the place of the command kill/, { kubernetes, commands: { kill: "true" } }, {}, {}],
  [/takes the place of --endpoints/, { kubernetes }, { endpoints: "a.invalid:1" }, {}],
  [/kill: it needs the agent/, { kubernetes }, {}, { faults: ["kill"] }],
  [/says 5, but StatefulSet etcd has replicas: 3/, { kubernetes }, {}, { nodes: 5 }],
  [/kubernetes\.port/, { kubernetes: { ...kubernetes, port: "client" } }, {}, {}],
  [/statefulSet/, { kubernetes: { statefulset: "etcd", port: 2379 } }, {}, {}],
])("the setting kubernetes is refused with %s", (message, settings, flags, input) => {
  vi.stubEnv("PATH", home);
  const attempt = () => {
    const { attaching } = attachingOf({ attach: saved(settings), ...flags });
    const statefulSets = { [JSON.stringify(kubernetes)]: set };
    const registry = withAttached(builtins, {}, { ...attaching, statefulSets });
    assemble(resolve({ system: "etcd", place: "attached", ...input }, registry), registry);
  };
  expect(attempt).toThrow(UsageError);
  expect(attempt).toThrow(message);
});

describe("a metric that rests on the events of nodes", () => {
  const attachments = [{ endpoints: ["a.invalid:1", "b.invalid:1", "c.invalid:1"] }];
  const registry = withAttached(builtins, {}, { attachments, isConfirmed: false });
  const unseenOn = (place) =>
    metrics.flatMap(({ name }) =>
      whyUnseen(name, resolve({ system: "etcd", place }, registry), registry) ? name : [],
    );

  it("cannot be measured on an attached cluster", () => {
    expect(unseenOn("attached")).toEqual([
      "false-elections",
      "leader-changes",
      "false-detections",
      "failover",
    ]);
    expect(unseenOn("processes")).toEqual([]);
  });

  it("cannot be limited by a suite whose tests are all attached", () => {
    const limiting = (...places) => {
      const matrices = places.map((place) => ({ name: place, base: { system: "etcd", place } }));
      const suite = parseSuite({ name: "s", maxSlowdown: { failover: 20, outage: 20 }, matrices }, "s");
      const cells = cellsOf(suite, () => {});
      return () => requireSeen(suite, cells, registry);
    };
    expect(limiting("attached")).toThrow(/maxSlowdown\.failover: .*attached.*remove the limit/);
    expect(limiting("attached", "processes")).not.toThrow();
  });
});

it("the shipped roles grant what doctor asks for", () => {
  const text = readFileSync(new URL("../../examples/kubernetes/rbac.yaml", import.meta.url), "utf8");
  const roles = parseAllDocuments(text).map((document) => document.toJS());
  for (const { role, permissions } of Object.values(NEEDS)) {
    const { rules } = roles.find(({ kind, metadata }) => kind === "ClusterRole" && metadata.name === role);
    const granted = rules.flatMap(({ apiGroups: [group], resources: [resource], verbs }) =>
      verbs.map((verb) => `${verb} ${resource}${group && `.${group}`}`),
    );
    expect(granted).toEqual(expect.arrayContaining([...permissions]));
  }
});

describe("preflight --attach", () => {
  const endpoints = ["e1=a.invalid", "b.invalid:1"];
  function optionsOf(settings, flags = {}, warn = () => {}) {
    const terminal = { askPassword: undefined, hasDefaultPrefix: true, warn };
    return withAttachedOptions({ attach: saved(settings), ...flags }, terminal, async (options) => options);
  }

  it("takes the file's login, TLS and prefix, and names the settings that it does not use", async () => {
    vi.stubEnv("SECRET", "hunter2");
    const warn = vi.fn();
    const login = { user: "ann", password: { env: "SECRET" }, insecureSkipTlsVerify: true };
    const settings = { endpoints, ...login, prefix: "/app/", commands: { kill: "true" } };
    expect(await optionsOf(settings, {}, warn)).toMatchObject({
      endpoints: [{ url: "https://a.invalid:2379" }, { url: "https://b.invalid:1" }],
      access: { user: { name: "ann", password: "hunter2" }, skipVerify: true },
      prefix: "/app/faultline-preflight/",
    });
    expect(warn.mock.calls).toEqual([[expect.stringMatching(/: commands$/)]]);
    expect((await optionsOf(settings, { user: "bob:p" })).access.user).toEqual({
      name: "bob",
      password: "p",
    });
  });

  it.each([
    [/names no cluster/, { user: "ann" }, {}],
    [/takes the place of --endpoints/, { endpoints }, { endpoints: "c.invalid:1" }],
    [/--cluster/, { kubernetes }, { cluster: true }],
    [/one login/, { endpoints: ["http://ann:p@a.invalid:1", "b.invalid:1"] }, {}],
    [/has a path/, { endpoints: ["http://a.invalid:1/etcd"] }, {}],
    [/needs --user/, { endpoints, password: "hunter2" }, {}],
  ])("is refused with %s", async (message, settings, flags) => {
    await expect(optionsOf(settings, flags)).rejects.toThrow(message);
  });
});
