/** When a quorum sets the clock back, whatever lies in the future counts as having happened now. */
import type { Ledger } from './ledger.js'
import { ms } from './terms.js'

export function setClockBack(ledger: Ledger, now: number): void {
  const clamp = <T extends object>(record: T, ...times: readonly (keyof T)[]): void => {
    for (const time of times) if (Number(record[time]) > now) Object.assign(record, { [time]: now })
  }
  ledger.now = now
  ledger.ticks.length = ledger.ticks.filter((at) => at <= now).length
  for (const key of ledger.newKeys.values()) clamp(key, 'addedAt')
  for (const write of ledger.writes.values()) clamp(write, 'at')
  for (const change of ledger.changes.values()) {
    clamp(change, 'proposedAt', 'stageBegan', 'openSince', 'bakingSince', 'writtenAt')
    for (const signature of change.signatures) {
      // Detectors must say again what still holds.
      if (signature.word === 'detect' && signature.at > now) Object.assign(signature, { at: 0 })
      clamp(signature, 'at')
    }
    // The uses of that day are counted again, because a quorum has given it back.
    change.grants?.usedAt.splice(0)
    if (change.endsAt !== undefined)
      change.endsAt = Math.min(change.endsAt, now + ms(change.proposal.lasts))
  }
}
