/** The part of `status` that is about running rollouts: what each stage waits for, and what its requests show. */
import { adoptionIfKnown } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { RunningRollout } from '../../domain/queries/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { waitsForText } from '../../domain/wording/review/index.js'
import { requestLines } from '../present/requests.js'
import { fact } from '../present/review.js'
import type { Style } from '../terminal-text.js'

/** Each makes a node look at all its replicas. */
const askedMax = 10

/** Leaves out the rollouts of which the replicas say nothing, and those that the caller may not read. */
export async function readStages(
  client: CountersignClient,
  rollouts: readonly RunningRollout[],
  read: { readonly local: boolean },
): Promise<readonly Adoption[]> {
  const found = await Promise.all(
    rollouts.slice(0, askedMax).map(({ changeId }) => adoptionIfKnown(client, changeId, read)),
  )
  return found.flatMap((one) => (one && (one.waitsFor ?? one.requests) ? one : []))
}

export function stageLines(adoption: Adoption, style: Style): string[] {
  const waitsFor = waitsForText(adoption)
  return [
    ...(waitsFor === undefined ? [] : fact('waiting', waitsFor)),
    ...requestLines(adoption, style),
  ]
}
