/** Decides whether a value or a receipt approves a release. */
import { releaseDigest } from './releases.js'
import { shortDigest, type DeploymentKey } from './names.js'
import { readRelease, releasePath } from '../kubernetes/index.js'
import type { DeploymentEntry, EntryVerdict } from './verdict.js'

/** As `checkDeployment`, for the release with this {@link releaseDigest}. */
export function checkRelease(
  entry: DeploymentEntry | undefined,
  { target, digest }: DeploymentKey,
): EntryVerdict {
  if (entry?.path !== releasePath(target)) {
    return { kind: 'absent', why: `There is no approval of a release for ${target}.` }
  }
  const { content, path } = entry
  if (content.kind === 'deleted') {
    return { kind: 'revoked', why: `The release for ${target} was rolled back or revoked.` }
  }
  const read = content.kind === 'sealed' ? null : readRelease(content.value, target)
  if (read?.kind !== 'ok') {
    const why = `The value at ${path} is not a release: ${read?.why ?? 'it is sealed'}.`
    return { kind: 'malformed', why }
  }
  const found = releaseDigest(read.release)
  if (found !== digest) {
    const why = `The approved release for ${target} is ${shortDigest(found)}, and this manifest is ${shortDigest(digest)}.`
    return { kind: 'malformed', why }
  }
  const { source } = read.release
  return {
    kind: 'approved',
    deployment: { artifact: 'release', digest, target, ...(source && { source }) },
  }
}
