/** A Git repository whose commits a test or a bench makes. */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** Texts by their paths. `null` removes a file. */
export type Files = { readonly [path: string]: string | null };

const AUTHOR = ["-c", "user.name=A", "-c", "user.email=a@example.invalid", "-c", "commit.gpgSign=false"];
/** Git's bisection chooses among equally good commits by their hashes, so those must be the same in every run. */
const DATE = "2020-01-01T00:00:00Z";

export class History {
  readonly top: string;

  constructor(top: string) {
    this.top = top;
    mkdirSync(top, { recursive: true });
    this.git("init", "--quiet", "--initial-branch=main");
  }

  git(...words: readonly string[]): string {
    return execFileSync("git", [...AUTHOR, ...words], {
      cwd: this.top,
      env: { ...process.env, GIT_AUTHOR_DATE: DATE, GIT_COMMITTER_DATE: DATE },
      encoding: "utf8",
      stdio: "pipe",
    }).trim();
  }

  write(files: Files): void {
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.top, name);
      mkdirSync(dirname(path), { recursive: true });
      if (text === null) rmSync(path);
      else writeFileSync(path, text);
    }
  }

  /** Commits these changes alone, and returns the hash. */
  commit(subject: string, files: Files = {}): string {
    this.write(files);
    this.git("add", "--", ...Object.keys(files));
    this.git("commit", "--quiet", "--allow-empty", "--message", subject);
    return this.git("rev-parse", "HEAD");
  }
}
