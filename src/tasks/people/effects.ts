/** Finds what a change of people, keys or groups would do to open changes, and to who can approve. */
import {
  checkRulesSatisfiable,
  durationMs,
  featureLevelMax,
  isRedaction,
  openStates,
  overlay,
  whoLosesRights,
  type Duration,
  type Genesis,
  type Governed,
  type GovernedDocument,
  type Id,
  type Op,
  type PersonKey,
} from '../../core/approval/index.js'
import { failure } from '../../base/failures.js'
import { readLevel } from '../../client/api/index.js'
import { valuesOf, type Governance } from '../../client/changes/governed-documents.js'
import { WhatIf, type AffectedChange, type ClusterReads } from '../../client/changes/index.js'
import type { ChangeView, GovernanceSnapshot } from '../../domain/queries/index.js'
import { findApprovalGaps as findingsOfGaps, type Finding } from '../../domain/risk/index.js'
import { findApprovalGaps } from '../../domain/governance/index.js'
import { plainWords } from '../../domain/wording/index.js'
import { delayOf, documentsOf, type IdentityChange } from './identity-change.js'

interface Cluster {
  readonly client: ClusterReads
  readonly clusterId: string
  readonly genesis: Genesis
  readonly nowMs: number
}

export interface Effects {
  readonly after: Governed
  readonly openChanges: readonly AffectedChange[]
  /** The keys that it revokes, or whose person it suspends or removes. */
  readonly endedKeys: readonly PersonKey[]
  /** The open changes that one of those keys has proposed or revised. */
  readonly signedWithEnded: readonly AffectedChange[]
  /** The people who lose a key or a right. */
  readonly losers: readonly Id[]
  readonly approvals: readonly Finding[]
  /** True if the risk report has `approvals` too. It is hidden from people who cannot read every path. */
  readonly isReported: boolean
  readonly delay: Duration | undefined
}

const openMax = 100

/** Throws WOULD_STRAND_QUORUM if too few approvers would be left. */
export async function findEffects(
  { client, clusterId, genesis, nowMs }: Cluster,
  found: Governance,
  { ops, otherwise }: IdentityChange,
  progress?: (text: string) => void,
): Promise<Effects> {
  const documents = documentsOf(ops)
  refuseTooFewApprovers(found, documents, genesis, otherwise)
  const after = snapshotAfter(found, documents, genesis, await readLevel(client))
  const whatIf = new WhatIf(client, { clusterId, nowMs, before: { ...after, ...found }, after })
  const predicted = await whatIf.predictAll({ states: openStates, limit: openMax }, progress)
  const endedKeys = keysEndedBy(found.governed, after.governed)
  const signedWithEnded: AffectedChange[] = []
  for (const change of await changesSignedWith(client, endedKeys)) {
    signedWithEnded.push({ change, ...(await whatIf.predict(change)) })
  }
  const readers = documentsOf(
    (await client.list('/sys/readers/')).value.flatMap(({ path, content }) =>
      content.kind === 'value' ? { action: 'put', path, value: content.value } : [],
    ),
  )
  return {
    after: after.governed,
    openChanges: predicted.filter(({ effect }) => effect !== 'none'),
    endedKeys,
    signedWithEnded,
    losers: [...new Set(ops.flatMap((op) => whoLosesRights(found.governed, op as Op)))],
    approvals: approvalsAfter(found, documents, genesis, nowMs),
    isReported: valuesOf(readers, 'readers').every((one) => one.members ?? isRedaction(one)),
    delay: delayOf(found, documents, genesis, readers),
  }
}

function keysEndedBy(before: Governed, after: Governed): readonly PersonKey[] {
  return [...before.keys()].filter(({ keyId, status }) =>
    after.key(keyId)?.status === status
      ? canSign(before, keyId) && !canSign(after, keyId)
      : status === 'active',
  )
}

export function canSign(governed: Governed, keyId: string): boolean {
  const key = governed.key(keyId)
  return key?.status === 'active' && governed.person(key.person)?.status === 'active'
}

