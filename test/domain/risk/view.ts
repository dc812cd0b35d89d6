import type { ConfigurationView } from '../../../src/domain/risk/subject.js'
import { compareCodeUnits, type Json } from '../../../src/core/signing/index.js'

/** Returns a ConfigurationView of plain values by path. */
export function viewOf(values: Readonly<Record<string, Json>>): ConfigurationView {
  const sorted = Object.entries(values).sort(([a], [b]) => compareCodeUnits(a, b))
  const byPath = new Map(sorted)
  return {
    valueAt: (path) => byPath.get(path),
    under: (prefix) => sorted.filter(([path]) => path.startsWith(prefix)),
  }
}
