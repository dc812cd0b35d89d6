/** Reads one flag, however it is stored. */
import { isPath } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { readCurrent, readStoredFlag } from '../../client/api/in-browser.js'
import type { Json } from '../../core/signing/index.js'
import { isUnderFlags, joinFolder, type StoredFlag } from '../../domain/flags/index.js'
import { valueIn } from '../../domain/differences/index.js'
import { nodeClient } from '../node-client.js'

export interface ReadFlag {
  /** As readers get it. */
  readonly value: Json
  /** After a kill switch, this has the earlier rules. */
  readonly stored: (StoredFlag & { readonly modRevision: number }) | undefined
}

const folderValuesMax = 1000

export async function readFlag(path: string): Promise<ReadFlag> {
  if (!isPath(path) || !isUnderFlags(path)) throw badInput('This is not the path of a flag.')
  const [{ entries }, stored] = await Promise.all([
    readCurrent(nodeClient, [path]),
    readStoredFlag(nodeClient, path),
  ])
  const own = entries.get(path)
  const found = own ? [own] : (await nodeClient.list(`${path}/`, { limit: folderValuesMax })).value
  if (found.length === 0) throw badInput('There is no such flag, or it still waits for approval.')
  if (found.length === folderValuesMax) throw badInput('This flag is too large to show.')
  if (found.some(({ content }) => content.kind === 'sealed'))
    throw badInput('This flag holds a secret, so the page cannot read it.')
  const values = new Map(found.map((entry) => [entry.path, valueIn(entry.content)]))
  return { value: own ? (values.get(path) ?? null) : joinFolder(path, values), stored }
}
