/** Reads the versions that are approved for a target, also those that others have proposed. */
import type { Hex16, Path, Revision } from '../../core/approval/index.js'
import { encodeCanonical, sha256Hex } from '../../core/signing/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { gateRequestIn } from '../../base/stored-marks.js'
import type { CountersignClient } from '../../client/api/index.js'
import {
  approvedBy,
  areDifferentBuilds,
  areVariants,
  areVersions,
  buildIn,
  deploymentsPrefix,
  mayBeVersions,
  originalAmong,
  originalsSearchedMax,
  type Build,
  type Contender,
} from '../../domain/deployments/index.js'
import { releaseTargetAt } from '../../domain/kubernetes/index.js'
import type { HistoryView } from '../../domain/queries/index.js'
import type { GateSubject } from './subject.js'
import { candidateOf, type GateVersion, type GateVersions } from './versions.js'

export interface ApprovedVersion extends Contender {
  /** The change that approves it. */
  readonly changeId: Hex16
  /** The change that that one follows. */
  readonly first: Hex16 | undefined
  /** What `deployments revoke` takes. A release has none. */
  readonly digest: string | undefined
  /** Ends a sentence. It is not escaped. */
  readonly where: string
}

type Write = Pick<HistoryView, 'path' | 'content' | 'changeId' | 'modRevision'>

/** Approved versions of an artifact that the gate compares its own with, the latest first. Unlisted. */
const comparedMax = 10

export class ApprovedVersions {
  readonly #client: CountersignClient
  readonly #versions: GateVersions
  readonly #subject: GateSubject

  constructor(client: CountersignClient, versions: GateVersions, subject: GateSubject) {
    this.#client = client
    this.#versions = versions
    this.#subject = subject
  }

  /** Returns the subject's own approval, which was written at `revision`. */
  async own(revision: Revision): Promise<ApprovedVersion | undefined> {
    const [write] = await this.#writeBefore(revision + 1)
    return write && this.#versionIn(write)
  }

  /** Returns the other versions, the latest first. An approved subject without a name goes by the one that people have signed. */
  async others(own?: ApprovedVersion): Promise<readonly ApprovedVersion[]> {
    const { name, isNamed } = this.#subject
    // A target has one release, and any number of digests.
    const writes =
      releaseTargetAt(this.#subject.path) === null
        ? await this.#digestsLike(isNamed ? name : (own?.version.build.name ?? name))
        : await this.#writeBefore(own?.revision)
    const found = await mapInGroups(writes, (write) => this.#versionIn(write), 4)
    return found.filter((version) => version !== undefined)
  }

  async #writeBefore(before?: Revision): Promise<readonly Write[]> {
    const query = { limit: 1, ...(before !== undefined && { before }) }
    return (await this.#client.history(this.#subject.path, query)).value
  }

  async #digestsLike(name: string): Promise<readonly Write[]> {
    const { target, digest, images, isNamed } = this.#subject
    // OpenTofu and Terraform refuse an outdated plan by themselves.
    if (images.some(({ plan }) => plan !== undefined)) return []
    const isLike = isNamed ? areVersions : mayBeVersions
    const prefix = `${deploymentsPrefix}${target}/`
    const { value: entries } = await this.#client.list(prefix, { reader: 'tree' })
    const latest = (isWanted: typeof isLike): readonly Write[] =>
      entries
        .filter((entry) => {
          const other = approvedBy(entry)
          return (
            other?.target === target && other.digest !== digest && isWanted(name, other.artifact)
          )
        })
        .sort((a, b) => b.modRevision - a.modRevision)
        .slice(0, comparedMax)
    return [...latest(isLike), ...latest(areVariants)]
  }

  async #versionIn(write: Write): Promise<ApprovedVersion | undefined> {
    const { content, modRevision } = write
    if (content.kind !== 'value') return undefined
    const stored = buildIn(content.value)
    const found = await this.#findApproval(write, stored).catch(ignoring('NOT_A_READER'))
    const digest = approvedBy(write)?.digest
    if (found === undefined) return { ...withoutChange(write, stored), digest }
    const { approving, asked } = found
    const { change } = approving
    // The approval of a release's image has no commit of its own.
    const build = { ...stored, commit: stored.commit ?? asked.build.commit }
    return {
      by: change,
      version: { ...asked, build },
      revision: change.activatedIndex ?? modRevision,
      changeId: change.changeId,
      first: candidateOf(approving).first,
      digest,
      where: `in change ${shortId(change.changeId)}: "${change.title}"`,
    }
  }

  /** A renewal makes no version newer, and an emergency counts as the proposal that it has copied. */
  async #findApproval(
    { path, modRevision }: Write,
    stored: Build,
  ): Promise<{ readonly approving: GateVersion; readonly asked: GateVersion } | undefined> {
    const query = { prefix: path, limit: originalsSearchedMax }
    const { value: rows } = await this.#client.listChanges(query)
    for (const row of rows) {
      if (row.state !== 'ACTIVE' || (row.activatedIndex ?? Infinity) > modRevision) continue
      const approving = await this.#versions.read(row.changeId)
      if (isRenewal(approving, path)) continue
      const original = row.kind === 'emergency' ? originalAmong(rows, row) : undefined
      const copied = original && (await this.#versions.read(original.changeId))
      const isCopy = copied !== undefined && !areDifferentBuilds(copied.build, stored)
      return { approving, asked: isCopy ? copied : approving }
    }
    return undefined
  }
}

function isRenewal({ opened: { body, rationale = '' } }: GateVersion, path: Path): boolean {
  return releaseTargetAt(path) === null
    ? body.base.some((each) => each.path === path && each.modRevision > 0)
    : gateRequestIn(rationale) === 'renewal'
}

/** An approval counts even if the job cannot read the change that gave it. */
function withoutChange(
  { path, changeId, modRevision }: Write,
  build: Build,
): Omit<ApprovedVersion, 'digest'> {
  return {
    by: { kind: 'config', openedIndex: modRevision },
    version: { build, ancestors: [], goesBack: false, openedIndex: modRevision },
    revision: modRevision,
    // `--again` needs digits to name it by.
    changeId: changeId === '' ? sha256Hex(encodeCanonical(path)).slice(0, 32) : changeId,
    first: undefined,
    where: `for ${build.name ?? 'another release'}`,
  }
}
