/** The part of `status` that is about running rollouts: what each stage waits for, and what its requests show. */
import type { Refusal } from '../../base/errors.js'
import { ignoreFailure } from '../../base/failures.js'
import { adoptionIfKnown } from '../../client/changes/index.js'
import type { CountersignClient } from '../../client/api/index.js'
import type { RunningRollout } from '../../domain/queries/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import { isExplainedByReplicas, waitsForText } from '../../domain/rollouts/words/index.js'
import { plainWords } from '../../domain/wording/index.js'
import { requestLines } from '../present/requests.js'
import { fact } from '../present/review.js'
import { escapeLine, type Style } from '../terminal-text.js'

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

/** Returns what keeps each rollout that is on hold from its next stage, by change. */
export async function readHolds(
  client: CountersignClient,
  rollouts: readonly RunningRollout[],
  read: { readonly local: boolean; readonly deadlineMs: number },
): Promise<ReadonlyMap<string, readonly Refusal[]>> {
  const held = rollouts.filter(({ state }) => state === 'held').slice(0, askedMax)
  const found = await Promise.all(
    held.map(({ changeId }) => client.getChange(changeId, read).catch(ignoreFailure)),
  )
  return new Map(
    found.flatMap((one) => (one ? [[one.value.changeId, one.value.explanation.blocked]] : [])),
  )
}

export function stageLines(
  adoption: Adoption | undefined,
  holds: readonly Refusal[],
  style: Style,
): string[] {
  const waitsFor = adoption && waitsForText(adoption)
  return [
    ...holds
      .filter((hold) => waitsFor === undefined || !isExplainedByReplicas(hold))
      .flatMap(({ message }) => fact('on hold', escapeLine(plainWords(message)))),
    ...(waitsFor === undefined ? [] : fact('waiting', waitsFor)),
    ...(adoption === undefined ? [] : requestLines(adoption, style)),
  ]
}
