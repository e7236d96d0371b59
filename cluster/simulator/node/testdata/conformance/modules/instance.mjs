export const instance = (globalThis.instances = (globalThis.instances ?? 0) + 1);
