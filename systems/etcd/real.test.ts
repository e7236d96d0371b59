import fs from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { NodeLog } from "../../cluster/real/nodes/node-log.ts";
import { launchOf } from "../../cluster/services/launch.ts";
import { completePlan } from "../../core/system.ts";
import { resolve } from "../../src/run/resolve.ts";
import { backup, checkBackup } from "./backup.ts";
import { flagsOf, requireOptions } from "./flags.ts";
import { logs } from "./logs.ts";
import { EtcdOptions } from "./options.ts";
import { etcd as service } from "./service.ts";
import { etcd } from "./system.ts";

const home = fs.mkdtempSync(join(tmpdir(), "faultline-etcd-log-"));
afterAll(() => fs.rmSync(home, { recursive: true }));

function logOf(...lines: string[]): NodeLog {
  const log = new NodeLog(join(home, "n1.log"), logs);
  fs.writeFileSync(log.file, lines.join("\n"));
  return log;
}

const panic = (what: string, origin: string) =>
  logOf(
    `panic: ${what}`,
    "goroutine 7 [running]:",
    "go.uber.org/zap/zapcore.(*CheckedEntry).Write(0xc01, {0x0, 0x0})",
    "\tgo.uber.org/zap/zapcore/entry.go:230 +0x49c",
    `go.etcd.io/etcd/server/v3/${origin}(0xc02, {0x1})`,
  ).signature();

it("a crash has the same signature whatever its numbers, and another if it comes from another function", () => {
  const first = panic("member 8e9e05c52164694d lacks /tmp/a1/n1/db at 17", "mvcc.(*store).compact");
  expect(first).toBe("panic: member # lacks PATH at # (in mvcc.(*store).compact)");
  expect(panic("member 91bc3c398fb3c146 lacks /tmp/b2/n3/db at 4", "mvcc.(*store).compact")).toBe(first);
  expect(panic("member 8e9e05c52164694d lacks /tmp/a1/n1/db at 17", "lease.(*lessor).Renew")).not.toBe(first);
  expect(logOf('{"level":"fatal","ts":"2025-01-31","msg":"no WAL","error":"EOF"}').signature()).toBe(
    "no WAL: EOF",
  );
});

it("an event is heard once, when its line is complete", () => {
  const log = logOf('{"msg":"1f became leader at term 2"}', '{"msg":"saved snap');
  const heard = () =>
    log.newLines().flatMap((line) => Object.keys(logs.events).filter((kind) => logs.events[kind].test(line)));
  expect(heard()).toEqual(["become-leader"]);
  fs.appendFileSync(log.file, 'shot"}\n');
  expect([heard(), heard()]).toEqual([["snapshot-saved"], []]);
  // As 3.6 and 3.7 put it.
  fs.appendFileSync(log.file, '{"msg":"saved snapshot to disk"}\n');
  expect(heard()).toEqual(["snapshot-saved"]);
});

it("3.7 gets no experimental flag, and feature gates for switches", () => {
  const options = EtcdOptions.parse({ leaseCheckpoints: true, catchUpEntries: 10, corruptCheckMs: 5 });
  expect(flagsOf(options, "3.7.0").slice(3)).toEqual([
    "--compaction-batch-limit=1000",
    "--watch-progress-notify-interval=600000ms",
    "--snapshot-catchup-entries=10",
    "--corrupt-check-time=5ms",
    "--feature-gates=LeaseCheckpoint=true,LeaseCheckpointPersist=true,InitialCorruptCheck=true",
  ]);
  expect(flagsOf(options, "3.6.14")).toContain("--experimental-compaction-batch-limit=1000");
});

it("an image gets the flags of the version that it reports, else of its tag", () => {
  const flags = (image: string, imageVersion?: string) => {
    const peer = { name: "n1", address: "10.0.0.1" };
    const spec = { ...peer, directory: "/data", cluster: [peer], founding: true, imageVersion };
    return launchOf(etcd, completePlan({ etcd: { image } }, etcd), "docker", spec).commands[0];
  };
  const graduated = "--compaction-batch-limit=1000";
  expect(flags("registry.example:5000/etcd:v3.7.1-arm64")).toContain(graduated);
  expect(flags("etcd:v3.5.17")).not.toContain(graduated);
  expect(flags("etcd:latest", "etcd Version: 3.7.0\nGit SHA: 1")).toContain(graduated);
  expect(() => flags("etcd:latest", "etcd Version: 3.3.27")).toThrow("it has to be 3.4 or later");
});