/** Looks at all open changes, so that a thief cannot hide one among many. */
async function changesSignedWith(
  client: ClusterReads,
  keys: readonly PersonKey[],
): Promise<readonly ChangeView[]> {
  if (keys.length === 0) return []
  const { value: open } = await client.listChanges({ states: openStates })
  const found: ChangeView[] = []
  for (const { changeId, author, revision } of open) {
    if (revision === 1 && !keys.some(({ person }) => person === author)) continue
    const { value: change } = await client.getChange(changeId)
    const signers = change.revisions.map(({ envelope }) => envelope.keyId)
    if (keys.some(({ keyId }) => signers.includes(keyId))) found.push(change)
  }
  return found
}

/** Returns findings on how the change affects the approval of later changes. */
function approvalsAfter(
  { governed, standings }: Governance,
  documents: readonly GovernedDocument[],
  { coolOff }: Genesis,
  now: number,
): readonly Finding[] {
  const gaps = findApprovalGaps({
    before: governed,
    after: overlay(governed, documents),
    registeredAt: (keyId) => {
      const standing = standings.get(keyId)
      // Nodes with an older version do not report the state of keys.
      if (standing === undefined) return governed.key(keyId) === undefined ? undefined : 0
      // A genesis key has no registration time, and counts from the start.
      return standing.registeredAt ?? (standing.state === 'active' ? 0 : undefined)
    },
    coolOffMs: durationMs(coolOff),
    now,
  })
  return findingsOfGaps({ approvals: { gaps, coolOff }, now })
}

/** Refuses a change that would leave too few approvers. The nodes refuse it too, but cannot suggest an alternative. */
function refuseTooFewApprovers(
  { governed }: Governance,
  documents: readonly GovernedDocument[],
  { floor: minimum }: Genesis,
  otherwise: string | undefined,
): void {
  const after = overlay(governed, documents)
  const refused = checkRulesSatisfiable(after, minimum, 'identity', featureLevelMax)
  if (refused?.code !== 'WOULD_STRAND_QUORUM') return
  const { group, policy, rule, without, keys } = refused.details ?? {}
  if (keys !== undefined) {
    const next = 'First register a security key or a device-bound passkey of one more person.'
    throw failure(refused.code, refused.message, next, refused.details)
  }
  if (mixesKinds(after, refused.details ?? {})) {
    const text = `The group ${String(group)} may roll changes back, so the rule ${String(policy)}/${String(rule)} needs it to have only people or only services.`
    throw failure(refused.code, text, 'Choose another group.', {
      ...refused.details,
      isMixed: true,
    })
  }
  const namesGroup =
    typeof group === 'string' && typeof rule === 'string' && typeof policy === 'string'
  const author = typeof without === 'string' ? ` when ${without} proposes` : ''
  throw failure(
    refused.code,
    namesGroup
      ? `Too few people would be left to approve: ${policy}/${rule} needs one more person from ${group}${author}.`
      : `Too few people would be left to approve: ${plainWords(refused.message).replace(/\.$/, '')}.`,
    otherwise ??
      `First add another person${namesGroup ? ` to ${group}` : ''}: \`countersign invite\` or \`countersign person groups\`.`,
    refused.details,
  )
}

/** The nodes refuse a mixed group with the same code and details as a group that is too small. */
function mixesKinds(
  after: Governed,
  { policy, rule, group }: Readonly<Record<string, unknown>>,
): boolean {
  const { rollback } =
    [...after.policies()]
      .find(({ name }) => name === policy)
      ?.document.rules.find(({ id }) => id === rule) ?? {}
  const line =
    rollback?.plan === 'inverse' ? rollback.by.find((one) => one.group === group) : undefined
  const members = (line && after.group(line.group)?.members) ?? []
  const kinds = new Set(members.map((id) => after.person(id)?.kind))
  return kinds.size > 1 || kinds.has('agent')
}

function snapshotAfter(
  found: Governance,
  documents: readonly GovernedDocument[],
  genesis: Genesis,
  featureLevel: number,
): GovernanceSnapshot {
  const standings = new Map(found.standings)
  for (const document of documents) {
    // A new key cannot approve a change that is already open.
    if (document.kind === 'key' && found.governed.key(document.name) === undefined) {
      standings.set(document.name, { state: 'pending' })
    }
  }
  return { genesis, governed: overlay(found.governed, documents), standings, featureLevel }
}
