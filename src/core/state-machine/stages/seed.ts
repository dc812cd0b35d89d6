/**
 * Gives a rollout the seed from which the positions of its replicas follow. People can try out ids and signatures offline,
 * and can aim an activation at a log index or a millisecond. They cannot foresee the nodes' signatures in a Tick.
 */
import { predates } from '../../approval/bodies/features.js'
import type { Hex32 } from '../../approval/types.js'
import type { Envelope } from '../../signing/envelope.js'
import { sha256Hex, sha256OfText } from '../../signing/hash.js'
import type { ApplyContext } from '../apply-context.js'
import type { ChangeRow } from '../state/records.js'
import type { State } from '../state/state.js'

const drawRowId = 'latest'

/** The write gives the Tick a leaf in the audit log, which a replay needs. So it is made only while a rollout may begin. */
export function drawFromStamps({ state, reader }: ApplyContext, stamps: readonly Envelope[]): void {
  if (predates(state.governance, 'seededRollouts')) return
  const isNeeded = [...state.changeIndex.open].some((changeId) => {
    const change = state.changes.get(changeId)
    return change?.kind === 'config' && reader.body(change).stages !== undefined
  })
  if (!isNeeded) return
  const signatures = Uint8Array.from(stamps.flatMap(({ signature }) => [...signature]))
  state.draws.put(drawRowId, { digest: sha256Hex(signatures) })
}

/** The index of the proposal tells two rollouts of one Tick apart. That of the activation could be chosen afterwards. */
export function seedOfRollout(state: State, { openedIndex }: ChangeRow): Hex32 | undefined {
  if (predates(state.governance, 'seededRollouts')) return undefined
  const { digest = 'none' } = state.draws.get(drawRowId) ?? {}
  return sha256OfText(`${digest} ${state.logTime} ${openedIndex}`)
}
