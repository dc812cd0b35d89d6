/** A removal is for one cluster. This finds the user's other clusters in which the person is still a member, or still trusted. */
import { documentIn, federationPath, type Person } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import type { CountersignClient } from '../../client/api/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import { inEachCluster } from '../each-cluster.js'
import { explain } from '../failure-text.js'
import { knownClusters, optionForCluster, type KnownCluster } from '../known-clusters.js'
import type { Session } from '../session.js'
import type { SharedOptions } from '../shared-options.js'
import { escapeLine, escapeSentence } from '../terminal-text.js'
import { personName } from './find-person.js'

interface OtherCluster {
  readonly cluster: string
  /** Who may be the same person there. Null if the cluster could not be asked. */
  readonly members: readonly string[] | null
}

export async function findMemberElsewhere(
  session: Session,
  person: Person,
): Promise<{ readonly lines: readonly string[]; readonly json: readonly OtherCluster[] }> {
  const others = knownClusters(session.environment).filter(
    ({ folder }) => folder !== session.directory,
  )
  // A key, an address or an audience that was given belongs to this cluster.
  const optionsFor = (known: KnownCluster): SharedOptions => {
    const { json, timeout } = session.options
    return definedFields({ as: known.person ?? session.person(), json, timeout })
  }
  const { clusterId } = await session.cluster()
  const outcomes = await inEachCluster(
    session,
    others,
    async (other) => {
      const { genesis } = await other.cluster()
      const client = await other.client()
      const { people } = await readGovernance(client, genesis)
      return {
        members: people.filter((one) => one.status !== 'removed' && mayBeSame(one, person)),
        trusting: await findTrustingDocuments(client, clusterId, person),
      }
    },
    optionsFor,
  )
  return {
    lines: outcomes.flatMap((outcome, at) => {
      const cluster = escapeLine(outcome.cluster)
      if (!outcome.ok) {
        const why = escapeSentence(explain(outcome.error).message)
        return `It is not known whether ${person.id} is a member of ${cluster}. ${why}`
      }
      const option = escapeLine(optionForCluster(others[at] as KnownCluster))
      const { members, trusting } = outcome.result
      return [
        ...members.map(
          (one) =>
            `${escapeLine(personName(one))} is still a member of ${cluster}. If that is the same person: countersign person remove ${one.id} ${option}`,
        ),
        ...trusting.map(
          (name) =>
            `${cluster} follows this cluster, and still trusts the keys of ${person.id}. Once the removal is active: countersign federation follow ${escapeLine(name)} ${option}`,
        ),
      ]
    }),
    json: outcomes.map((one) => ({
      cluster: one.cluster,
      members: one.ok ? one.result.members.map(({ id }) => id) : null,
    })),
  }
}

/** Returns the names under which another cluster follows this one with a key of the person. */
async function findTrustingDocuments(
  other: CountersignClient,
  clusterId: string,
  { id }: Person,
): Promise<readonly string[]> {
  const prefix = federationPath('')
  return (await other.list(prefix)).value.flatMap((entry) => {
    const source = documentIn('federation', entry)
    const isTrusted =
      source?.clusterId === clusterId && source.people.some((one) => one.person === id)
    return isTrusted ? [entry.path.slice(prefix.length)] : []
  })
}

/** Each cluster chooses its own ids. */
function mayBeSame(one: Person, other: Person): boolean {
  return (
    one.id === other.id ||
    one.displayName.toLowerCase() === other.displayName.toLowerCase() ||
    (one.accounts ?? []).some((account) => other.accounts?.includes(account) === true)
  )
}
