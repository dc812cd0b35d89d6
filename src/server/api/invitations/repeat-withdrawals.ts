/** Repeats withdrawals to the other nodes, for one that was down, is new, or has lost its disk. */
import { setTimeout as delay } from 'node:timers/promises'
import type { InvitationRecord } from '../../../client/api/invitations/index.js'
import type { InvitationRegister } from './register.js'

const roundMs = 3000
/** Many withdrawals make a round longer, and cause no more load. */
const betweenMs = 100

/** `passOn` never fails. Returns a function that stops the repeating. */
export function repeatWithdrawals(
  register: InvitationRegister,
  passOn: (record: InvitationRecord) => void,
): () => void {
  const stop = new AbortController()
  const pause = (ms: number): Promise<boolean> =>
    delay(ms, true, { signal: stop.signal }).catch(() => false)
  async function run(): Promise<void> {
    while (await pause(roundMs)) {
      for (const record of register.current().values()) {
        if (record.withdrawal !== undefined && (await pause(betweenMs))) passOn(record)
      }
    }
  }
  void run()
  return () => {
    stop.abort()
  }
}
