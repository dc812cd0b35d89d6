/** Says when it is worth asking the nodes whether a change needs stages. That may cost the author a touch of their key. */
import { documentsIn, serviceScopeOf } from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { EntryView } from '../../../domain/queries/index.js'
import type { CurrentEntries } from '../../../domain/wording/review/index.js'
import type { CountersignClient } from '../types.js'
import type { ProposalRequest } from './request.js'

export type FolderSource = Partial<Pick<CountersignClient, 'list'>>

/** True if the author has chosen no rollout, and all paths are in an empty folder of a service's scope. */
export async function mayBeFirstValues(
  source: FolderSource,
  { ops, stages, rollback, isOneOfSeveral }: ProposalRequest,
  current: CurrentEntries,
): Promise<boolean> {
  if (stages !== undefined || rollback !== undefined || isOneOfSeveral === true) return false
  if (ops.some(({ path }) => current.entries.has(path))) return false
  const folder = documentsIn('person', await readVisible(source, '/sys/people/'))
    .flatMap((person) => (person.status === 'active' ? (serviceScopeOf(person) ?? []) : []))
    .find((prefix) => ops.every(({ path }) => path.startsWith(prefix)))
  return folder !== undefined && (await readVisible(source, folder, { limit: 1 })).length === 0
}

async function readVisible(
  source: FolderSource,
  prefix: string,
  page: { readonly limit?: number } = {},
): Promise<readonly EntryView[]> {
  try {
    return (await source.list?.(prefix, { reader: 'tree', ...page }))?.value ?? []
  } catch (error) {
    if (CountersignError.from(error).code === 'NOT_A_READER') return []
    throw error
  }
}
