/** Finds one author's proposals of the same thing, and withdraws those that another has replaced. */
import { firstOf, openStates } from '../../core/approval/index.js'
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
  type CountersignClient,
  type OpenedRevision,
} from '../../client/api/index.js'
import {
  areDifferentBuilds,
  evidenceIn,
  versionKey,
  type OrderEvidence,
} from '../../domain/deployments/index.js'
import { groupLinked } from '../../domain/promotions/index.js'

export interface VersionContext {
  readonly client: CountersignClient
  readonly clusterId: Hex32
  /** Returns false if the change stays as it is. */
  readonly withdraw: (change: ChangeView, comment: string) => Promise<boolean>
}

export interface GateVersion extends OrderEvidence {
  readonly change: ChangeView
  readonly opened: OpenedRevision
  /** When its job first asked. For the second of two linked changes, that was with the first. */
  readonly askedIndex: Revision
}

type Proposed = Pick<ProposeBody, 'ops' | 'base'> & { readonly person: Id }

/** A version that is proposed, or is about to be. */
export interface VersionCandidate extends Proposed, OrderEvidence {
  /** The change that it follows. */
  readonly first: Hex16 | undefined
}

export function candidateOf({ opened: { body }, ...version }: GateVersion): VersionCandidate {
  const { person, ops, base } = body
  return { ...version, person, ops, base, first: firstOf(body) }
}

/** Each is read whole, and a release can be large. */
const versionsReadMax = 30

const withoutDigest = (path = ''): string => path.replace(/(?<=\/)sha256-[^/]+$/, '')
const prefixOf = ({ ops }: Pick<Proposed, 'ops'>): string => withoutDigest(ops[0]?.path)

export class GateVersions {
  readonly #context: VersionContext
  /** The command has `--then`. */
  readonly isLinking: boolean
  readonly #isNamed: boolean

  constructor(context: VersionContext, isLinking: boolean, isNamed = true) {
    this.#isNamed = isNamed
    this.#context = context
    this.isLinking = isLinking
  }

  async read(changeId: Hex16): Promise<GateVersion> {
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
  ): Promise<readonly GateVersion[]> {
    const { client } = this.#context
    const key = versionKey(own)
    if (key === undefined || !this.#isNamed) return []
    const query = {
      prefix: prefixOf(own),
      author: own.person,
      limit: versionsReadMax,
      ...(states.length > 0 && { states }),
    }
    const rows = (await client.listChanges(query)).value.filter(
      (row) => row.kind === 'config' && isWanted(row),
    )
    const read = await mapInGroups(rows, ({ changeId }) => this.read(changeId), 4)
    return read.filter(({ opened }) => versionKey(opened.body) === key)
  }

  /** As `list`, but only those that compete with this proposal. */
  async rivals(
    own: VersionCandidate,
    states: readonly ChangeState[],
    isWanted?: (row: ChangeSummary) => boolean,
  ): Promise<readonly GateVersion[]> {
    if (this.isLinking || own.first !== undefined) return this.list(own, states, isWanted)
    // Scripts have always been able to let several digests wait, so only what is plainly another version competes.
    const { commit, name = '' } = own.build
    if (commit === undefined && !/\d/.test(name)) return []
    return (await this.list(own, states, isWanted)).filter(
      ({ change, build }) => change.sponsor !== undefined && areDifferentBuilds(own.build, build),
    )
  }

  rivalsOf(own: GateVersion, states: readonly ChangeState[]): Promise<readonly GateVersion[]> {
    return this.rivals(candidateOf(own), states, (row) => row.changeId !== own.change.changeId)
  }

  /** Withdraws these versions, with the changes that follow them. Returns a sentence for each. */
  async replace(older: readonly GateVersion[], newer: Hex16): Promise<readonly string[]> {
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
