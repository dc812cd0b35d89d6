/** Made-up passwords and tokens, which can be recognised in a program's output. */
import { createHash } from 'node:crypto'

/** The word is valid hex and base64, needs no quotes, and is no number. It has at least 8 characters. */
export function madeUpWord(seed: string, length = 32): string {
  return 'facade0'.padEnd(Math.max(length, 8), createHash('sha256').update(seed).digest('hex'))
}

export function hasMadeUpWord(text: string): boolean {
  // YAML parsers cut a value after seven characters when they quote it.
  return /facade0/i.test(text)
}
