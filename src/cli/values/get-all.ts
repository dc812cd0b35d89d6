/** `get --format paths`: every value under its whole path, as `propose --file` reads it. No value can make it fail. */
import { ignoreFailure } from '../../base/failures.js'
import { counted } from '../../base/wording.js'
import { openSealedJson } from '../../client/api/index.js'
import { revealingJson } from '../../domain/wording/index.js'
import { sealedReaders } from '../../domain/differences/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import type { Output } from '../output.js'

export async function writePaths(
  output: Output,
  entries: readonly EntryView[],
  identities: string | undefined,
): Promise<string> {
  const set: string[] = []
  const sealed: string[] = []
  const services = new Set<string>()
  for (const { path, content } of entries) {
    if (content.kind !== 'sealed') {
      set.push(member(path, content.value))
      continue
    }
    const { ciphertext, keyReference } = content
    const secret =
      identities === undefined
        ? undefined
        : await openSealedJson(path, content, identities).catch(ignoreFailure)
    if (secret !== undefined) set.push(member(path, secret))
    else {
      sealed.push(member(path, { ciphertext, keyReference }))
      services.add(sealedReaders(content))
    }
  }
  if (sealed.length > 0) {
    output.warn(
      `the file has ${counted(sealed.length, 'value')} only encrypted, for ${[...services].join('; ')}. Add --identity <file> for each service. A binary secret needs the age program: docs/guides/secrets.md.`,
    )
  }
  return `{\n  "set": ${objectOf(set)},\n  "sealed": ${objectOf(sealed)}\n}\n`
}

/** One line for each value, so that grep and diff work on the file. */
const member = (path: string, value: Json): string =>
  revealingJson(`    ${JSON.stringify(path)}: ${JSON.stringify(value)}`)

const objectOf = (members: readonly string[]): string =>
  members.length === 0 ? '{}' : `{\n${members.join(',\n')}\n  }`
