/** The lists under /sys/readers/, for tools that copy or export what they read (docs/operating/read-access.md). */
import {
  asDocument,
  changesRedactedBy,
  documentsIn,
  isPartOf,
  isRedaction,
  isRestrictedBy,
  Readership,
  type Hex16,
  type Path,
  type Readers,
  type Revision,
} from '../../core/approval/index.js'
import type { CountersignClient, ReadOptions } from '../api/index.js'

export async function readRestrictions(
  client: Pick<CountersignClient, 'list'>,
  read: Pick<ReadOptions, 'local'> = {},
): Promise<readonly Readers[]> {
  const { value } = await client.list('/sys/readers/', read)
  return value
    .flatMap(({ content }) =>
      content.kind === 'value' ? [asDocument('readers', content.value)] : [],
    )
    .filter((one) => !isRedaction(one))
}

export interface Redaction {
  /** The change that wrote the redaction, and its index. */
  readonly by: Hex16
  readonly index: Revision
  readonly changeIds: readonly Hex16[]
}

export async function readRedactions(
  client: Pick<CountersignClient, 'list'>,
): Promise<readonly Redaction[]> {
  const { value } = await client.list('/sys/readers/')
  return value.flatMap((entry) => {
    const { content } = entry
    const changeIds =
      content.kind === 'value' ? changesRedactedBy(asDocument('readers', content.value)) : []
    return changeIds.length === 0 ? [] : { by: entry.changeId, index: entry.modRevision, changeIds }
  })
}

/** Reports whether everybody who may read a change of the paths `to` may also read one of the paths `from`. */
export function mayQuote(
  restrictions: readonly Readers[],
  from: readonly Path[],
  to: readonly Path[],
): boolean {
  const over = (paths: readonly Path[]): readonly Readers[] =>
    restrictions.filter((list) => paths.some((path) => isRestrictedBy([list], path)))
  const guarding = over(to)
  return over(from).every((source) => guarding.some((target) => isPartOf(target, source)))
}

export async function readReadership(client: Pick<CountersignClient, 'list'>): Promise<Readership> {
  const restrictions = await readRestrictions(client)
  const entries = restrictions.length === 0 ? [] : (await client.list('/sys/people/')).value
  const people = documentsIn('person', entries)
  return new Readership(restrictions, people)
}
