// One user, whose number comes from a sequence. No reply to a write has it, and no second row shows what it is.
import { refusal, rows, serve, transaction } from "./serve.mjs";

serve({
  "POST /users": () =>
    transaction(async (sql) => {
      await sql("insert into users (name) values ('ann')").catch(() => { throw refusal(409, "taken"); });
    }),
  "GET /users": () => rows("select * from users"),
});
