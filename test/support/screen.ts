/** The rows of a terminal window in its default size. */
const screenRows = 24

/** True if a person sees all of these lines, and the prompt after them, without scrolling. */
export const fitsOneScreen = (lines: readonly string[]): boolean => lines.length < screenRows
