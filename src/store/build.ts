/** Which build of Faultline this is. A seed gives the same run only in the same build. */
import { z } from "zod";
import { codeHash } from "../../cluster/code-hash.ts";
import { version } from "../../core/version.ts";

export const Build = z.object({
  version: z.string().regex(/^[\w.+-]+$/),
  /** Of the code that decides runs. */
  hash: z.string().regex(/^[0-9a-f]+$/),
  /** The Node that ran it, such as "22.1.0 linux-x64". Missing if it was not recorded. */
  node: z
    .string()
    .regex(/^[\w .+-]+$/)
    .optional(),
});
export type Build = z.infer<typeof Build>;

let current: Build | undefined;

export function thisBuild(): Build {
  current ??= {
    version,
    hash: codeHash("runs"),
    node: `${process.versions.node} ${process.platform}-${process.arch}`,
  };
  return current;
}

/** Version and hash of all the code: tasks and results of trials have no version of their own. */
export function wholeBuild(): string {
  return `${version} (${codeHash("all")})`;
}

/** A sentence if `build` is not this one. It is undefined for a run that records none. */
export function otherBuildNote(build: Build | undefined): string | undefined {
  const now = thisBuild();
  if (build?.version === now.version && build.hash === now.hash) return undefined;
  const named = (each: Build): string => `${each.version} (${each.hash})`;
  const then = build === undefined ? "which did not record itself" : named(build);
  return `The stored run was made by another build, ${then}; this is ${named(now)}.`;
}

/** A sentence if `build` is known to have run on another Node. */
export function otherNodeNote(build: Build | undefined): string | undefined {
  const { node } = thisBuild();
  if (build?.node === undefined || build.node === node) return undefined;
  return `The stored run was made with Node ${build.node}; this is Node ${node}.`;
}
