/** What a preflight comes to: JSON without secrets. */
import { mergeScopes, type Omission, type Scope } from "../../../core/scope.ts";
import type { Finding, Status } from "./finding.ts";
import { CHECK_NAMES, type CheckName } from "./options.ts";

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
  readonly scope: Scope;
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

const PEER_CERTIFICATES: Omission = {
  what: "the certificates of the peer ports",
  why: "preflight contacts only client ports",
  remedy: "Check their expiry yourself.",
};

export function scopeOfChecks(checks: readonly CheckResult[]): Scope {
  const unselected = CHECK_NAMES.filter((name) => checks.every((check) => check.name !== name));
  return mergeScopes([
    ...checks.map(({ name, findings }): Partial<Scope> => {
      const open = findings.filter(({ status }) => status === "not-checked");
      const hasPeerTls = findings.some(
        ({ subject, status }) => name === "tls" && subject === "peers" && status === "pass",
      );
      return {
        notTried: hasPeerTls ? [PEER_CERTIFICATES] : [],
        checked: [{ kind: "checker", what: name, count: findings.length - open.length }],
        notCompared: open.map(({ subject, figure, remedy }) => ({
          what: subject === name ? name : `${subject} of ${name}`,
          why: figure,
          ...(remedy !== undefined && { remedy }),
        })),
      };
    }),
    {
      notTried: unselected.map((what) => ({ what, why: "not selected", remedy: "Name them in `--checks`." })),
    },
  ]);
}

export function label(status: Status): string {
  return status.replace("-", " ").toUpperCase();
}
