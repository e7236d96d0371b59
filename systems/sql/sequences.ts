/** Makes the sequences of a database skip numbers, as a rollback does. It needs no driver, since a project may have none. */
import { connect } from "node:net";
import type { ServiceAddress } from "../../core/plan/services.ts";
import { USER } from "../postgres/names.ts";
import { startupMessage } from "../postgres/setup.ts";

/** Each message is sent once the reply to the one before it matches. */
type Dialogue = readonly (readonly [message: Buffer, reply: RegExp])[];

const TIMEOUT_MS = 10_000;

/**
 * Each sequence skips another multiple of `numbers`, so that equal ids of two tables part. Does nothing to other
 * services, and to a database that demands a password.
 */
export async function skipSequences({ url, address, port }: ServiceAddress, numbers: number): Promise<void> {
  const [, scheme, database] = /^(postgres|mysql|mariadb)\w*:\/\/[^/]*\/(\w+)/.exec(url) ?? [];
  if (database === undefined) return;
  const rest = [...(scheme === "postgres" ? postgres : mariadb)(database, numbers)];
  const socket = connect({ host: address, port, timeout: TIMEOUT_MS });
  await new Promise((resolve) => {
    let heard = "";
    socket.on("error", resolve).on("close", resolve).on("timeout", resolve);
    socket.on("connect", () => socket.write(rest[0]?.[0] ?? ""));
    socket.on("data", (bytes) => {
      heard += bytes.toString("latin1");
      if (!rest[0]?.[1].test(heard)) return;
      heard = "";
      rest.shift();
      if (rest[0] === undefined) resolve(null);
      else socket.write(rest[0][0]);
    });
  });
  socket.destroy();
}

function postgres(database: string, numbers: number): Dialogue {
  const sql = `select setval(name::regclass, next) from (
    select format('%I.%I', schemaname, sequencename) as name, max_value,
      coalesce(last_value, start_value) + ${numbers} * row_number() over () as next
    from pg_sequences where increment_by > 0) as each where next < max_value / 2`;
  const query = Buffer.from(`Q\0\0\0\0${sql}\0`);
  query.writeInt32BE(query.length - 1, 1);
  const isReady = /Z.{4}I$/s;
  return [
    [startupMessage(USER, database), isReady],
    [query, isReady],
  ];
}

function mariadb(database: string, numbers: number): Dialogue {
  const sql = `begin not atomic
    declare continue handler for sqlexception begin end;
    for t in (select table_name as name, auto_increment + ${numbers} * row_number() over () as next
        from information_schema.tables where table_schema = database() and auto_increment is not null) do
      execute immediate concat('alter table \`', t.name, '\` auto_increment = ', t.next);
    end for;
  end`;
  const packet = (number: number, payload: string): Buffer => {
    const bytes = Buffer.from(`\0\0\0${String.fromCharCode(number)}${payload}`, "latin1");
    bytes.writeUIntLE(payload.length, 0, 3);
    return bytes;
  };
  // Protocol 4.1 with a database, the largest packet, UTF-8, and an empty password.
  const login = `\x08\x82\x02\0\0\0\0\x01\x21${"\0".repeat(23)}root\0\0${database}\0`;
  return [
    [Buffer.alloc(0), /./s],
    [packet(1, login), /./s],
    [packet(0, `\x03${sql}`), /./s],
  ];
}
