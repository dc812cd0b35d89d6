/**
 * A *redaction* withholds past changes from all but their auditors (docs/operating/redaction.md). It is a restriction
 * whose paths stand for changes.
 */
import type { Readers } from './documents/types.js'
import type { Hex16, Path } from './types.js'

const changesFolder = '/sys/changes/'

export const pathOfChange = (changeId: Hex16): Path => changesFolder + changeId

export const isChangePath = (path: string): boolean =>
  path.startsWith(changesFolder) && /^[0-9a-f]{32}$/.test(path.slice(changesFolder.length))

export const isRedaction = ({ paths }: Pick<Readers, 'paths'>): boolean => paths.every(isChangePath)

/** Returns nothing for a restriction of values. */
export function changesRedactedBy(document: Pick<Readers, 'paths'>): readonly Hex16[] {
  return isRedaction(document) ? document.paths.map((path) => path.slice(changesFolder.length)) : []
}
