/** What CI asks git about the repository in the folder `root`. */
import { spawnSync } from "node:child_process";
import { TABLE } from "./costs.ts";

export class Git {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  /** The command's output. It is undefined if the command fails or prints nothing, or if the machine has no git. */
  ask(...words: readonly string[]): string | undefined {
    const { status, stdout } = spawnSync("git", words, {
      cwd: this.#root,
      encoding: "utf8",
      maxBuffer: Infinity,
    });
    return status === 0 ? stdout.trim() || undefined : undefined;
  }

  /** Undefined for a copy without history, also if that copy lies inside another repository. */
  get head(): string | undefined {
    return this.ask("rev-parse", "--show-prefix") === undefined ? this.ask("rev-parse", "HEAD") : undefined;
  }

  /**
   * The paths in which the work tree differs from a commit, including new files that git does not ignore. The table of
   * costs does not count, since `.ci/run` writes it.
   */
  changedSince(commit: string): string[] {
    return [
      this.ask("diff", "-z", "--name-only", "--no-renames", commit, "--"),
      this.ask("ls-files", "-z", "--others", "--exclude-standard"),
    ]
      .flatMap((list) => list?.split("\0") ?? [])
      .filter((path) => path !== "" && path !== TABLE);
  }

  /** The commit that the work tree is an unchanged copy of, if there is one. */
  get exactCommit(): string | undefined {
    const { head } = this;
    return head !== undefined && this.changedSince(head).length === 0 ? head : undefined;
  }
}
