/** Finds the values that will end by themselves. A command that copies such a value would make it permanent. */
import { limits, type Hex16, type Path } from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { timeText } from '../../base/time-text.js'
import type { ChangeSummary, EntryView, HistoryView } from '../../domain/queries/index.js'
import type { ClusterReads } from '../api/internal.js'
import { isSameWritten } from '../../domain/differences/index.js'

export interface TemporaryValue {
  readonly change: ChangeSummary
  /** What the path will hold when all its temporary changes have ended. */
  readonly lasting: EntryView['content'] | undefined
}

/** Each change on top of another may have had an end or a rollback before it. */
const writesMax = 2 * limits.temporaryDepthMax + 1

const contentOf = (write: HistoryView | undefined): TemporaryValue['lasting'] =>
  write?.content.kind === 'deleted' ? undefined : write?.content

export async function readTemporaryValues(
  client: ClusterReads,
  isWanted: (path: Path) => boolean,
): Promise<ReadonlyMap<Path, TemporaryValue>> {
  const listed = (await client.listStanding()).value.temporary
  const running = new Map(
    listed.filter(({ end }) => end?.state === 'running').map((one) => [one.changeId, one]),
  )
  const ends = new Map<Hex16, Promise<ChangeSummary['end']>>()
  const isOver = async ({ changeId, path }: HistoryView): Promise<boolean> => {
    const asked =
      ends.get(changeId) ??
      client
        .getChange(changeId)
        .catch(ignoring('NOT_A_READER'))
        .catch(ignoring('TOKEN_NEEDED'))
        .then((read) => read?.value.end)
    ends.set(changeId, asked)
    const end = await asked
    return end !== undefined && end.kept?.paths.includes(path) !== true
  }
  const paths = new Set([...running.values()].flatMap((one) => one.paths.filter(isWanted)))
  const found = await mapInGroups([...paths], async (path) => {
    const { value: writes } = await client.history(path, { limit: writesMax })
    let change: ChangeSummary | undefined
    let at = 0
    for (let write = writes[0]; write !== undefined; write = writes[++at]) {
      if (write.author === '') {
        // An end or a rollback can bring back the value of a change that has yet to end.
        const restored = contentOf(write)
        const origin = writes.findIndex(
          (one, age) => age > at && one.author !== '' && isSameWritten(contentOf(one), restored),
        )
        if (!running.has(writes[origin]?.changeId ?? '')) break
        at = origin - 1
      } else if (running.has(write.changeId)) change ??= running.get(write.changeId)
      else if (change === undefined || !(await isOver(write))) break
    }
    return change ? [[path, { change, lasting: contentOf(writes[at]) }] as const] : []
  })
  return new Map(found.flat())
}

/** Returns, for example, "change 1a2b3c4d, which ends at ...". */
export function temporaryChangeText({ changeId, end }: ChangeSummary): string {
  const when = end?.until === undefined ? 'by itself' : `at ${timeText(end.until)}`
  return `change ${shortId(changeId)}, which ends ${when}`
}
