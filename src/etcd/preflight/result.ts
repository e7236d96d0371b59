/** What a preflight comes to: JSON without secrets. */
import type { Finding, Status } from "./finding.ts";
import type { CheckName } from "./options.ts";

export interface CheckResult {
  readonly name: CheckName;
  readonly title: string;
  /** The worst of its findings. */
  readonly status: Status;
  readonly findings: readonly Finding[];
  /** What the findings were derived from. */
  readonly facts: object;
}

export interface PreflightResult {
  /** The worst of its checks. */
  readonly status: Status;
  readonly summary: string;
  readonly cluster: {
    readonly id: string;
    readonly members: readonly {
      readonly id: string;
      readonly name: string;
      readonly role: "leader" | "voter" | "learner";
      /** Undefined for a member that was not reached. */
      readonly endpoint: string | undefined;
      readonly version: string | undefined;
    }[];
  };
  readonly checks: readonly CheckResult[];
  readonly readOnly: boolean;
  /** All keys that were written began with it. */
  readonly prefix: string;
  /** Says what could not be removed, if anything. */
  readonly leftBehind: string | undefined;
  readonly began: string;
  readonly seconds: number;
}

export function label(status: Status): string {
  return status.replace("-", " ").toUpperCase();
}
