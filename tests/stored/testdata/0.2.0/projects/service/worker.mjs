// Books the queued deposits. One leaves the queue only after it was booked, so it may be delivered more than once.
import { setTimeout as sleep } from "node:timers/promises";
import Redis from "ioredis";
import pg from "pg";

const log = (error) => console.error(error.message);
const db = new pg.Pool({ connectionString: process.env.DATABASE_URL }).on("error", log);
const queue = new Redis(process.env.REDIS_URL).on("error", log);

function book({ id, amount }) {
  // The planted mistake: it assumes that the queue delivers each deposit exactly once.
  if (process.argv.includes("--trust-the-queue"))
    return db.query("update account set balance = balance + $1", [amount]);
  return db.query(
    `with fresh as (insert into booked values ($2) on conflict do nothing returning id)
     update account set balance = balance + $1 where exists (select from fresh)`,
    [amount, id],
  );
}

for (;;) {
  try {
    // Moving the first element to where it is waits for one without removing it.
    const deposit = await queue.blmove("deposits", "deposits", "LEFT", "LEFT", 0);
    await book(JSON.parse(deposit));
    await queue.lrem("deposits", 1, deposit);
  } catch (error) {
    log(error);
    await sleep(200);
  }
}
