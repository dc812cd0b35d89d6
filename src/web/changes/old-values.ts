/** Verifies the old values of a difference in the browser, as the command line does. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import { errorTable, type ErrorCode } from '../../base/error-table.js'
import { CountersignError } from '../../base/errors.js'
import { verifyOldValues } from '../../client/in-browser.js'
import type { ClaimedDiff, ShownDiff } from '../../client/review/index.js'
import { fetchBytes, type Settled } from '../http.js'
import { nodeValues, settle } from '../values/node-values.js'
import { checkWrites } from './call-check-worker.js'
import type { OpenedChange } from './open-answer.js'

/**
 * `clusterId` comes from the signed message. It is the hash of genesis, so the node cannot substitute another genesis.
 */
export function verifyDiff(claimed: ClaimedDiff, clusterId: string): Promise<readonly ShownDiff[]> {
  return verifyOldValues(claimed, {
    history: async (path, page) => orThrow(await settle(() => nodeValues.history(path, page))),
    async unconfirmed(changeId, writes) {
      const isGenesis = changeId === ''
      const proof = await bytesAt(isGenesis ? '/genesis' : `/receipts/${changeId}`)
      const paths = await checkWrites({ clusterId, proof, isGenesis, writes })
      if (paths === null) throw new CountersignError('UNPROVEN', 'The receipt is not valid.')
      return paths
    },
  })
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
  const [verified, setVerified] = useState<{ key: string; diff: readonly ShownDiff[] }>()
  const [isWaiting, setWaiting] = useState(given.diff.some(({ unverified }) => unverified))
  useEffect(() => {
    let isWanted = true
    const timer = window.setTimeout(() => setWaiting(false), patienceMs)
    void verifyDiff({ ...given, base: body.base }, body.clusterId).then((diff) => {
      if (!isWanted) return
      setVerified({ key, diff })
      setWaiting(false)
    })
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [key])
  const shown = useMemo(
    () => (verified?.key === key ? { ...given, diff: verified.diff } : given),
    [given, verified],
  )
  return isWaiting ? null : shown
}

async function bytesAt(route: string): Promise<Uint8Array> {
  return new Uint8Array(orThrow(await fetchBytes(route)))
}

function orThrow<T>(answer: Settled<T>): T {
  if (answer.kind === 'ready') return answer.value
  const { code, message } = answer.failure
  const known = Object.hasOwn(errorTable, code) ? (code as ErrorCode) : 'UNREACHABLE'
  throw new CountersignError(known, message)
}
