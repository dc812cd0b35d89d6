/** Records the source that `restore prepare` used, as the default for `restore sign` on the same computer. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { exists } from '../../base/durable-files.js'
import { tryParseJson } from '../../base/parse-json.js'
import { membersOf } from '../../base/unknown-json.js'
import { jsonText } from '../provisioning/index.js'
import { replaceFile } from '../../base/replace-file.js'
import type { SourceOptions } from './ended-cluster.js'

const sourceFile = 'restore-source.json'

export async function noteSource(
  {
    directory,
    resolve,
  }: { readonly directory: string; readonly resolve: (file: string) => string },
  { backup, survivor = [] }: SourceOptions,
): Promise<void> {
  const source =
    backup === undefined ? { survivor: survivor.map(resolve) } : { backup: resolve(backup) }
  await replaceFile(path.join(directory, sourceFile), jsonText(source))
}

/**
 * Reads the recorded source. Returns null if there is none or it is not on this computer. The caller still verifies it.
 */
export async function notedSource(document: string): Promise<SourceOptions | null> {
  const text = await readFile(path.join(path.dirname(document), sourceFile), 'utf8').catch(() => '')
  const { backup, survivor } = membersOf(tryParseJson(text))
  if (typeof backup === 'string') return (await exists(backup)) ? { backup } : null
  if (!Array.isArray(survivor) || !survivor.every((file) => typeof file === 'string')) return null
  const found = await Promise.all(survivor.map(exists))
  return found.length > 0 && found.every(Boolean) ? { survivor } : null
}
