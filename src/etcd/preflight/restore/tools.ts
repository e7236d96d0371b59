/** The programs of this machine that restore and serve a snapshot. */
import { spawnSync } from "node:child_process";
import { dirname, join, resolve } from "node:path";
import { onPath, program } from "../../../../cluster/installation.ts";
import { NotChecked } from "../finding.ts";
import { environment } from "./sandbox.ts";

export interface Tools {
  /** "etcd 3.5.16" */
  readonly name: string;
  /** Takes the file, and the flags of a founder. */
  readonly restore: readonly string[];
  readonly serve: readonly string[];
  /** Whether `restore` is of the cluster's own release series: only then does its failure count against the snapshot. */
  readonly matching: boolean;
}

/** The first bytes of a snapshot of the built-in store. */
const BUILT_IN = "FLS2";
const MIN_QUOTA = 2 * 1024 ** 3;

/** Throws NotChecked if there are none for this snapshot, which begins with `start`. */
export function findTools(
  start: Buffer,
  { version, dbBytes }: { readonly version: string; readonly dbBytes: number },
  etcdBinary: string | undefined,
): Tools {
  if (start.toString("latin1", 0, BUILT_IN.length) === BUILT_IN) {
    const kv = [process.execPath, program("src/cli/kv-main")];
    return {
      name: "faultline kv",
      restore: [...kv, "snapshot", "restore"],
      serve: [...kv, "start"],
      matching: true,
    };
  }
  const series = seriesOf(version);
  const server =
    etcdBinary === undefined || !etcdBinary.includes("/")
      ? onPath(etcdBinary ?? "etcd")
      : resolve(etcdBinary);
  const found = server && versionOf(server, "--version");
  if (server === undefined || found === undefined || seriesOf(found) !== series)
    throw new NotChecked(
      `restoring needs etcd ${series} on this machine, and ${found ? `${server} is ${found}` : "there is none"}`,
      `install etcd ${series} with etcdctl or etcdutl beside it, and name it by --etcd-binary`,
    );
  const tools = ["etcdutl", "etcdctl"]
    .flatMap((name) => [join(dirname(server), name), onPath(name) ?? []].flat())
    .map((path) => ({ path, series: seriesOf(versionOf(path, "version") ?? "") }))
    // From 3.6 on, only etcdutl restores.
    .filter((tool) => tool.path.endsWith("etcdutl") || LEGACY.includes(tool.series));
  const tool =
    tools.find((each) => each.series === series) ??
    tools.find((each) => LEGACY.includes(each.series) && LEGACY.includes(series));
  if (tool === undefined)
    throw new NotChecked(
      `restoring needs etcdutl or etcdctl ${series}, and there is none`,
      `put it beside ${server}`,
    );
  return {
    name: `etcd ${found}`,
    restore: [tool.path, "snapshot", "restore"],
    serve: [server, `--quota-backend-bytes=${Math.max(MIN_QUOTA, 2 * dbBytes)}`],
    matching: tool.series === series,
  };
}

/** Release series whose data directories are alike. */
const LEGACY = ["3.4", "3.5"];

function seriesOf(version: string): string {
  return version.split(".").slice(0, 2).join(".");
}

function versionOf(path: string, word: string): string | undefined {
  const { stdout } = spawnSync(path, [word], { encoding: "utf8", env: environment(), timeout: 30_000 });
  return /^etcd\w* version: (\d+\.\d+\.\d+)/im.exec(stdout ?? "")?.[1];
}
