/** Finds one author's proposals of the same thing, and withdraws those that another has replaced. */
import { firstOf, hasFeature, openStates } from '../../core/approval/index.js'
import type {
  ChangeState,
  Hex16,
  Hex32,
  Id,
  ProposeBody,
  Revision,
} from '../../core/approval/index.js'
import { ignoring } from '../../base/failures.js'
import { mapInGroups } from '../../base/map-in-groups.js'
import { shortId } from '../../base/short-id.js'
import { replacedComment } from '../../base/stored-marks.js'
import { releaseTargetAt } from '../../domain/kubernetes/index.js'
import type { ChangeSummary, ChangeView } from '../../domain/queries/index.js'
import {
  openRevision,
  readCurrent,
  readLevel,
  type CountersignClient,
  type OpenedRevision,
} from '../../client/api/index.js'
import {
  areDifferentBuilds,
  evidenceIn,
  groupLinked,
  originalAmong,
  originalsSearchedMax,
  versionKey,
  type Evidence,
} from '../../domain/wording/review/index.js'

export interface VersionContext {
  readonly client: CountersignClient
  readonly clusterId: Hex32
  /** Returns false if the change stays as it is. */
  readonly withdraw: (change: ChangeView, comment: string) => Promise<boolean>
}

export interface Version extends Evidence {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** When its job first asked. For the second of two linked changes, that was with the first. */
  readonly askedIndex: Revision
}

type Proposed = Pick<ProposeBody, 'ops' | 'base'> & { readonly person: Id }

/** A version that is proposed, or is about to be. */
export interface Candidate extends Proposed, Evidence {
  /** The change that it follows. */
  readonly first: Hex16 | undefined
}

export function candidateOf({ opened: { body }, ...version }: Version): Candidate {
  const { person, ops, base } = body
  return { ...version, person, ops, base, first: firstOf(body) }
}

/** A version that holds for its target, by its own change or by an emergency that has copied it. */
export interface ApprovedVersion {
  readonly version: Version
  readonly by: ChangeSummary
}

/** Each is read whole, and a release can be large. */
const versionsReadMax = 30

const withoutDigest = (path = ''): string => path.replace(/(?<=\/)sha256-[^/]+$/, '')
const prefixOf = ({ ops }: Pick<Proposed, 'ops'>): string => withoutDigest(ops[0]?.path)

export class Versions {
  readonly #context: VersionContext
  /** The command has `--then`. */
  readonly isLinking: boolean
  readonly #hasVersions: boolean

  constructor(context: VersionContext, isLinking: boolean, hasVersions = true) {
    this.#hasVersions = hasVersions
    this.#context = context
    this.isLinking = isLinking
  }

  async read(changeId: Hex16): Promise<Version> {
    const { client, clusterId } = this.#context
    const { value: change } = await client.getChange(changeId)
    const opened = openRevision(change, { clusterId })
    const id = firstOf(opened.body)
    const first =
      id === undefined ? undefined : await client.getChange(id).catch(ignoring('NOT_A_READER'))
    const askedIndex = (first?.value ?? change).openedIndex
    return { ...evidenceIn(change, opened), change, opened, askedIndex }
  }

