import fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { collecting, Secrets } from "../../core/secrets/secrets.ts";
import { copyData, LogCopies, logsIn } from "./remains.ts";

let home: string;
beforeEach(() => {
  home = fs.mkdtempSync(join(tmpdir(), "faultline-remains-"));
});
afterEach(() => {
  collecting.clear();
  vi.useRealTimers();
  fs.rmSync(home, { recursive: true });
});

it("copies a line only when it is whole, so that no part of a secret is stored", () => {
  vi.useFakeTimers();
  collecting.add(new Secrets(["4f9a1c77e2"]));
  const copies = new LogCopies(logsIn(home), join(home, "kept"));
  const copiedAfter = (text: string): string => {
    fs.appendFileSync(join(logsIn(home), "n1.log"), text);
    vi.advanceTimersToNextTimer();
    return fs.readFileSync(join(home, "kept/n1.log"), "utf8");
  };
  const long = `${"x".repeat(3_000_000)}\n`;
  expect(copiedAfter("a\nkey 4f9a1")).toBe("a\n");
  expect(copiedAfter(`c77e2\n${long}last 4f9a1c77e2`) === `a\nkey ***\n${long}`).toBe(true);
  copies.close();
  expect(fs.readFileSync(join(home, "kept/n1.log"), "utf8").slice(-10)).toBe("x\nlast ***");
});

it("copies binary data byte for byte, except for a secret, wherever that lies", () => {
  const secret = "pä55wörd-77e2";
  const data = Buffer.alloc(3_500_000).fill(Buffer.from([0, 200, 255, 10]), 0, 1_100_000);
  const masked = Buffer.from(data);
  for (const at of [0, (1 << 20) - 5, 3_400_000]) masked.fill("*", at, at + data.write(secret, at));
  fs.mkdirSync(join(home, "n1/wal"), { recursive: true });
  fs.writeFileSync(join(home, "n1/wal/0"), data);
  copyData(join(home, "n1"), join(home, "kept"), [secret]);
  expect(fs.readFileSync(join(home, "kept/wal/0")).equals(masked)).toBe(true);
});
