import { encode } from 'uqr'

/** The largest QR code holds 2,953 bytes. */
const bytesMax = 2953
/** Black on bright white, because scanners expect dark on light whatever the terminal's theme is. */
const blackOnWhite = '\u001b[30;107m'
const reset = '\u001b[0m'

/** Draws two rows of the code in each line. Returns a hint instead if the code does not fit. */
export function qrLines(text: string, columns: number, hasColours: boolean): readonly string[] {
  if (text.length > bytesMax) return []
  const { data, size } = encode(text, { ecc: 'L', border: 2 })
  if (size > columns) return [`For a QR code, make the window ${size} columns wide.`]
  // Without colours the light parts are drawn, which suits the usual dark terminal.
  const isInk = (y: number, x: number): boolean => (data[y]?.[x] ?? false) === hasColours
  return Array.from({ length: Math.ceil(size / 2) }, (_, row) => {
    const cells = Array.from({ length: size }, (_, x) =>
      ' ▄▀█'.charAt(2 * Number(isInk(2 * row, x)) + Number(isInk(2 * row + 1, x))),
    )
    return hasColours ? blackOnWhite + cells.join('') + reset : cells.join('')
  })
}
