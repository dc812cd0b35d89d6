/** Plans the changes with which a cluster follows another: its document, the courier, and the rules that admit that. */
import {
  couriersGroup,
  federationPath,
  globsOverlap,
  parsedGlobs,
  serviceScopeOf,
  type FederatedCluster,
  type Id,
  type NamedPolicy,
  type PersonKey,
  type Rule,
} from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import type { CountersignClient, ProposedOp } from '../../client/api/index.js'
import { invitedPerson } from '../../client/api/invitations/index.js'
import {
  putDocument,
  putKey,
  putPerson,
  type Governance,
} from '../../client/changes/governed-documents.js'
import { asJson, canonicalText } from '../../core/signing/index.js'
import { withMember } from '../people/index.js'
import { readSigners } from './followed.js'

/** What people choose when they follow a cluster. */
export type FollowTerms = Pick<FederatedCluster, 'carry' | 'after' | 'need'>

/** Another cluster will trust the result, so `client` must verify what it reads. */
export async function describeCluster(
  client: CountersignClient,
  { name, clusterId }: Pick<FederatedCluster, 'name' | 'clusterId'>,
  { need, carry, after }: FollowTerms,
): Promise<FederatedCluster> {
  const { revision } = await client.listChanges({ limit: 1 })
  return { name, clusterId, ...(await readSigners(client)), need, carry, after, since: revision }
}

export function requireCourierId({ governed }: Governance, id: Id): void {
  const known = governed.person(id)
  const isUsable = known?.kind === 'service' && known.status === 'active' && !serviceScopeOf(known)
  if (known !== undefined && !isUsable)
    throw badInput(`The id ${id} is taken.`, 'Name the courier otherwise with --courier.')
}

/** Returns the writes that the courier lacks to propose with this key. */
export function courierOps(found: Governance, key: PersonKey): readonly ProposedOp[] {
  const { governed } = found
  const { person: id, keyId } = key
  requireCourierId(found, id)
  const group = governed.group(couriersGroup) ?? {
    name: couriersGroup,
    purpose: 'They propose the changes of other clusters.',
    members: [],
  }
  const person = invitedPerson({ id, program: { kind: 'service', uses: key.uses } })
  return [
    ...(governed.person(id) === undefined ? [putPerson(person)] : []),
    ...(governed.key(keyId) === undefined ? [putKey(key)] : []),
    ...(group.members.includes(id) ? [] : [withMember(group, id)]),
  ]
}

/** An unchanged document is not written again, because that would end the proposals that assert it. */
export function followingOps(
  policies: readonly NamedPolicy[],
  name: Id,
  {
    before,
    after,
  }: { readonly before: FederatedCluster | undefined; readonly after: FederatedCluster },
): readonly ProposedOp[] {
  const textOf = (one: FederatedCluster): string => canonicalText(asJson({ ...one, since: 0 }))
  const isKept = before !== undefined && textOf(before) === textOf(after)
  const carried = parsedGlobs(after.carry.map(({ to }) => `${to}**`))
  const admit = (rule: Rule): Rule => {
    const { propose, kind, paths } = rule
    if (propose === undefined || kind === 'emergency' || propose.groups.includes(couriersGroup))
      return rule
    const binds = parsedGlobs(paths).some((glob) => carried.some((one) => globsOverlap(glob, one)))
    return binds
      ? { ...rule, propose: { ...propose, groups: [...propose.groups, couriersGroup].sort() } }
      : rule
  }
  const edited = policies.flatMap(({ name: policy, document }) => {
    const rules = document.rules.map(admit)
    const isEdited = rules.some((rule, at) => rule !== document.rules[at])
    return isEdited ? [putDocument(`/sys/policies/${policy}`, { ...document, rules })] : []
  })
  return isKept ? edited : [putDocument(federationPath(name), after), ...edited]
}
