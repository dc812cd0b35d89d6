/** Turns an edited text into bytes, with the encoding, the byte order mark and the line ends of the original. */
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js'
import { match } from './match.js'

export function encodeLike(original: Uint8Array, edited: string): Uint8Array {
  const marked = getBOMEncoding(original)
  const text = withLineEnds(legacyHookDecode(original), edited)
  if (marked === null) return new TextEncoder().encode(text)
  if (marked === 'utf-8') return new TextEncoder().encode(`\ufeff${text}`)
  const bytes = Buffer.from(`\ufeff${text}`, 'utf16le')
  return new Uint8Array(marked === 'utf-16be' ? bytes.swap16() : bytes)
}

/** Where a file mixes line ends, each line keeps its own, and a new line gets that of the line before it. */
function withLineEnds(old: string, edited: string): string {
  const ends = old.match(/\r\n?|\n/g) ?? []
  let end = ends[0] ?? '\n'
  if (new Set(ends).size <= 1) return edited.replaceAll('\n', end)
  const lines = edited.split('\n')
  const origins = match(
    old.split(/\r\n?|\n/),
    lines,
    (line) => line,
    (line) => line.split(/[=:]/, 1),
  )
  return lines
    .map((line, at) => {
      const own = ends[origins[at] ?? -1] ?? end
      // A line feed right after a carriage return would make one line end of two.
      if (end + line + own !== '\r\n') end = own
      return at === lines.length - 1 ? line : line + end
    })
    .join('')
}
