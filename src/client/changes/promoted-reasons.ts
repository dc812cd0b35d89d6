/** Carries the reasons of the source along with a promotion. They are signed again, so they stay in the audit log. */
import { restoreId, type Hex16, type Hex32 } from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { promotionLink } from '../../base/stored-marks.js'
import { falseAlarmsIn, withoutFalseAlarms } from '../../domain/risk/index.js'
import type { ClusterReads } from '../api/internal.js'
import { mayQuote, readReadership } from './restrictions.js'
import { openChange } from '../../domain/review/index.js'
import { reasonLine } from '../../domain/changes/index.js'
import type { PromotionCandidate } from './promotable.js'
import { groupedBy } from '../../base/grouped-by.js'

/** A prefix can have thousands of writers. Approvers get the newest, and `history` has the others. */
const quotedMax = 20

/** A longer reason is shortened, so that the reasons cannot make the change too large. */
const wholeLengthMax = 8192

/** Returns a reason as another change repeats it. Its marks of false alarms name the paths of the source, so they go. */
export function quotableReason(rationale: string | undefined): string {
  const text = withoutFalseAlarms(rationale) ?? ''
  return text.length > wholeLengthMax ? reasonLine(text) : text
}

interface Quoted {
  /** Absent unless the change is quoted. */
  readonly title?: string
  readonly text: string
  /** Set if the change is there to stay, so that the promotion can depend on it. */
  readonly source?: Hex16
  /** The targets whose values the change has marked as no secrets. */
  readonly notSecret?: readonly { readonly path: string }[]
}

export async function quoteSources(
  client: ClusterReads,
  clusterId: Hex32,
  taken: readonly PromotionCandidate[],
  alsoWritten: Iterable<string> = [],
): Promise<readonly Quoted[]> {
  const readership = await readReadership(client)
  const restrictions = readership.documents
  // Each set of readers gets its own change, and all of them carry the reasons.
  const paths = [...taken.map(({ path }) => path), ...alsoWritten]
  const parts = [...groupedBy(paths, (path) => readership.of(path).key).values()]
  const writers = taken
    .flatMap(({ writer }) => writer ?? [])
    .filter(({ changeId }) => changeId !== '' && changeId !== restoreId)
    .sort((a, b) => a.modRevision - b.modRevision)
  const ids = [...new Set(writers.map(({ changeId }) => changeId))]
  const quoted = await mapInGroups(ids.slice(-quotedMax), async (changeId): Promise<Quoted> => {
    const link = promotionLink(changeId)
    const read = await client
      .getChange(changeId)
      .catch(ignoring('TOKEN_NEEDED'))
      .catch(ignoring('NOT_A_READER'))
      .catch(ignoring('TOO_LARGE'))
    if (read === undefined) return { text: link }
    const { change, opened } = openChange(read.value, { changeId, clusterId })
    if (change.end?.state === 'ended')
      return { text: `Promotes what the end of change ${changeId} has left` }
    // A rollback writes under the id of the change that it undoes, whose reason argues for the opposite.
    if (change.state === 'ROLLED_BACK')
      return { text: `Promotes the rollback of change ${changeId}` }
    const { title } = opened.body
    const lasting = change.end === undefined && { source: changeId }
    const marked = falseAlarmsIn(opened.rationale)
    const notSecret = taken.flatMap(({ path, source, writer }) =>
      writer?.changeId === changeId && marked.has(source) ? { path } : [],
    )
    if (!parts.every((targets) => mayQuote(restrictions, change.paths, targets)))
      return { text: link, notSecret, ...lasting }
    const reason = quotableReason(opened.rationale)
    return {
      title,
      notSecret,
      ...lasting,
      text: `${link}: ${title}\n${reason === title ? '' : reason}`.trimEnd(),
    }
  })
  const more = ids.length - quoted.length
  return more === 0 ? quoted : [...quoted, { text: `Earlier changes that it promotes: ${more}` }]
}
