/**
 * Decodes text files from people and their tools as an editor would show them. It drops byte order marks, accepts
 * UTF-16 (which PowerShell's `>` writes), and normalizes line ends to a line feed.
 */
import { getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-lite.js'

export type DecodedText =
  | { readonly kind: 'ok'; readonly text: string }
  /** `why` completes a sentence that starts with the file's name. */
  | { readonly kind: 'refused'; readonly why: string }

/** Set `keepsLineEnds` if the text is written to another file that should have the same line ends. */
export function decodeText(
  bytes: Uint8Array,
  { keepsLineEnds = false }: { readonly keepsLineEnds?: boolean } = {},
): DecodedText {
  const text = legacyHookDecode(bytes)
  if (text.includes('\ufffd') && hasInvalidBytes(bytes)) {
    const encoding = getBOMEncoding(bytes)?.startsWith('utf-16') === true ? 'UTF-16' : 'UTF-8'
    return { kind: 'refused', why: `is not ${encoding} text. Save it as UTF-8` }
  }
  if (text.includes('\0')) return { kind: 'refused', why: 'is not text: it contains NUL bytes' }
  return { kind: 'ok', text: keepsLineEnds ? text : text.replace(/\r\n?/g, '\n') }
}

/**
 * The decoder puts U+FFFD in place of invalid bytes, but a valid text may have that character too (EF BF BD in UTF-8,
 * FF FD in UTF-16). So each of those is first turned into U+FFFC, which makes no byte valid or invalid.
 */
function hasInvalidBytes(bytes: Uint8Array): boolean {
  const without = bytes.map((byte) => (byte === 0xbd || byte === 0xfd ? byte - 1 : byte))
  return legacyHookDecode(without).includes('\ufffd')
}

/**
 * Normalizes text and returns it as UTF-8, for hashing or parsing. A generated document gets its original bytes back
 * even if an editor saved it. Bytes that are not text are returned unchanged, for their parser to reject.
 */
export function textBytes(bytes: Uint8Array): Uint8Array {
  const decoded = decodeText(bytes)
  return decoded.kind === 'ok' ? new TextEncoder().encode(decoded.text) : bytes
}

/** Like {@link textBytes}, and trims the white space around a JSON object. Other content is returned unchanged. */
export function jsonBytes(bytes: Uint8Array): Uint8Array {
  const decoded = decodeText(bytes)
  const text = decoded.kind === 'ok' ? decoded.text.trim() : ''
  return text.startsWith('{') ? new TextEncoder().encode(text) : bytes
}

/** Decodes leniently, for PEM and similar formats whose parser reports its own errors. */
export function decodeLeniently(bytes: Uint8Array): string {
  return new TextDecoder().decode(textBytes(bytes))
}

/** Removes the newline that `echo` or an editor adds to a one-line value, such as a password or a version. */
export function withoutLastBreak(text: string): string {
  return text.indexOf('\n') === text.length - 1 ? text.slice(0, -1) : text
}

/** Streams the lines of a large file. Throws TypeError if it is not text. */
export async function* streamLines(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: InstanceType<typeof TextDecoder> | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(getBOMEncoding(chunk) ?? 'utf-8', { fatal: true })
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield withoutReturn(line)
  }
  rest += decoder?.decode() ?? ''
  if (rest !== '') yield withoutReturn(rest)
}

const withoutReturn = (line: string): string => (line.endsWith('\r') ? line.slice(0, -1) : line)
