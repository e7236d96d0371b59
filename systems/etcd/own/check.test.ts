import { join } from "node:path";
import { expect, it } from "vitest";
import { folderWith } from "../../../cluster/services/start/testing/folder.ts";
import type { PlanInput } from "../../../core/plan.ts";
import { completePlan } from "../../../core/system.ts";
import { defineSystem } from "../../define.ts";
import { type EtcdSettings, etcdClients } from "./clients.ts";

interface Given {
  readonly flags?: string;
  readonly helpers?: readonly string[];
  readonly login?: EtcdSettings;
  readonly plan?: PlanInput;
}

const home = folderWith({
  "compose.yaml": `services:
    a: { image: etcd, command: etcd $FLAGS, volumes: [./old:/old], environment: { ETCD_DATA_DIR: /new } }
    app: { image: app, environment: { STORE: "a:2379" } }
    idle: { image: idle }`,
  "old/member/wal": "",
});

function check({ flags = "", helpers = [], login, plan }: Given): void {
  const compose = { file: join(home, "compose.yaml"), nodes: ["a"], helpers, env: { FLAGS: flags } };
  const system = defineSystem({ name: "own", compose, ports: [2379], ...etcdClients(login) });
  system.check?.(completePlan({ nodes: 1, workload: "kv", client: "etcd", ...plan }, system), {});
}

it.each<Given>([
  { helpers: ["idle"] },
  { flags: "--max-txn-ops 9" },
  { flags: "--max-txn-ops 128", plan: { workload: "api" } },
  { flags: "--max-txn-ops 1024", plan: { workload: "api", workloadOptions: { limits: false } } },
  { flags: "--auto-compaction-retention 1" },
  { flags: "--auto-compaction-retention 5s", helpers: ["app"], plan: { workload: "watch" } },
])("accepts %j", (given) => expect(() => check(given)).not.toThrow());

it.each<[Given, RegExp]>([
  [{ helpers: ["app"] }, /the service app may write/],
  [{ flags: "--auto-compaction-retention 1m30s" }, /auto-compaction/],
  [
    { flags: "--auto-compaction-retention 9 --auto-compaction-mode revision", plan: { duration: 600 } },
    /auto-compaction/,
  ],
  [
    { flags: "--max-txn-ops=1024", plan: { workload: "api" } },
    /to 1024; add --set workloadOptions.limits=false/,
  ],
  [{ flags: "--max-request-bytes 10485760", plan: { workload: "api" } }, /limits=false/],
  [
    { flags: "--max-txn-ops 9", plan: { workload: "api", workloadOptions: { limits: false } } },
    /another workload/,
  ],
  [{ flags: "--data-dir /old" }, /begins with the data/],
  [{ flags: "--listen-client-urls http://0.0.0.0:4001" }, /set ports: \[4001\]/],
  [{ login: { user: "root" } }, /has no password/],
  [{ login: { password: "p" }, plan: { workload: "rights" } }, /sets up authentication/],
])("refuses %j", (given, message) => expect(() => check(given)).toThrow(message));

it("tests the limits of requests only if it can read them", () => {
  const own = { name: "own", ports: [2379], ...etcdClients() };
  const composed = defineSystem({ ...own, compose: { file: join(home, "compose.yaml"), nodes: ["a"] } });
  const started = defineSystem({ ...own, program: () => ({ command: ["etcd"] }) });
  expect(composed.workloadDefaults?.("api", {})).toEqual({});
  expect(started.workloadDefaults?.("api", {})).toEqual({ limits: false });
});
