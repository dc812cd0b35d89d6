/** Says when it is worth asking the nodes whether a change needs stages. That may cost the author a touch of their key. */
import {
  documentsIn,
  isReadByService,
  serviceScopeOf,
  type EffectiveRule,
} from '../../../core/approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { EntryView } from '../../../domain/queries/index.js'
import type { CurrentEntries } from '../../../domain/changes/index.js'
import type { CountersignClient } from '../types.js'
import type { ProposalRequest } from './request.js'

export type FolderSource = Partial<Pick<CountersignClient, 'list'>>

/** True if the author has chosen no stages, and no service reads the paths, or they are the first of one. */
export async function maySkipStages(
  source: FolderSource,
  request: ProposalRequest,
  staging: readonly EffectiveRule[],
  current: CurrentEntries,
): Promise<boolean> {
  const { ops, stages, rollback, isOneOfSeveral, standing } = request
  if (stages !== undefined) return false
  const paths = ops.map(({ path }) => path)
  const mayBeUnread =
    standing === undefined &&
    staging.length > 0 &&
    staging.every(({ rule }) => rule.bake?.reports !== undefined)
  const mayBeFirst =
    rollback === undefined &&
    isOneOfSeveral !== true &&
    !paths.some((path) => current.entries.has(path))
  if (mayBeUnread && (await hasNoService(source, paths))) return true
  if (!mayBeFirst) return false
  const people = documentsIn('person', await readVisible(source, '/sys/people/'))
  const folder = people
    .flatMap((person) => (person.status === 'active' ? (serviceScopeOf(person) ?? []) : []))
    .find((prefix) => paths.every((path) => path.startsWith(prefix)))
  if (folder === undefined) return false
  return (await readVisible(source, folder, { limit: 1 })).length === 0
}

/** Reports whether none of the services that the caller can see reads one of these paths. */
export async function hasNoService(
  source: FolderSource,
  paths: readonly string[],
): Promise<boolean> {
  const [people, described] = await Promise.all([
    readVisible(source, '/sys/people/'),
    readVisible(source, '/sys/services/'),
  ])
  return !isReadByService(documentsIn('person', people), documentsIn('service', described), paths)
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
