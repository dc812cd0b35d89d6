/**
 * No simulated node is malicious or runs on a rolled-back disk, so no node may report that another does. Damage and
 * forks that stop a node are already violations (server.ts). This oracle covers the alarms after which a node keeps
 * running.
 */
import { pino, type Logger } from 'pino'
import type { Applied } from '../../../../src/core/state-machine/index.js'
import { OracleViolation } from '../oracles.js'

export const noFalseAlarm = 'an honest run raises no alarm'

/** Checks that no entry is applied as noise. An honest leader never appends noise, whatever clients send. */
export function checkNotForged(name: string, index: number, { events }: Applied): void {
  for (const event of events) {
    if (event.kind !== 'noise') continue
    const { code, message } = event.refusal
    throw new OracleViolation(noFalseAlarm, { name, index, forged: { code, message } })
  }
}

const forks = /DIVERGED|SET_BACK|HISTORY_CONTRADICTED|NODE_COPIED|SAFETY_VIOLATION/
const damage = /DAMAGED/

/**
 * Returns the logger of all nodes, which reports false alarms. `isDamaged` tells whether a fault has damaged a disk in
 * this run.
 */
export function alarmedLog(isDamaged: () => boolean, violated: (thrown: unknown) => void): Logger {
  const write = (line: string): void => {
    if (forks.test(line) || (damage.test(line) && !isDamaged())) {
      violated(new OracleViolation(noFalseAlarm, { said: line.trim() }))
    }
  }
  return pino({ level: 'warn', base: null, timestamp: false }, { write })
}
