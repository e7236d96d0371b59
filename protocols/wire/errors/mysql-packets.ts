/** The packets that faults send in MariaDB's protocol. */

export function packetOf(position: number, body: string): Buffer {
  const { length } = body;
  return Buffer.concat([Buffer.of(length, length >> 8, length >> 16, position), Buffer.from(body, "latin1")]);
}

export function queryOf(sql: string): Buffer {
  return packetOf(0, `\x03${sql}`);
}
