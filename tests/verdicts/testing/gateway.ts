/** Mistakes of Go services on etcd, each taken from a public report, as edits of examples/gateway. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export type Edit = readonly [file: string, from: string, to: string];

interface Mistake {
  /** Where it was reported, below github.com. */
  readonly report: string;
  readonly edits: readonly Edit[];
  /** What the first screen of its finding must show. */
  readonly cause: RegExp;
}

const ENDED = 'return errors.New("the watch has ended")';
const WATCH = "for reply := range etcd.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(next)) {";
const WATCH_END = `\t}\n\t${ENDED}`;

/** What the tutorial adds to the definition that `init` has written. */
export const REPLICAS: readonly Edit[] = [
  [
    "faultline.config.mjs",
    "etcd(),",
    'etcd({ lacks: { backups: "we restart the gateways after a restore" } }),',
  ],
  [
    "faultline.config.mjs",
    'app: { ports: [8080], program: (node) => ({ command: ["./faultline-app"], env: env(node) }) },',
    'app: { replicas: 2, ports: [8080], program: (node) => ({ command: ["./faultline-app"], env: env(node) }) },',
  ],
  [
    "faultline.config.mjs",
    "  workloads: [api],",
    "  swarm: { replicas: { store: [1, 3] } },\n  workloads: [api],",
  ],
];

/** The fix of the tutorial, after which the example is right. */
export const FIX: readonly Edit[] = [
  ["watch.go", '"context"', '"context"\n\t"errors"'],
  ["watch.go", "\t}\n\treturn nil\n}\n\n// cache", `${WATCH_END}\n}\n\n// cache`],
];

/** Opens the watch again whenever it ends, without reading the keys again. `resume` sets its revision. */
const reopened = (resume: string): Edit[] => [
  ["watch.go", WATCH, `for ctx.Err() == nil {\n${WATCH}\n${resume}`],
  ["watch.go", WATCH_END, `\t}\n\ttime.Sleep(time.Second)\n${WATCH_END}`],
  ["watch.go", '"sync"', '"sync"\n\t"time"'],
];

/** They apply to the example with its fix. */
export const MISTAKES: { readonly [name: string]: Mistake } = {
  "dead-watch": {
    report: "ligato/cn-infra/pull/265",
    edits: [["watch.go", ENDED, "return errors.Unwrap(nil)"]],
    cause: /watch.*(cancel|ends)/i,
  },
  "skipped-revisions": {
    report: "cilium/cilium/pull/3011",
    edits: reopened(
      "if n := len(reply.Events); n > 0 { next = reply.Events[n-1].Kv.ModRevision + 1 }\n" +
        "if reply.CompactRevision > 0 { next = reply.CompactRevision }",
    ),
    cause: /compact/i,
  },
  "resumed-from-now": {
    report: "sensu/sensu-go/issues/3101",
    edits: reopened("next = 0"),
    cause: /watch.*(cancel|ends)/i,
  },
  "gap-at-start": {
    report: "abronan/libkv/issues/15",
    edits: [["watch.go", "next := got.Header.Revision + 1", "next := int64(0)"]],
    cause: /watch\.go:\d+/,
  },
  "merged-reload": {
    report: "ai-dynamo/dynamo/issues/11144",
    edits: [
      ["watch.go", "\tkeys := map[string]string{}\n", ""],
      ["watch.go", "prefix string, changed", "prefix string, keys map[string]string, changed"],
      ["main.go", "routes := &cache{}", "routes, known := &cache{}, map[string]string{}"],
      ["main.go", '"routes/", routes.set', '"routes/", known, routes.set'],
      ["session.go", 'follow(term, "routes/", ', 'follow(term, "routes/", map[string]string{}, '],
    ],
    cause: /watch.*(cancel|ends)/i,
  },
  "leaderless-member": {
    report: "cilium/cilium/pull/23590",
    edits: [["watch.go", "clientv3.WithRequireLeader(ctx)", "ctx"]],
    cause: /watch\.go:\d+/,
  },
  "no-pings": {
    report: "etcd-io/etcd/issues/7593",
    edits: [["main.go", "DialKeepAliveTime:    10 * time.Second,", ""]],
    cause: /cut off|partition|pause|power/i,
  },
  "registers-once": {
    report: "kitex-contrib/registry-etcd/issues/11",
    edits: [["session.go", "<-session.Done()\n\treturn errLeaseLost", "<-session.Done()\n\treturn nil"]],
    cause: /lease/i,
  },
  "old-lease": {
    report: "smallnest/rpcx/issues/420",
    edits: [
      [
        "session.go",
        "func register(name string) error {",
        "var own clientv3.LeaseID\nfunc register(name string) error {",
      ],
      ["session.go", "\tkey := fmt.", "\tif own == 0 { own = session.Lease() }\n\tkey := fmt."],
      ["session.go", "name, clientv3.WithLease(session.Lease())", "name, clientv3.WithLease(own)"],
    ],
    cause: /lease not found/i,
  },
  "no-lease": {
    report: "apache/dubbo-go/issues/688",
    edits: [["session.go", "name, clientv3.WithLease(session.Lease())", "name"]],
    cause: /instances\//,
  },
  "campaigns-once": {
    report: "mailgun/holster/pull/38",
    edits: [["session.go", 'return fmt.Errorf("the term has ended: %v", err)', "return nil"]],
    cause: /leader\/|lease/i,
  },
  "orphaned-candidate": {
    report: "etcd-io/etcd/issues/21128",
    edits: [["session.go", "defer session.Close() // The next candidate takes over.", ""]],
    cause: /leader\//,
  },
};

/** Makes these edits in a copy of the example. */
export function edit(folder: string, edits: readonly Edit[]): void {
  for (const [file, from, to] of edits) {
    const source = readFileSync(join(folder, file), "utf8");
    if (!source.includes(from)) throw new Error(`${file} lacks ${from}`);
    writeFileSync(join(folder, file), source.replace(from, to));
  }
}
