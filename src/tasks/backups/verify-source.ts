import { isDrillName } from '../../core/approval/index.js'
import { whyNotTrusted } from '../../core/audit/receipt/index.js'
import { CountersignError } from '../../base/errors.js'
import { failure } from '../../base/failures.js'
import type { ClusterDirectory } from '../../client/api/index.js'
import type { Survivor } from '../../server/start/index.js'
import { detachedDigest, toHex, verifyStrict } from '../../core/signing/index.js'
import { LogReplay } from '../../domain/queries/index.js'

/** A restored log can start from any state, so its restore must be a trusted one. Throws REPLAY_UNDECIDED. */
export function refuseUnnamed(
  source: string,
  epoch: LogReplay['epoch'],
  restores: readonly string[],
): void {
  if (epoch === null || restores.includes(epoch.name)) return
  const next = isDrillName(epoch.name)
    ? `Use the cluster's own data. In a backup of both, move log-${epoch.epoch} away: it is the drill's.`
    : 'Then run the command again.'
  throw failure('REPLAY_UNDECIDED', `${source} cannot be used: ${whyNotTrusted(epoch.name)}.`, next)
}

/**
 * Replays a survivor's audit log and compares the result with its state. A person with access to the disk can edit the
 * state but cannot sign a log that leads to it. Throws REPLAY_DIFFERS, or REPLAY_UNDECIDED if the node does not hold
 * its whole audit log.
 */
export function replaySurvivor(
  { nodeId, leaves, machine }: Pick<Survivor, 'nodeId' | 'leaves' | 'machine'>,
  { genesis, clusterId, restores }: Pick<ClusterDirectory, 'genesis' | 'clusterId' | 'restores'>,
): LogReplay {
  const parts = new Map(
    leaves?.flatMap((leaf) => leaf.parts.map((part) => [detachedDigest(part), part] as const)),
  )
  const part = (digest: string): Uint8Array | undefined => parts.get(digest)
  const replay = new LogReplay({ genesis, clusterId, verify: verifyStrict, part })
  for (const { bytes } of leaves ?? []) {
    const difference = replay.take(bytes)
    if (difference !== null) throw differs(nodeId, `leaf ${difference.index} breaks the rules`)
  }
  if (leaves === null || replay.unchecked !== null) {
    const message = `The state of ${nodeId} cannot be verified, because it does not hold its whole audit log.`
    throw failure(
      'REPLAY_UNDECIDED',
      message,
      'Use a backup. Or add --unverified, if you trust everybody who could edit this disk.',
    )
  }
  refuseUnnamed(nodeId, replay.epoch, restores)
  const [replayed, stored] = [replay.machine, machine].map((each) =>
    toHex(each?.audit()?.post ?? new Uint8Array()),
  )
  if (replayed !== stored) throw differs(nodeId, 'its audit log leads to another state')
  return replay
}

function differs(nodeId: string, why: string): CountersignError {
  return new CountersignError(
    'REPLAY_DIFFERS',
    `The data of ${nodeId} is damaged or was edited: ${why}.`,
  )
}
