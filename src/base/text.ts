/**
 * Decodes text files from people and their tools as an editor would show them. It drops byte order marks, accepts
 * UTF-16 (which PowerShell's `>` writes), and normalizes line ends to a line feed.
 */
export type DecodedText =
  | { readonly kind: 'ok'; readonly text: string }
  /** `why` completes a sentence that starts with the file's name. */
  | { readonly kind: 'refused'; readonly why: string }

/** Set `keepsLineEnds` if the text is written to another file that should have the same line ends. */
export function decodeText(
  bytes: Uint8Array,
  { keepsLineEnds = false }: { readonly keepsLineEnds?: boolean } = {},
): DecodedText {
  const encoding = detectEncoding(bytes)
  let text: string
  try {
    // The decoder drops the byte order mark.
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    const why = `is not ${encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'} text. Save it as UTF-8`
    return { kind: 'refused', why }
  }
  if (text.includes('\0')) return { kind: 'refused', why: 'is not text: it contains NUL bytes' }
  return { kind: 'ok', text: keepsLineEnds ? text : text.replace(/\r\n?/g, '\n') }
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
  let decoder: TextDecoder | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(detectEncoding(chunk), { fatal: true })
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield withoutReturn(line)
  }
  rest += decoder?.decode() ?? ''
  if (rest !== '') yield withoutReturn(rest)
}

const withoutReturn = (line: string): string => (line.endsWith('\r') ? line.slice(0, -1) : line)

/**
 * Normalizes an option or a name that was pasted from a page or typed on another keyboard. Non-breaking spaces and
 * full-width signs (`：`, `，`, `％`) become the usual ones. Do not use it for values.
 */
export function normalizeSigns(text: string): string {
  return text.normalize('NFKC').replaceAll('、', ',').replace(/\s+/g, ' ').trim()
}

/** Splits a list like `a, b`. A trailing comma is allowed. */
export function splitList(text: string): readonly string[] {
  return normalizeSigns(text)
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
}

export function detectEncoding([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return 'utf-8'
}

/** Returns the longest text with which all of them begin. */
export function commonStart(texts: readonly string[]): string {
  let start = texts[0] ?? ''
  for (const text of texts) while (!text.startsWith(start)) start = start.slice(0, -1)
  return start
}
