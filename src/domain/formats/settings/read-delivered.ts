/** Reads a file of settings with the types that its reader will get after an import, which is what a schema sees. */
import { looksLikeOtherType, readBareText } from '../../../core/approval/index.js'
import type { Json } from '../../../core/signing/index.js'
import { formatOf } from './formats.js'
import { isRawMap, PlainValue, type RawValue } from './raw-value.js'
import { readValues } from './read-values.js'

export async function readDelivered(file: string, isForHelm: boolean): Promise<Json> {
  // In the other formats, quotes do not decide a type.
  const isTyped = ['yaml', 'json', 'toml'].includes(formatOf(file) ?? '')
  const deliver = (written: RawValue): Json => {
    if (written instanceof PlainValue) {
      const { value } = written
      const isBare = isTyped && typeof value === 'string' && looksLikeOtherType(value)
      return isBare ? readBareText(value, isForHelm) : value
    }
    if (isRawMap(written))
      return Object.fromEntries([...written].map(([name, item]) => [name, deliver(item)]))
    return typeof written === 'object' && written !== null ? written.map(deliver) : written
  }
  const value = deliver(await readValues(file, undefined, { keepsEmptySections: true }))
  // Helm takes an empty file for one that sets nothing.
  return isForHelm ? (value ?? {}) : value
}
