/** The pages of the API reference, by what users do, and which exports each of them has. */

export interface Page {
  /** Its path in docs/reference/. */
  readonly file: string;
  readonly title: string;
  /** The text before the first export. Its code block declares what the page's examples share. */
  readonly introduction: string;
  /** Prefixes of the source files whose exports it has, in order. The longest prefix of all pages decides. */
  readonly sources: readonly string[];
}

const block = (code: string): string => `\n\nThe examples assume:\n\n\`\`\`ts\n${code}\n\`\`\``;

export const PAGES: readonly Page[] = [
  {
    file: "api.md",
    title: "Define a system",
    introduction: "[The guide](../guides/systems.md) describes a system step by step.",
    sources: [
      "systems/define.ts",
      "systems/connect.ts",
      "src/project/config.ts",
      "core/system.ts",
      "protocols/raft/",
      "cluster/services/program.ts",
      "cluster/docker/definition.ts",
      "cluster/attached/",
      "core/plan/hints.ts",
      "systems/maelstrom/",
      "systems/driver.ts",
      "cluster/shell.ts",
    ],
  },
  {
    file: "api/services.md",
    title: "Add services",
    introduction:
      "These functions make the entries of a system's `services`. See [the guide](../../guides/services.md), and [the options of each database](../plans.md).",
    sources: [
      "systems/postgres/",
      "systems/redis/",
      "systems/etcd/service.ts",
      "systems/mariadb/",
      "systems/zookeeper/",
      "systems/effects/",
      "systems/compose.ts",
      "systems/service.ts",
      "cluster/services/",
      "core/plan/services.ts",
      "workloads/effects/",
    ],
  },
  {
    file: "api/workloads.md",
    title: "Define workloads and properties",
    introduction: "[The guide](../../guides/properties.md) explains which kind of property finds which bugs.",
    sources: [
      "workloads/defined/define.ts",
      "workloads/defined/definition.ts",
      "workloads/defined/kv/",
      "workloads/defined/",
      "checkers/properties/",
      "core/plan/case.ts",
    ],
  },
  {
    file: "api/clients.md",
    title: "Write clients",
    introduction:
      "A system gets a [built-in workload](../workloads.md) by giving the client that it needs. See [the guide](../../guides/clients.md). `Result<T>` is a `T` or a promise of one.",
    sources: [
      "workloads/http/",
      "workloads/connection.ts",
      "workloads/clients.ts",
      "workloads/program-client/",
      "systems/etcd/own/clients.ts",
      "systems/mariadb/own.ts",
      "systems/postgres/own.ts",
      "systems/sql/",
      "systems/redis/own.ts",
      "core/cluster/endpoint.ts",
      "core/client.ts",
    ],
  },
  {
    file: "api/running.md",
    title: "Run from code and in tests",
    introduction: "These functions take the [fields of a plan](../plans.md).",
    sources: [
      "src/run/run-plan.ts",
      "src/scenarios/",
      "src/store/scenario-files.ts",
      "src/run/stored-run.ts",
      "src/arbitrary.ts",
      "core/result.ts",
      "core/scope.ts",
      "core/plan.ts",
      "systems/plan.ts",
      "core/usage-error.ts",
      "core/version.ts",
      "systems/etcd/options.ts",
      "systems/raftkv/options.ts",
    ],
  },
  {
    file: "api/campaigns.md",
    title: "Run campaigns",
    introduction:
      "A campaign is many runs. These functions do what the commands of the same names do, and print nothing. See [the guide](../../guides/campaigns.md).",
    sources: ["src/campaigns.ts", "src/campaign/"],
  },
  {
    file: "api/checkers.md",
    title: "Check histories",
    introduction: `All of this page is also exported by \`faultline/checkers\`, which needs neither Node nor other packages. See [the guide](../../guides/check.md).${block(
      `declare const history: History;
declare const transactions: History<TransactionSignature>;
const registers = linearizable(register(), asCalled<RegisterCall>);`,
    )}`,
    sources: [
      "checkers/library.ts",
      "core/history/notation.ts",
      "checkers/linearizable/",
      "checkers/models/",
      "checkers/",
      "core/result/compose.ts",
      "core/checker.ts",
      "core/history/",
    ],
  },
  {
    file: "api/nodes.md",
    title: "Write simulated nodes and assertions",
    introduction: `See the guides to [simulated systems](../../guides/models.md) and [assertions](../../guides/raft.md).${block(
      "declare const runtime: NodeRuntime;",
    )}`,
    sources: [
      "cluster/real/assert.ts",
      "cluster/simulator/models/rpc.ts",
      "cluster/simulator/definition.ts",
      "core/runtime/",
    ],
  },
  {
    file: "api/generators.md",
    title: "Combine generators",
    introduction: `A generator decides which operation each thread runs next, and when. Only a [workload written by hand](../../guides/extending.md) needs one.${block(
      `const read: Source = { f: "read", value: null };
const reads = repeat(read);
const writes: Source = ({ random }) => ({ f: "write", value: random.fork("value").below(5) });
const random = seededRandom(1);`,
    )}`,
    sources: [
      "core/generator/combinators.ts",
      "core/generator/source.ts",
      "core/generator/timing.ts",
      "core/generator/threads.ts",
      "core/generator/independent.ts",
      "workloads/stateful.ts",
      "core/generator/",
    ],
  },
  {
    file: "api/extending.md",
    title: "Write faults, workloads and explanations by hand",
    introduction: "[The guide](../../guides/extending.md) has whole examples.",
    sources: [
      "nemesis/spans.ts",
      "nemesis/",
      "core/fault.ts",
      "core/cluster/abilities.ts",
      "core/cluster.ts",
      "core/cluster/traffic/traffic.ts",
      "core/plan/regions.ts",
      "core/workload.ts",
      "core/script/functions.ts",
      "core/cluster/client-notes.ts",
      "workloads/",
      "src/registry.ts",
      "reports/",
    ],
  },
  {
    file: "api/backends.md",
    title: "Use the runner and the backends directly",
    introduction: "Most code needs only [`runPlan`](running.md#runplan), which is made of these parts.",
    sources: ["src/run/", "core/", ""],
  },
];
