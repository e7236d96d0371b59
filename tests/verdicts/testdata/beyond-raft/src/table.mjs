// The data of a shard or a replica: values by key, and the ids of the requests that must not be applied again.

export const emptyTable = () => ({ values: {}, requests: {} });

/** A command does not modify the table. It returns the `value` for the client, and the `change` to save, if any. */
export const commands = {
  read: ({ values }, { key }) => ({ value: values[key] ?? null }),
  write: (_, { key, value }) => ({ change: { writes: { [key]: value } } }),
  delete: (_, { key }) => ({ change: { writes: { [key]: null } } }),
  cas: ({ values }, { key, expected, value }) =>
    (values[key] ?? null) === expected ? { value: true, change: { writes: { [key]: value } } } : { value: false },
  add: ({ values, requests }, { key, amount, id }) =>
    requests[id] ? {} : { change: { writes: { [key]: (values[key] ?? 0) + amount }, id } },
};

export function applyChange({ values, requests }, { writes, id }) {
  for (const [key, value] of Object.entries(writes)) {
    if (value === null) delete values[key];
    else values[key] = value;
  }
  if (id !== undefined) requests[id] = true;
}
