/** The manifests of testdata/, and their variants. */
import { readFileSync } from "node:fs";
import { parseAllDocuments, stringify } from "yaml";
import { EXPERIMENT } from "../../../systems/raftkv/server/experiment.ts";

export interface Variant {
  /** Of the StatefulSet and its Service, and the value of the label `app`. The default is the store's name. */
  readonly name?: string;
  readonly namespace?: string;
  readonly replicas?: number;
  /** Keeps the data in an `emptyDir` in place of a claim, so that the data ends with its pod. */
  readonly emptyDir?: boolean;
  /** A planted bug of the Raft KV. */
  readonly bug?: string;
  /** The Raft KV's options, as in a plan. */
  readonly raftkv?: object;
}

/** A headless Service and a StatefulSet, whose pods serve clients on port 2379. */
export function manifest(store: "etcd" | "raftkv", variant: Variant = {}): string {
  const { name = store, namespace = "default", replicas = 3, emptyDir = false, bug, raftkv } = variant;
  const text = readFileSync(new URL(`../testdata/${store}.yaml`, import.meta.url), "utf8");
  const [service, set] = parseAllDocuments(text).map((document) => document.toJS());
  const { spec } = set;
  const [container] = spec.template.spec.containers;

  for (const { metadata } of [service, set]) Object.assign(metadata, { name, namespace });
  for (const labels of [service.spec.selector, spec.selector.matchLabels, spec.template.metadata.labels])
    labels.app = name;
  Object.assign(spec, { serviceName: name, replicas });
  const peers = Array.from({ length: replicas }, (_, n) => `${name}-${n}=http://${name}-${n}.$(DOMAIN):2380`);
  container.args = container.args.map((word: string) =>
    word.replace(/(?<=^--initial-cluster=).*/, peers.join()),
  );

  if (emptyDir) {
    spec.volumeClaimTemplates = undefined;
    spec.template.spec.volumes = [{ name: "data", emptyDir: {} }];
  }
  if (bug !== undefined || raftkv !== undefined) {
    if (store !== "raftkv") throw new Error("only the Raft KV has planted bugs and options");
    container.env.push({ name: EXPERIMENT, value: JSON.stringify({ bug: bug ?? "", raftkv: raftkv ?? {} }) });
  }
  return [service, set].map((object) => stringify(object)).join("---\n");
}
