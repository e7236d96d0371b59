/** What `doctor` says about one thing that a run in Kubernetes needs. */
import { existsSync } from "node:fs";
import { posix } from "node:path";
import type { Where } from "../../../cluster/attached/kubernetes/kubectl.ts";
import { packagedExample } from "../../../cluster/installation.ts";
import { quote } from "../../run/repeat-line.ts";

export type Point =
  | { readonly has: string }
  /** `remedy` lists commands. A run can start without what is optional. */
  | { readonly lacks: string; readonly remedy?: readonly string[]; readonly isOptional?: boolean }
  /** Why it could not be checked. */
  | { readonly unknown: string };

export type Points = { readonly [name: string]: Point };

/** The path of a file in examples/kubernetes, as a word of a command. */
export function shipped(name: string): string {
  const path = posix.join("examples/kubernetes", name);
  const installed = `node_modules/faultline/${path}`;
  return quote(existsSync(installed) ? installed : (packagedExample(path) ?? path));
}

/** A command of kubectl for the user to run. */
export function commandAt({ context, namespace }: Where, words: string): string {
  const flags = Object.entries({ namespace, context }).flatMap(([name, value]) =>
    value === undefined ? [] : `--${name} ${quote(value)}`,
  );
  return ["kubectl", words, ...flags].join(" ");
}