it.each([
  ["3.4.0", "3.6.0", [], "by one minor version at a time"],
  ["3.5.0", "3.4.0", [], "upgrade from 3.4 with --rollback"],
  ["3.4.0", "3.5.0", ["membership"], "may remove the last member of etcd 3.4"],
])("an upgrade from %s to %s with %j is refused", (from, to, faults, message) => {
  const [first, last] = [from, to].map((tag) => EtcdOptions.parse({ image: `etcd:${tag}` }));
  expect(() => etcd.versions.check(completePlan({ faults }, etcd), [[first, last]])).toThrow(message);
});

it.each([
  ["kv", ["--auto-compaction-retention=1s"], true],
  ["mirror", ["-auto-compaction-retention", "1m"], true],
  ["kv", ["--auto-compaction-retention=1s", "--auto-compaction-retention=1h"], false],
  ["watch", ["--auto-compaction-retention=1s"], false],
])("whether %s is refused with %j is %s, for the system and the service", (workload, flags, isRefused) => {
  const options = EtcdOptions.parse({ flags, image: "etcd:v3.5.17" });
  const plan = completePlan({ workload, place: "docker" }, etcd);
  for (const definition of [etcd, service()]) {
    const check = expect(() => definition.check(plan, options));
    if (isRefused) check.toThrow("auto-compaction");
    else check.not.toThrow();
  }
});

it("lets the workload watch expect the compactions that the flags ask for", () => {
  const shared = (flags: string[]) =>
    resolve({ system: "etcd", workload: "watch", etcd: { flags } }).workloadOptions.shared;
  expect([shared(["--auto-compaction-retention=1s"]), shared([])]).toEqual([true, undefined]);
});

it("flags follow the version", () => {
  const options = EtcdOptions.parse({ leaseCheckpoints: true, catchUpEntries: 10 });
  const stored = "--experimental-enable-lease-checkpoint-persist=true";
  expect(flagsOf(options, "3.5.16")).toContain(stored);
  expect(flagsOf(options, "3.4.23")).not.toContain(stored);
  expect(() => requireOptions(options, "3.5.9")).toThrow("etcd.catchUpEntries needs etcd 3.5.14 or later");
  expect(() => requireOptions(options, "3.6.0")).not.toThrow();
});

it("a snapshot is restored by the tool beside the binary, which from 3.6 on has to be etcdutl", () => {
  const install = (directory: string, name: string) => {
    fs.mkdirSync(join(home, directory), { recursive: true });
    fs.writeFileSync(join(home, directory, name), "#!/bin/sh\necho etcd Version: 3.6.1\n", { mode: 0o755 });
    return join(home, directory, name);
  };
  vi.stubEnv("PATH", dirname(install("path", "etcdctl")));
  onTestFinished(() => void vi.unstubAllEnvs());
  const options = EtcdOptions.parse({ binary: install("release", "etcd") });
  expect(() => checkBackup(options)).toThrow("etcd 3.6.1 needs its etcdutl");
  install("path", "etcdutl");
  const own = install("release", "etcdutl");
  expect(backup.restore({ options, nodes: [] }, "file")[0]).toBe(own);
});

it("a version without the interval of progress notifications gets no such flag, and refuses another interval", () => {
  const options = EtcdOptions.parse({});
  expect(flagsOf(options, "3.4.10").join()).not.toContain("watch-progress");
  expect(flagsOf(options, "3.4.11").join()).toContain("watch-progress");
  expect(() => requireOptions(options, "3.4.3")).not.toThrow();
  expect(() => requireOptions({ ...options, watchProgressMs: 100 }, "3.4.3")).toThrow("needs etcd 3.4.11");
});

it("refuses an interval of progress notifications that etcd would raise", () => {
  const checking = (watchProgressMs) => () =>
    etcd.check({ place: "ssh", bug: "", faults: [] }, EtcdOptions.parse({ watchProgressMs }));
  expect(checking(99)).toThrow("etcd would raise 99 to 100");
  expect(checking(100)).not.toThrow();
});
