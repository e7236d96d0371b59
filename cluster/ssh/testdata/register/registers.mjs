const values = new Map();

/** /KEY reads, and /KEY/VALUE writes. */
export function apply(path) {
  const [, key, value] = path.split("/");
  if (value !== undefined) values.set(key, value);
  return values.get(key) ?? "null";
}
