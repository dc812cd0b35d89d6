/**
 * The one way in for text that people and their tools write: as an editor shows it, whatever program saved
 * it. Byte order marks are no part of a text, UTF-16 is what PowerShell writes with `>`, and a line ends with
 * one line feed.
 */
export type DecodedText =
  | { readonly kind: 'ok'; readonly text: string }
  /** `why` goes on after the name of what was read. */
  | { readonly kind: 'refused'; readonly why: string }

/** `keepsLineEnds`: for what becomes another file, which is to have the line ends of this one. */
export function decodeText(
  bytes: Uint8Array,
  { keepsLineEnds = false }: { readonly keepsLineEnds?: boolean } = {},
): DecodedText {
  const encoding = encodingOf(bytes)
  let text: string
  try {
    // The decoder leaves out the mark of its own encoding.
    text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
  } catch {
    const why = `is not ${encoding === 'utf-8' ? 'UTF-8' : 'UTF-16'} text. Save it as UTF-8`
    return { kind: 'refused', why }
  }
  if (text.includes('\0')) return { kind: 'refused', why: 'is not text: it contains NUL bytes' }
  return { kind: 'ok', text: keepsLineEnds ? text : text.replace(/\r\n?/g, '\n') }
}

/**
 * The same in UTF-8, for what is hashed or parsed as bytes: a document that a program wrote is again what it
 * wrote, whatever saved it since. What is no text stays as it is: its reader says what is wrong.
 */
export function textBytes(bytes: Uint8Array): Uint8Array {
  const decoded = decodeText(bytes)
  return decoded.kind === 'ok' ? new TextEncoder().encode(decoded.text) : bytes
}

/** The same for a document in JSON, which blanks and empty lines around it do not change. Others stay as they are. */
export function jsonBytes(bytes: Uint8Array): Uint8Array {
  const decoded = decodeText(bytes)
  const text = decoded.kind === 'ok' ? decoded.text.trim() : ''
  return text.startsWith('{') ? new TextEncoder().encode(text) : bytes
}

/** For PEM and the like, whose reader finds what it looks for or says that it is not there. */
export function textIn(bytes: Uint8Array): string {
  return new TextDecoder().decode(textBytes(bytes))
}

/** `echo` and editors end a line: a password or a version of one line is meant without that end. */
export function withoutLastBreak(text: string): string {
  return text.indexOf('\n') === text.length - 1 ? text.slice(0, -1) : text
}

/** The lines of a file that is too large for the memory. Throws TypeError for what is no text. */
export async function* linesOf(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  let decoder: TextDecoder | undefined
  let rest = ''
  for await (const chunk of chunks) {
    decoder ??= new TextDecoder(encodingOf(chunk), { fatal: true })
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) yield withoutReturn(line)
  }
  rest += decoder?.decode() ?? ''
  if (rest !== '') yield withoutReturn(rest)
}

const withoutReturn = (line: string): string => (line.endsWith('\r') ? line.slice(0, -1) : line)

/**
 * An option or a name as it was meant when it was copied from a page or typed with another keyboard: blanks that
 * do not break are blanks, full-width signs (`：`, `，`, `％`) are the usual ones. Not for values: those stay.
 */
export function normalizeSigns(text: string): string {
  return text.normalize('NFKC').replaceAll('、', ',').replace(/\s+/g, ' ').trim()
}

/** `a, b`, also with a comma at the end. */
export function listIn(text: string): readonly string[] {
  return normalizeSigns(text)
    .split(',')
    .map((word) => word.trim())
    .filter((word) => word !== '')
}

function encodingOf([first, second]: Uint8Array): string {
  if (first === 0xff && second === 0xfe) return 'utf-16le'
  if (first === 0xfe && second === 0xff) return 'utf-16be'
  return 'utf-8'
}
