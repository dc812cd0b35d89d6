/** Finds the numbers in a line. A line break inside one would make 25000 read as 25. */

/** A number with its sign, its groups and its unit, such as `-1.5e+21`, `10.0.0.1`, `30s` or `80%`. */
const number = /(?<![\w.])-?\d+(?:\.\d+)*(?:e[-+]?\d+)?(?:[a-zA-Z]{1,3}|%)?(?!\w)/g

/** A longer run of digits fits on no narrow screen, and no JSON number has as many. */
const lengthMax = 25

/** Returns the offsets of each number's first character and of the character after its last. */
export function numbersIn(line: string): readonly (readonly [start: number, end: number])[] {
  return Array.from(
    line.matchAll(number),
    ({ 0: text, index }) => [index, index + text.length] as const,
  ).filter(([start, end]) => end - start <= lengthMax)
}
