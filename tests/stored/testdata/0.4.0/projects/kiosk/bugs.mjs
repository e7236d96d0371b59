export const bugs = ["label", "debt"];
