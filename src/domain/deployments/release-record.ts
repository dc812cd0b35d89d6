/** The audit record of a target's releases: the current one, and the one before it. */
import type { Hex16, Id, Ms, Revision } from '../../core/approval/index.js'
import { readRelease, releaseTargetAt } from '../kubernetes/index.js'
import type { RecordedWrite } from './recorded-write.js'
import { releaseDigest } from './releases.js'
import type { DeploymentSource } from './document.js'
import type { Digest } from './names.js'

export interface RecordedRelease {
  readonly digest: Digest
  readonly source: DeploymentSource
  readonly changeId: Hex16
  readonly revision: Revision
  readonly at: Ms
  /** Null if the rollback of `changeId` restored the release. `approvers` are then the people who requested it. */
  readonly author: Id | null
  readonly approvers: readonly Id[]
  readonly state: 'active' | 'rolling-out' | 'restored' | 'replaced' | 'rolled-back'
}

export interface TargetReleases {
  readonly target: string
  readonly current: RecordedRelease
  readonly previous: RecordedRelease | null
}

/** Takes the two latest writes of a path, newest first. Returns null if the latest is not a release. */
export function releasesOf([latest, earlier]: readonly RecordedWrite[]): TargetReleases | null {
  if (latest === undefined) return null
  const target = releaseTargetAt(latest.path)
  if (target === null) return null
  const isRestored = latest.author === '' && latest.changeId === earlier?.changeId
  const state = isRestored ? 'restored' : latest.rollout === undefined ? 'active' : 'rolling-out'
  const current = recorded(latest, target, state)
  const previous = earlier && recorded(earlier, target, isRestored ? 'rolled-back' : 'replaced')
  return current && { target, current, previous: previous ?? null }
}

function recorded(
  { content, changeId, modRevision: revision, at, author, approvers }: RecordedWrite,
  target: string,
  state: RecordedRelease['state'],
): RecordedRelease | null {
  const read = 'value' in content ? readRelease(content.value, target) : null
  if (read?.kind !== 'ok') return null
  return {
    digest: releaseDigest(read.release),
    source: read.release.source ?? {},
    changeId,
    revision,
    at,
    author: author === '' ? null : author,
    approvers,
    state,
  }
}

/** Returns a row for each current release, followed by one for the release before it. */
export function releaseRows<Release extends RecordedRelease>(
  targets: readonly {
    readonly target: string
    readonly current: Release
    readonly previous: Release | null
  }[],
): readonly (Release & { readonly target: string; readonly which: string })[] {
  return targets.flatMap(({ target, current, previous }) => [
    { ...current, target, which: 'current' },
    ...(previous === null ? [] : [{ ...previous, target, which: 'previous' }]),
  ])
}

/** Shortens a commit id to 8 digits, and leaves other texts as they are. */
export function shortCommit(commit: string): string {
  return commit.replace(/^([0-9a-f]{8})[0-9a-f]+$/, '$1')
}
