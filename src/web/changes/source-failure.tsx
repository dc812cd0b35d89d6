/** Warns that replicas fail with the values that a change promotes. */
import { adoptionText } from '../../domain/rollouts/words/index.js'
import { findSourceFailure } from '../../domain/promotions/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { ChangeView } from '../../domain/queries/index.js'
import { fetchJson } from '../http.js'
import { Notice } from '../parts/layout.js'
import { useBeat } from '../parts/time.js'
import { shortTimeText } from '../parts/replicas.js'
import { useRefreshed } from '../settled.js'

const sourcesAskedMax = 20
const refreshMs = 5000

/** Leaves out the sources of which the node cannot say. */
export async function readSourceReplicas({
  sources = [],
}: ChangeView): Promise<readonly Adoption[]> {
  const found: Adoption[] = []
  for (const { changeId } of sources.slice(0, sourcesAskedMax)) {
    const answer = await fetchJson<Adoption>(`/changes/${changeId}/adoption`)
    if (answer.kind === 'ready') found.push(answer.value)
  }
  return found
}

interface Props {
  readonly change: ChangeView
  /** Counts until the first answer. */
  readonly known: readonly Adoption[] | undefined
}

export function SourceFailure({ change, known = [] }: Props) {
  const version = [change.contentDigest, useBeat(refreshMs)].join()
  const answer = useRefreshed(() => readSourceReplicas(change), version)
  const failure = findSourceFailure({
    change,
    sourceUnits: answer.kind === 'ready' ? answer.value : known,
  })
  if (failure === undefined) return null
  return (
    <Notice tone="bad">
      <strong>{failure.text}</strong>
      {failure.units && <p>{adoptionText(failure.units, shortTimeText)}</p>}
    </Notice>
  )
}
