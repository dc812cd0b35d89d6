/**
 * No simulated node lies or runs on an older disk, so no node may say that another does. Damage and forks that end a
 * node are violations already (server.ts). This covers the alarms with which a node goes on.
 */
import { pino, type Logger } from 'pino'
import type { Applied } from '../../../../src/state-machine/index.js'
import { OracleViolation } from '../oracles.js'

export const noFalseAlarm = 'an honest run raises no alarm'

/** Entries of honest leaders are never noise, whatever the clients send. */
export function checkNotForged(name: string, index: number, { events }: Applied): void {
  for (const event of events) {
    if (event.kind !== 'noise') continue
    const { code, message } = event.refusal
    throw new OracleViolation(noFalseAlarm, { name, index, forged: { code, message } })
  }
}

const forks = /DIVERGED|SET_BACK|HISTORY_CONTRADICTED|NODE_COPIED|SAFETY_VIOLATION/
const damage = /DAMAGED/

/** The log of all nodes. `isDamaged`: a fault has struck a disk in this run. */
export function alarmedLog(isDamaged: () => boolean, violated: (thrown: unknown) => void): Logger {
  const write = (line: string): void => {
    if (forks.test(line) || (damage.test(line) && !isDamaged())) {
      violated(new OracleViolation(noFalseAlarm, { said: line.trim() }))
    }
  }
  return pino({ level: 'warn', base: null, timestamp: false }, { write })
}
