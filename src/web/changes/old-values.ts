/** Verifies the old values of a difference in the browser, as the command line does. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { CountersignError } from '../../base/errors.js'
import {
  readAhead,
  verifyOldValues,
  withDelivery,
  type DeliverySource,
} from '../../client/api/in-browser.js'
import { isShownAsDiff } from '../../domain/changes/index.js'
import { withDoubt } from '../../domain/review/index.js'
import {
  restoredBase,
  skipsEndedValues,
  type RollbackWrites,
} from '../../domain/rollbacks/index.js'
import type { ClaimedDiff, ShownDiff } from '../../domain/differences/index.js'
import { fetchBytes } from '../http.js'
import { nodeClient } from '../node-client.js'
import { valueIn } from '../settled.js'
import { useSettled } from '../settled.js'
import { checkWrites } from './call-check-worker.js'
import { rollbackWritesOf, type OpenedChange } from './open-answer.js'

/**
 * `clusterId` comes from the signed message. It is the hash of genesis, so the node cannot substitute another genesis.
 */
export function verifyDiff(claimed: ClaimedDiff, clusterId: string): Promise<readonly ShownDiff[]> {
  return verifyOldValues(claimed, {
    history: nodeClient.history,
    async unconfirmed(changeId, writes) {
      const isGenesis = changeId === ''
      const proof = await bytesAt(isGenesis ? '/genesis' : `/receipts/${changeId}`)
      const paths = await checkWrites({ clusterId, proof, isGenesis, writes })
      if (paths === null) throw new CountersignError('UNPROVEN', 'The receipt is not valid.')
      return paths
    },
  })
}

type Diffs = Pick<OpenedChange, 'diff' | 'rollbackDiff'>

function deliverySource(clusterId: string): DeliverySource {
  return {
    get: nodeClient.get,
    first: async (prefix, limit) => (await nodeClient.list(prefix, { limit })).value,
    verify: (claimed) => verifyDiff(claimed, clusterId),
    readsFiles: true,
  }
}

/** Adds what layouts make of a verified diff, and of its rollback plan, for readers. */
export async function delivered(
  { diff, rollbackDiff }: Diffs,
  clusterId: string,
  ahead?: DeliverySource['ahead'],
): Promise<Diffs> {
  const source = { ...deliverySource(clusterId), ahead }
  return {
    diff: await withDelivery(diff, source),
    rollbackDiff: await withDelivery(rollbackDiff, source, diff),
  }
}

/** Verifies the old values of a change, and for one that is in review adds what layouts make of it. */
export async function verifiedDiffs(given: OpenedChange): Promise<Diffs> {
  const { base, clusterId, kind } = given.opened.body
  const isCurrent = isShownAsDiff(given.change.state, kind)
  const ahead = isCurrent ? readAhead(given.diff, deliverySource(clusterId)) : undefined
  const diff = await verifyDiff({ ...given, base }, clusterId)
  const plain = { diff, rollbackDiff: given.rollbackDiff }
  return isCurrent ? delivered(plain, clusterId, ahead) : plain
}

/** How long the page waits for proofs before it shows the new values in full. */
const patienceMs = 3000

/**
 * Returns the change with its old values verified. Returns null at first, so that the page does not jump when the
 * proofs arrive.
 */
export function useVerified(given: OpenedChange): OpenedChange | null {
  const { contentDigest, body } = given.opened
  const key = [contentDigest, ...given.opened.missing].join()
  const isCurrent = isShownAsDiff(given.change.state, body.kind)
  const [verified, setVerified] = useState<{ key: string; diffs: Diffs }>()
  const [isWaiting, setWaiting] = useState(
    isCurrent || given.diff.some(({ unverified }) => unverified),
  )
  useEffect(() => {
    let isWanted = true
    const timer = window.setTimeout(() => setWaiting(false), patienceMs)
    void verifiedDiffs(given).then((diffs) => {
      if (!isWanted) return
      setVerified({ key, diffs })
      setWaiting(false)
    })
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [key])
  const shown = useMemo(() => {
    if (verified?.key === key) return { ...given, ...verified.diffs, isChecked: true }
    return isCurrent
      ? { ...given, diff: withDoubt(given.diff, 'they have not been read yet') }
      : given
  }, [given, verified])
  return isWaiting ? null : shown
}

/** Returns the writes of a verified change's rollback, and adds what layouts make of them once that is read. */
export function useRollbackWrites(shown: OpenedChange): RollbackWrites {
  const writes = rollbackWritesOf(shown)
  const version = JSON.stringify([writes, shown.change.wayBack?.steps])
  const answer = useSettled(async () => {
    const {
      change,
      opened: { body },
    } = shown
    const restored = skipsEndedValues(change)
      ? await verifyDiff({ ...shown, base: restoredBase({ change, body }) }, body.clusterId)
      : shown.diff
    const found = rollbackWritesOf({ ...shown, diff: restored })
    const { diff } = await delivered({ diff: found.items, rollbackDiff: [] }, body.clusterId)
    return { version, writes: { ...found, items: diff } }
  }, version)
  const isRead = answer.kind === 'ready' && answer.value.version === version
  return isRead ? answer.value.writes : writes
}

async function bytesAt(route: string): Promise<Uint8Array> {
  return new Uint8Array(valueIn(await fetchBytes(route)))
}
