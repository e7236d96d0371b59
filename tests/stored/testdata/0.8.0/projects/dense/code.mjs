export const isFixed = false;
