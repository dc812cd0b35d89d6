/** Every node keeps open changes decoded in memory. Their number is limited, and this limits the bytes of large ones. */
import { limits } from '../approval/limits.js'
import { refusal, type Refusal } from '../../base/errors.js'
import type { ChangeRow } from './state/records.js'
import type { State } from './state/state.js'

export const largeBytesOf = ({ length }: Uint8Array): Pick<ChangeRow, 'largeBytes'> =>
  length > limits.bodyBytesMax ? { largeBytes: length } : {}

export function checkOpenBytes({ changeIndex, changes }: State, row: ChangeRow): Refusal | null {
  if (row.largeBytes === undefined) return null
  let bytes = row.largeBytes
  for (const id of changeIndex.open) {
    const other = changes.get(id)
    if (id !== row.changeId && other?.author === row.author) bytes += other.largeBytes ?? 0
  }
  const most = limits.largeOpenBytesMax
  if (bytes <= most) return null
  const message = `The large open changes of ${row.author} may hold at most ${most} bytes together.`
  return refusal('QUOTA_EXCEEDED', message, { most })
}
