/** A rollback restores a release, and not the approval of an image that was revoked alone. Its signer must know that. */
import { readRelease, releaseTargetAt } from '../../domain/kubernetes/index.js'
import { ignoreFailure } from '../../base/failures.js'
import {
  checkDeployment,
  deploymentPath,
  imagesOfRelease,
  type Deployment,
} from '../../domain/deployments/index.js'
import { readCurrent, type CountersignClient } from '../../client/api/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { RollbackWrites } from '../../domain/rollbacks/index.js'

/** Adds a warning if a restored release has such images. A failed read adds none, so that it stops no rollback. */
export async function withRevokedImages(
  client: Pick<CountersignClient, 'get'>,
  writes: RollbackWrites,
): Promise<RollbackWrites> {
  const images = writes.items.flatMap(restoredImages)
  if (images.length === 0) return writes
  const current = await readCurrent(client, images.map(deploymentPath)).catch(ignoreFailure)
  if (current === undefined) return writes
  const revoked = images.filter(
    (image) =>
      checkDeployment(current.entries.get(deploymentPath(image)), image).kind !== 'approved',
  )
  if (revoked.length === 0) return writes
  const names = revoked.map(({ artifact }) => escapeLine(artifact)).join(', ')
  const warning = `The release that comes back has images that are not approved any more: ${names}. A webhook denies their workloads, so only the other objects go back.`
  return { ...writes, doubt: [writes.doubt ?? [], warning].flat().join(' ') }
}

function restoredImages({ path, after }: RollbackWrites['items'][number]): readonly Deployment[] {
  const target = releaseTargetAt(path)
  if (target === null || after?.kind !== 'value') return []
  const read = readRelease(after.value, target)
  return read.kind === 'ok' ? imagesOfRelease(read.release) : []
}
