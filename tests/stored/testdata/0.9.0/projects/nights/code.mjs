export const [delayMs, bugs] = [10, ["drops", "forgets"]];
