/**
 * Queues the second of two linked changes behind an approved older one. Approvers sign the value that a change replaces,
 * so the newer one goes stale when the older one takes effect, and only its author can propose it again.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { firstOf, isOpen, type Hex16 } from '../../core/approval/index.js'
import { errorTable } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { cancelled, failure } from '../../base/failures.js'
import { shortId } from '../../base/short-id.js'
import type { GateVersion, GateVersions } from '../../tasks/pipeline-gate/index.js'
import { findSourceFailure } from '../../domain/promotions/index.js'
import { waitsFor } from '../../domain/changes/index.js'
import { createLog } from '../output.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { pauseMs, quietMsMax } from './wait.js'

/** An approved second change whose values stand in staging is not replaced, or frequent builds would starve production. */
export function goesOn({ change, opened }: GateVersion): boolean {
  return (
    change.state === 'APPROVED' &&
    firstOf(opened.body) !== undefined &&
    (change.sources ?? []).length > 0 &&
    findSourceFailure({ change }) === undefined
  )
}

interface Queue<Item> {
  readonly older: Item
  readonly own: Item
}

/** `gate` waits as long. */
const usualWaitMs = 3_600_000

/** Returns both changes, once the older one no longer goes on or the own one is closed. */
export async function waitBehind(
  session: Session,
  versions: GateVersions,
  ids: Queue<Hex16>,
  waitMs = usualWaitMs,
): Promise<Queue<GateVersion>> {
  const log = createLog(session)
  const endMs = performance.now() + waitMs
  const ahead = `Change ${shortId(ids.older)} is approved, and goes first.`
  const again = `Run this command again, or change ${shortId(ids.own)} may go stale.`
  // In this order, the own change shows what the older one's activation has done to it.
  const read = async (): Promise<Queue<GateVersion>> => ({
    older: await versions.read(ids.older),
    own: await versions.read(ids.own),
  })
  session.environment.runAs('job')
  const { stop, done } = session.abortOnInterrupt()
  const { signal } = stop
  let saidMs = -Infinity
  try {
    for (let pause = pauseMs.first; ; pause = Math.min(2 * pause, pauseMs.most)) {
      const found = await read().catch((thrown: unknown) => CountersignError.from(thrown))
      if (signal.aborted) throw cancelled(`Interrupted. ${again}`)
      const nowMs = performance.now()
      if (found instanceof CountersignError) {
        if (!errorTable[found.code].retryable || nowMs >= endMs) throw found
      } else if (!isOpen(found.own.change)) {
        return { own: found.own, older: await versions.read(ids.older) }
      } else if (!goesOn(found.older)) {
        return found
      } else if (nowMs >= endMs) {
        throw failure('DEPLOYMENT_PENDING', ahead, again, { changeId: ids.own })
      } else if (nowMs - saidMs >= quietMsMax) {
        saidMs = nowMs
        const why = escapeLine(waitsFor(found.older.change))
        log.note([`${ahead} ${why}`, 'This command waits, and then proposes on top of it.'])
      }
      await delay(Math.min(pause, endMs - nowMs), undefined, { signal }).catch(() => undefined)
    }
  } finally {
    done()
  }
}
