/** A PostgreSQL that somebody else runs. */
import { sqlTenancy } from "../sql/tenancy.ts";
import { connect } from "./connection.ts";

export const postgresTenancy = sqlTenancy({
  name: "postgres",
  schemes: ["postgres", "postgresql"],
  port: 5432,
  clientOptions: ["isolation", "forUpdate"],
  connect,
  isReadOnly: "select pg_is_in_recovery()::int",
  // A session whose client has vanished keeps its locks until TCP notices.
  beforeDrop: (namespace) => [
    `select pg_terminate_backend(pid) from pg_stat_activity where application_name = '${namespace}' and xact_start is not null and pid <> pg_backend_pid()`,
  ],
});
