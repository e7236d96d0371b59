/** Groups keep the order of the items, and come in the order of their first ones. No group is empty, as the type says. */
export function groupBy<Item, Key>(
  items: Iterable<Item>,
  keyOf: (item: Item, position: number) => Key,
): Map<Key, [Item, ...Item[]]> {
  return Map.groupBy(items, keyOf) as Map<Key, [Item, ...Item[]]>;
}

/** The list that a map has for a key; an empty one is added if it has none. */
export function listIn<K, T>(lists: Map<K, T[]>, key: K): T[] {
  return lists.getOrInsertComputed(key, () => []);
}
