import type { Nanos } from "../../core/history/op.ts";
import type { DiskErrorCode } from "../../core/runtime/runtime.ts";
import { Contents } from "./contents.ts";
import { WriteErrors } from "./write-errors.ts";

/** A file or a directory. */
export class Inode extends Contents {
  /** Its latest name. */
  path: string;
  /** How many names it has. */
  links = 0;
  /** Of a directory: what the names of its entries begin with. */
  readonly key: string | undefined;
  /** The true time at which the last request will complete. */
  ready: Nanos = 0;
  /** The error of a write that no caller waited for. The next sync reports it. */
  unreported: DiskErrorCode | undefined;
  writeErrors = new WriteErrors();

  constructor(path: string, key?: string) {
    super();
    this.path = path;
    this.key = key;
  }
}