  /** Returns the author's latest changes for the same thing, the newest first. */
  async list(
    own: Proposed,
    states: readonly ChangeState[] = [],
    isWanted: (row: ChangeSummary) => boolean = () => true,
  ): Promise<readonly Version[]> {
    const { client } = this.#context
    const key = versionKey(own)
    if (key === undefined || !this.#hasVersions) return []
    const query = {
      prefix: prefixOf(own),
      author: own.person,
      limit: versionsReadMax,
      ...(states.length > 0 && { states }),
    }
    const rows = (await client.listChanges(query)).value.filter(
      (row) => row.kind === 'config' && isWanted(row),
    )
    if (rows.length === 0 || !hasFeature(await readLevel(client), 'promotedDeployments')) return []
    const read = await mapInGroups(rows, ({ changeId }) => this.read(changeId), 4)
    return read.filter(({ opened }) => versionKey(opened.body) === key)
  }

  /** Returns the last ordinary proposal of an emergency's digest before it, or else the emergency itself. */
  async originalOf(emergency: Version): Promise<Version> {
    const [prefix = ''] = emergency.change.paths
    const { value: rows } = await this.#context.client.listChanges({
      prefix,
      limit: originalsSearchedMax,
    })
    const row = originalAmong(rows, emergency.change)
    return row === undefined ? emergency : this.read(row.changeId)
  }

  /** Returns the rivals whose approval still holds, the latest first. `isWanted` gets the change that approves each. */
  async approved(
    own: Candidate,
    isWanted: (row: ChangeSummary) => boolean = () => true,
  ): Promise<readonly ApprovedVersion[]> {
    if (versionKey(own) === undefined || !this.#hasVersions) return []
    const { client } = this.#context
    const prefix = prefixOf(own)
    const query = { prefix, states: ['ACTIVE'], limit: versionsReadMax } as const
    const rows = (await client.listChanges(query)).value.filter(
      ({ paths }) => withoutDigest(paths[0]) === prefix,
    )
    // A target has one release, and any number of digests.
    const wanted = rows.slice(0, releaseTargetAt(prefix) === null ? undefined : 1).filter(isWanted)
    if (wanted.length === 0) return []
    const { entries } = await readCurrent(client, [
      ...new Set(wanted.map(({ paths: [path = ''] }) => path)),
    ])
    const holding = wanted.filter(({ paths: [path = ''] }) => entries.has(path))
    const ordinary = await this.rivals(own, ['ACTIVE'], (row) =>
      holding.some(({ changeId }) => changeId === row.changeId),
    )
    const found: ApprovedVersion[] = []
    for (const by of holding) {
      const version =
        by.kind === 'emergency'
          ? await this.#copiedBy(by, own)
          : ordinary.find(({ change }) => change.changeId === by.changeId)
      if (version !== undefined) found.push({ version, by })
    }
    return found
  }

  /** An emergency has another author than the job, so it counts as the rival that it has copied. */
  async #copiedBy(emergency: ChangeSummary, own: Candidate): Promise<Version | undefined> {
    const closed = await this.rivals(
      own,
      ['STALE', 'WITHDRAWN', 'EXPIRED'],
      ({ paths }) => paths[0] === emergency.paths[0],
    )
    if (closed.length === 0) return undefined
    const { build } = await this.read(emergency.changeId)
    return closed.find((one) => !areDifferentBuilds(one.build, build))
  }

  /** As `list`, but only those that compete with this proposal. */
  async rivals(
    own: Candidate,
    states: readonly ChangeState[],
    isWanted?: (row: ChangeSummary) => boolean,
  ): Promise<readonly Version[]> {
    if (this.isLinking || own.first !== undefined) return this.list(own, states, isWanted)
    // Scripts have always been able to let several digests wait, so only what is plainly another version competes.
    const { commit, name = '' } = own.build
    if (commit === undefined && !/\d/.test(name)) return []
    return (await this.list(own, states, isWanted)).filter(
      ({ change, build }) => change.sponsor !== undefined && areDifferentBuilds(own.build, build),
    )
  }

  rivalsOf(own: Version, states: readonly ChangeState[]): Promise<readonly Version[]> {
    return this.rivals(candidateOf(own), states, (row) => row.changeId !== own.change.changeId)
  }

  /** Withdraws these versions, with the changes that follow them. Returns a sentence for each. */
  async replace(older: readonly Version[], newer: Hex16): Promise<readonly string[]> {
    const comment = replacedComment(newer)
    const said: string[] = []
    for (const { change } of older) {
      if (!(await this.#context.withdraw(change, comment))) continue
      await this.withdrawFollowers(change, comment)
      const approved =
        change.state === 'APPROVED' ? ', which was approved and had not taken effect' : ''
      said.push(`It replaces change ${shortId(change.changeId)}${approved}: ${change.title}`)
    }
    return said
  }

  async withdrawFollowers(closed: ChangeSummary, comment: string): Promise<void> {
    const { client, withdraw } = this.#context
    const { value: open } = await client.listChanges({ author: closed.author, states: openStates })
    const [group = []] = groupLinked([closed, ...open])
    for (const { changeId } of group.slice(group.indexOf(closed) + 1)) {
      await withdraw((await client.getChange(changeId)).value, comment)
    }
  }
}
