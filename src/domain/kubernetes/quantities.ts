/** Quantities as Kubernetes writes them, such as `500m` and `1Gi`. */
import { textOf } from '../../base/unknown-json.js'

const factors: ReadonlyMap<string, number> = new Map([
  ...['m', '', 'k', 'M', 'G', 'T', 'P', 'E'].map((unit, at) => [unit, 1000 ** (at - 1)] as const),
  ...['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'].map((unit, at) => [unit, 1024 ** (at + 1)] as const),
])

/** The API server rewrites `1024Mi` as `1Gi`. Returns any other value as it is. */
export function amountOf(value: unknown): unknown {
  const text = typeof value === 'number' ? String(value) : textOf(value)
  const [, digits, unit = ''] =
    /^([\d.]{1,32}(?:[eE][+-]?\d{1,2})?)([a-zA-Z]{0,2})$/.exec(text) ?? []
  const amount = Number(digits) * (factors.get(unit) ?? NaN)
  return Number.isNaN(amount) ? value : Number(amount.toPrecision(15))
}
