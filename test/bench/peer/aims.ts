/** Checks whether each aim of the comparison is met, and by how much it is missed. */
import { median } from '../cost.js'
import type { Comparison } from './compare.js'
import { figureKinds, type Figure } from './figures.js'

export interface AimResult {
  readonly aim: string
  /** Per round, the result divided by the aim. The aim is met at 1 or more. */
  readonly shares: readonly number[]
  /** True if the median meets the aim. Null if nothing was measured. */
  readonly isMet: boolean | null
  readonly verdict: string
}

export function checkAims({ figures, ed25519Bounds }: Comparison): readonly AimResult[] {
  return figures.flatMap((figure) => {
    if (figure.name === figureKinds.stream.name) return checkStream(figure, ed25519Bounds)
    const { name, aim, ratios } = figure
    if (aim === null) return []
    const wanted = aim === 1 ? 'level or better' : `${aim} times better`
    return [
      resultOf(
        `${name}: ${wanted}`,
        ratios.map((ratio) => ratio / aim),
      ),
    ]
  })
}

/**
 * The aim for one stream is the lower of two rates in each round: 1.5 times etcd's best put rate, and half of what the
 * machine's Ed25519 speed allows. Both are reported too.
 */
function checkStream(figure: Figure, bounds: readonly number[]): readonly AimResult[] {
  const byPut = figure.ratios.map((ratio) => ratio / 1.5)
  const byBound = figure.countersign.map((ours, round) => ours / ((bounds[round] ?? 0) / 2))
  const byLower = figure.countersign.map((ours, round) => {
    const put = 1.5 * (figure.etcd[round] ?? Number.NaN)
    return ours / Math.min(put, (bounds[round] ?? 0) / 2)
  })
  const { etcd, countersign: own } = figure
  return [
    resultOf(`one stream: 1.5 x etcd's best put rate (${perSecond(etcd)})`, byPut),
    resultOf(`one stream: half of the Ed25519 bound (${perSecond(bounds)})`, byBound),
    resultOf(`one stream (${perSecond(own)}): the lower of these two`, byLower),
  ]
}

const perSecond = (values: readonly number[]) =>
  `${median(values.filter(Number.isFinite)).toFixed(0)}/s`

function resultOf(aim: string, all: readonly number[]): AimResult {
  const shares = all.filter(Number.isFinite)
  if (shares.length === 0) return { aim, shares, isMet: null, verdict: 'not measured' }
  const middle = median(shares)
  const inRounds = shares.filter((share) => share >= 1).length
  const rounds = `in ${inRounds} of ${shares.length} round(s)`
  const isMet = middle >= 1
  const verdict = isMet
    ? `met, ${middle.toFixed(2)} of it, ${rounds}`
    : `MISSED by ${((1 - middle) * 100).toFixed(0)} %, ${middle.toFixed(2)} of it; met ${rounds}`
  return { aim, shares, isMet, verdict }
}
