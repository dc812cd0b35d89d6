/** Keeps one author's proposals of the same thing in order: a newer one replaces those that wait, and never the reverse. */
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
import type { ChangeSummary, ChangeView } from '../../domain/queries/index.js'
import {
  openRevision,
  readLevel,
  type CountersignClient,
  type OpenedRevision,
} from '../../client/api/index.js'
import {
  areDifferentBuilds,
  buildIn,
  groupLinked,
  hasLowerVersion,
  versionKey,
  type Build,
} from '../../domain/wording/review/index.js'
import { entryIn } from './deployment-status.js'

export interface VersionContext {
  readonly client: CountersignClient
  readonly clusterId: Hex32
  /** Returns false if the change stays as it is. */
  readonly withdraw: (change: ChangeView, comment: string) => Promise<boolean>
}

export interface Version {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  readonly build: Build
  /** When its job first asked. For the second of two linked changes, that was with the first. */
  readonly askedIndex: Revision
}

type Proposed = Pick<ProposeBody, 'ops' | 'base'> & { readonly person: Id }

/** Each is read whole, and a release can be large. */
const versionsReadMax = 30

const prefixOf = ({ ops }: Pick<Proposed, 'ops'>): string =>
  (ops[0]?.path ?? '').replace(/(?<=\/)sha256-[^/]+$/, '')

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
    // The path of a release sorts before those of its images.
    const content = entryIn(opened, opened.body.ops[0]?.path ?? '')?.content
    const build = buildIn(content && 'value' in content ? content.value : undefined)
    return { change, opened, build, askedIndex: (first?.value ?? change).openedIndex }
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
    const {
      paths: [prefix = ''],
      openedIndex,
    } = emergency.change
    const { value: rows } = await this.#context.client.listChanges({
      prefix,
      limit: versionsReadMax,
    })
    const row = rows.find((one) => one.kind === 'config' && one.openedIndex < openedIndex)
    return row === undefined ? emergency : this.read(row.changeId)
  }

  /** Returns anybody's latest active emergencies for other digests of the same target. */
  async emergenciesBeside({ change, opened }: Version): Promise<readonly ChangeSummary[]> {
    const query = {
      prefix: prefixOf(opened.body),
      states: ['ACTIVE'],
      limit: versionsReadMax,
    } as const
    const { value: rows } = await this.#context.client.listChanges(query)
    return rows.filter(({ kind, paths }) => kind === 'emergency' && paths[0] !== change.paths[0])
  }

  /** As `list`, but only those that compete with this proposal. */
  async rivals(
    own: Proposed & { readonly build: Build; readonly first: Hex16 | undefined },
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

  rivalsOf(
    { change, opened: { body }, build }: Version,
    states: readonly ChangeState[],
    isWanted: (row: ChangeSummary) => boolean = () => true,
  ): Promise<readonly Version[]> {
    return this.rivals(
      { ...body, build, first: firstOf(body) },
      states,
      (row) => row.changeId !== change.changeId && isWanted(row),
    )
  }

  /**
   * Withdraws the older versions in these states, with the changes that follow them. Returns a sentence for each.
   * A change that `goesBack` on purpose counts from its own proposal, even if it follows an old one.
   */
  async replaceOlder(
    own: Version,
    states: readonly ChangeState[],
    goesBack = false,
  ): Promise<readonly string[]> {
    const { changeId, openedIndex } = own.change
    const rivals = await this.rivalsOf(own, states)
    const before = goesBack ? openedIndex : own.askedIndex
    return this.replace(
      rivals.filter(
        ({ askedIndex, build }) =>
          askedIndex < before && (goesBack || !hasLowerVersion(own.build, build)),
      ),
      changeId,
    )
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
