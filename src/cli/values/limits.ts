/** Limits of the commands that read values. docs/limits.md says what happens when they are exceeded. */

/** How often `get --format` reads a prefix to get two equal reads in a row. */
export const readsMax = 6
