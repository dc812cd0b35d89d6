/** Turns the output of a check's command into text that may be stored for ever and shown to everybody. */
import { stripVTControlCharacters } from 'node:util'
import { maskedValue } from '../tasks/file-sync/index.js'
import type { Json } from '../core/signing/index.js'

export function plainText(output: string): string {
  return stripVTControlCharacters(output)
    .replace(/\r\n?/g, '\n')
    .replace(/[^\S\n]/g, ' ')
    .replace(/[^\P{Cc}\n]|[\p{Cf}\p{Cs}]/gu, '')
}

/** Returns the lines without escape sequences, control characters and recognisable secrets. */
export function cleanLines(output: string, values: ReadonlyMap<string, Json>): readonly string[] {
  let text = plainText(output).replace(
    /-----BEGIN [A-Z ]*PRIVATE KEY[^]*?(?:-----END [A-Z ]*-----|$)/g,
    mask,
  )
  const quoted = [...values].flatMap(([path, value]) => secretsQuoted(text, path, value))
  for (const secret of quoted.sort((a, b) => b.length - a.length)) {
    text = text.replaceAll(secret, mask)
  }
  // The command may also quote a file of its machine, which a proposed value can name.
  return text
    .replace(/[^\s"'`,;]{12,}/g, (word) => (isSecret('/output', word) ? mask : word))
    .split('\n')
    .map((line) => line.trimEnd())
    .filter((line) => line !== '')
}

const mask = '(secret)'

function secretsQuoted(text: string, path: string, value: Json): readonly string[] {
  if (typeof value === 'object') {
    return Object.entries(value ?? {}).flatMap(([name, member]) =>
      secretsQuoted(text, `${path}/${name}`, member),
    )
  }
  const written = String(value)
  return written.length >= 4 && text.includes(written) && isSecret(path, value) ? [written] : []
}

function isSecret(path: string, value: Json): boolean {
  return maskedValue(path, value) !== value
}

/** Cuts the middle out of a text until it has at most `bytesMax` bytes in UTF-8. */
export function shortened(text: string, bytesMax: number): string {
  if (Buffer.byteLength(text) <= bytesMax) return text
  const gap = ' ... '
  const bytes = Buffer.from(text)
  const headBytes = Math.ceil((bytesMax - gap.length) * 0.6)
  const tailBytes = bytesMax - gap.length - headBytes
  // A character that was cut in two is decoded as U+FFFD.
  const head = bytes.toString('utf8', 0, headBytes).replace(/\ufffd+$/, '')
  const tail = bytes.toString('utf8', bytes.length - tailBytes).replace(/^\ufffd+/, '')
  return head + gap + tail
}
