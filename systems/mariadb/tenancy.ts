/** A MariaDB that somebody else runs. */
import { sqlTenancy } from "../sql/tenancy.ts";
import { connect } from "./connection.ts";

export const mariadbTenancy = sqlTenancy({
  name: "mariadb",
  schemes: ["mariadb", "mysql"],
  port: 3306,
  clientOptions: ["isolation", "forUpdate"],
  connect,
  isReadOnly: "select if(@@read_only in ('0', 'OFF'), 0, 1)",
  beforeDrop: () => ["set session lock_wait_timeout = 2"],
});
