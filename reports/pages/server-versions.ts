/** The versions that servers have announced in their logs. Nothing is started to learn them, and an upgrade shows both. */

import type { NodeId } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";

/** What each server logs as it starts. */
const BANNERS: readonly (readonly [server: string, banner: RegExp])[] = [
  ["etcd", /(?:etcdmain: etcd Version: |"etcd-version":")(\d[\w.-]*)/],
  ["PostgreSQL", /LOG: +starting PostgreSQL (\d[\w.]*)/],
  ["Redis", /[#*] Redis version=(\d[\w.]*)/],
  ["Valkey", /[#*] Valkey version=(\d[\w.]*)/],
  ["MariaDB", /Version: '(\d[\d.]*)-MariaDB/],
  ["ZooKeeper", /Server environment:zookeeper\.version=(\d[\d.]*)/],
];
/** So that a long log is read with one test for each line. */
const ANY = new RegExp(BANNERS.map(([, { source }]) => source).join("|"));

/** For each version, such as "etcd 3.5.16", the nodes that ran it. */
export function serverVersions({ logs = [] }: Pick<FinishedRun, "logs">): Map<string, Set<NodeId>> {
  const found = new Map<string, Set<NodeId>>();
  for (const { node, lines } of logs)
    for (const { text } of lines)
      for (const [server, banner] of ANY.test(text) ? BANNERS : []) {
        const version = banner.exec(text)?.[1];
        const name = `${server} ${version}`;
        if (version !== undefined) found.set(name, (found.get(name) ?? new Set<NodeId>()).add(node));
      }
  return found;
}
