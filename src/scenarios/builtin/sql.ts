/** Scenarios of SQL databases. */
import type { Phenomenon } from "../../../checkers/isolation/phenomena.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Settings } from "../../settings/spellings.ts";
import type { NamedScenario } from "../scenario.ts";

/** Two sessions run the schedule of one phenomenon, which the application does not expect at any level. */
function probing(
  phenomenon: Phenomenon,
  system: "postgres" | "mariadb",
  weak: string,
  strong: string,
): PlanInput & Pick<NamedScenario, "anomaly" | "broken" | "right"> {
  const workloadOptions = { phenomena: [phenomenon], allow: [], rounds: 5 };
  const at = (level: string) => ({
    way: `at ${level.replace("-", " ")}`,
    settings: { [`${system}.isolation`]: level },
  });
  return {
    system,
    place: "processes",
    workload: "isolation",
    workloadOptions,
    concurrency: 2,
    faults: [],
    rate: 0,
    duration: 60,
    anomaly: `isolation: ${phenomenon}`,
    broken: at(weak),
    right: at(strong),
  };
}

/** With this seed, one partition begins after 1.9 s and outlasts the load. */
const primaryCutOff: PlanInput & Settings = {
  system: "postgres",
  place: "processes",
  workload: "set",
  nodes: 2,
  concurrency: 4,
  rate: 40,
  faults: ["partition"],
  target: "n1|n2",
  faultInterval: 10,
  duration: 8,
  // Only the final reads can show that a row is lost for good.
  failFast: false,
  seed: 94,
  postgres: { failoverMs: 600 },
};

export const sqlScenarios: readonly NamedScenario[] = [
  {
    name: "sql-dirty-read",
    summary: "a transaction reads a value that is then rolled back",
    guarantee: "read committed",
    story:
      "In MariaDB, one transaction updates a row, a second reads it, and the first rolls back. PostgreSQL has no such level: its read uncommitted is read committed.",
    symptom: "A report or a decision rests on data that never existed.",
    remedy: "Use read committed or a stronger level.",
    ...probing("dirty read", "mariadb", "read-uncommitted", "read-committed"),
  },
  {
    name: "sql-lost-update",
    summary: "two transactions read a row and write it back, and one update is lost",
    guarantee: "cursor stability",
    story:
      "At PostgreSQL's default level, both read the same value. The second write replaces the first, and both commit.",
    symptom: "A counter or balance misses an update, without any error.",
    remedy:
      "Read with `SELECT … FOR UPDATE`, compute in the `UPDATE` itself, or use repeatable read and retry after SQLSTATE 40001. MariaDB's repeatable read prevents it only with `innodb_snapshot_isolation`.",
    ...probing("lost update", "postgres", "read-committed", "repeatable-read"),
  },
  {
    name: "sql-phantom",
    summary: "a transaction runs one query twice, and finds a new row",
    guarantee: "snapshot isolation",
    story: "In MariaDB, another transaction inserts a matching row and commits between the two queries.",
    symptom: "A total does not match the rows listed beside it.",
    remedy:
      "Read from one snapshot. MariaDB and PostgreSQL do at repeatable read, where the SQL standard would allow phantoms.",
    ...probing("phantom", "mariadb", "read-committed", "repeatable-read"),
  },
  {
    name: "sql-write-skew",
    summary: "two transactions each check a row that the other changes, and both commit",
    guarantee: "serializability",
    story:
      "Two doctors each see that the other is on call, and both sign off. They write different rows, so PostgreSQL's snapshot isolation sees no conflict.",
    symptom: "A constraint over several rows is violated, although every transaction checked it.",
    remedy: "Use serializable and retry after SQLSTATE 40001, or lock the rows that the check reads.",
    ...probing("write skew", "postgres", "repeatable-read", "serializable"),
  },
  {
    name: "postgres-async-failover",
    summary: "a standby is promoted without the last commits of its primary",
    guarantee: "durability",
    story:
      "The link between primary and standby fails. The primary goes on acknowledging commits until clients are switched to the promoted standby.",
    symptom: "Rows that were committed just before the failover are gone.",
    remedy:
      "Name the standby in `synchronous_standby_names`. Commits then wait for it, and stall while it is unreachable.",
    ...primaryCutOff,
    anomaly: "set: lost element",
    broken: { way: "replication is asynchronous", settings: { "postgres.synchronous": false } },
    right: { way: "a commit waits for the standby", settings: { "postgres.synchronous": true } },
  },
];
