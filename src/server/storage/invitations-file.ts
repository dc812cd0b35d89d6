/** Stores the invitations that a node knows of, so that a withdrawn one stays so after a restart. */
import { join } from 'node:path'
import { isObject } from '../../base/unknown-json.js'
import { dataFiles } from './keys.js'
import { keepText, readList } from './small-files.js'

/** The list is bounded for each key. With a limit here, many invitations would erase the withdrawals. */
export function readInvitations(directory: string): Promise<readonly object[]> {
  return readList(join(directory, dataFiles.invitations), isObject, Infinity)
}

export function keepInvitations(directory: string, records: readonly object[]): Promise<void> {
  return keepText(join(directory, dataFiles.invitations), JSON.stringify(records))
}
