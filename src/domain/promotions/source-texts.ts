/** Says how the values of a promotion have stood, the same for the terminal, the page and MCP. */
import { isDeploymentPath } from '../../core/approval/index.js'
import { lengthText } from '../../base/time-text.js'
import { counted } from '../../base/wording.js'
import type { Adoption } from '../rollouts/index.js'
import type { ChangeView, SourceView } from '../queries/index.js'
import { escapeLine, type TimeText } from '../wording/index.js'

const length = (ms: number): string => lengthText(Math.floor(ms / 1000)) || '0s'

export function stoodSentences(source: SourceView, timeText: TimeText): readonly string[] {
  const { paths, since, requiredMs, needsRecord, record } = source
  const state = needsRecord ? 'healthy' : 'in force'
  const required = `${counted(paths.length, 'value')} must have been ${state} for ${length(requiredMs)}.`
  if (since === undefined) {
    return [
      `${required} That begins when all readers have the change, and an emergency is ratified.`,
    ]
  }
  const inForce = `In force since ${timeText(since)}.`
  if (requiredMs === 0 && record === undefined) return [inForce]
  const first = `${required} ${inForce}`
  if (!needsRecord) {
    return [
      first,
      paths.every(isDeploymentPath)
        ? 'Time alone counts, because no replica reports on a digest.'
        : 'Time alone counts. The health of replicas needs bake.reports in the rules of either environment.',
    ]
  }
  if (record === undefined)
    return [first, 'Too few nodes have signed a record of its replicas yet.']
  const { units, wellMs, unwellMs, counts, at } = record
  const seen =
    counts.reached === 0
      ? 'no replica reports'
      : `healthy on ${counts.applied} of ${counted(counts.reached, 'replica')}`
  const harm = unwellMs > 0 ? `, unhealthy for ${length(unwellMs)}` : ''
  return [
    first,
    `Signed by the nodes at ${timeText(at)}: ${length(wellMs)} counted${harm}; ${seen}.`,
    ...(units === 'unwell'
      ? ['Its replicas were unhealthy and have not recovered, so no time counts.']
      : []),
  ]
}

interface Promoted {
  readonly change: Pick<ChangeView, 'sources'>
  readonly sourceUnits?: readonly Adoption[]
}

/** Finds replicas that fail with the values that a change promotes. The text is safe to print, and has no full stop. */
export function findSourceFailure({
  change: { sources = [] },
  sourceUnits = [],
}: Promoted): { readonly text: string; readonly units: Adoption | undefined } | undefined {
  for (const {
    changeId,
    paths: [path = ''],
    record,
  } of sources) {
    const units = sourceUnits.find((one) => one.changeId === changeId && one.failed > 0)
    if (units === undefined && record?.units !== 'unwell') continue
    const folder = escapeLine(path.slice(0, path.lastIndexOf('/') + 1))
    return {
      text: `Replicas ${units ? 'fail' : 'have failed'} with these values in ${folder}`,
      units,
    }
  }
  return undefined
}
