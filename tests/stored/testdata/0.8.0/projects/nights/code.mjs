export const [delayMs, forgets] = [10, false];
