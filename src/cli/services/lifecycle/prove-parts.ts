/**
 * Proves that changes are the parts of one retirement or rename: the signer's program plans it again from what the
 * cluster holds, and compares. The ids only claim it, and an author can choose any id.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  decodeDocuments,
  isAbortOnly,
  isOpen,
  type GovernedDocument,
  type Id,
  type ProposeBody,
} from '../../../approval/index.js'
import { CountersignError } from '../../../base/errors.js'
import type { OpenChange } from '../../../client/changes/index.js'
import { opOf } from '../../../client/import/index.js'
import { openRevision, requestOf, type ProposedOp } from '../../../client/index.js'
import { canonicalText } from '../../../signing/index.js'
import type { Session } from '../../session.js'
import { inList, valuesOf } from './documents.js'
import { countRunningUnits, readHoldingsOf, type Holdings } from './holdings.js'
import { NewNames } from './new-names.js'
import { inSettingBatches, type Part } from './parts.js'
import { planPreparation, planRenaming, refuseLostProtection, type NewKeys } from './renaming.js'
import { planRetirement } from './retirement.js'

/** `claimed` is in the order of the parts, and includes `named`. Returns those that the plan has, or none unless it is whole. */
export async function proveParts(
  session: Session,
  named: OpenChange,
  claimed: readonly OpenChange[],
): Promise<readonly OpenChange[]> {
  const open = claimed.filter(({ change }) => isOpen(change))
  // Otherwise the author could withdraw the first part, and keep the approvals of the rest.
  const isChain = open
    .slice(1)
    .every(({ opened }, at) => opened.body.dependsOn?.includes(open[at]?.change.changeId ?? ''))
  if (!isChain) return []
  const plan = await planAgain(session, named, open)
  const proven: OpenChange[] = []
  for (const one of open) if (isAsPlanned(one, plan[proven.length])) proven.push(one)
  const isNamed = proven.includes(named) || named.change.state === 'ACTIVE'
  return isNamed && proven.length === plan.length ? proven : []
}

function isAsPlanned({ opened }: OpenChange, part: Part | undefined): boolean {
  const { body } = opened
  return (
    part !== undefined &&
    body.kind !== 'emergency' &&
    body.activate === part.activate &&
    (body.lasts ?? body.schedule ?? body.target ?? body.origin ?? body.deploy) === undefined &&
    (body.rollback?.plan === 'none' || isAbortOnly(body)) &&
    isDeepStrictEqual(writesOf(requestOf(opened, false).ops), writesOf(part.ops))
  )
}

function writesOf(ops: readonly ProposedOp[]): ReadonlyMap<string, string> {
  return new Map(
    ops.map((op) => [
      op.path,
      canonicalText('value' in op ? [op.value] : 'sealed' in op ? op.sealed : op.action),
    ]),
  )
}

/** Only the named change, or one in force that it builds on, says which service is meant. A harmless part says nothing. */
async function planAgain(
  session: Session,
  { change, opened: { body } }: OpenChange,
  open: readonly OpenChange[],
): Promise<readonly Part[]> {
  const client = await session.client()
  const leads = [body]
  for (const id of isOpen(change) ? (body.dependsOn ?? []) : []) {
    const { value } = await client.getChange(id)
    if (value.state === 'ACTIVE')
      leads.push(openRevision(value, { clusterId: body.clusterId }).body)
  }
  const holdingsOf = async (ids: readonly Id[]): Promise<Holdings> => {
    const holdings = await readHoldingsOf(session, ids)
    // No part can know of a setting that was added after it.
    const proposedAt = open[0]?.change.openedIndex ?? 0
    const entries = holdings.entries.filter(({ modRevision }) => modRevision < proposedAt)
    return { ...holdings, entries }
  }
  const adding = leads.find((lead) => lead.kind === 'identity' && assertedPeople(lead).length > 0)
  if (adding !== undefined)
    return planRename(session, await holdingsOf(assertedPeople(adding)), documentsOf(adding), open)
  const removed = valuesOf(leads.flatMap(documentsOf), 'person').flatMap(({ id, status }) =>
    status === 'removed' ? id : [],
  )
  if (removed.length === 0) return []
  return planRetirement(await holdingsOf(removed), session.environment.wallMs())
}

function assertedPeople({ asserts = [] }: ProposeBody): readonly Id[] {
  return asserts.flatMap(({ path }) => /^\/sys\/people\/(.+)/.exec(path)?.[1] ?? [])
}

function documentsOf({ kind, ops }: ProposeBody): readonly GovernedDocument[] {
  const decoded = kind === 'identity' ? decodeDocuments(ops) : undefined
  return decoded?.kind === 'ok' ? decoded.documents.filter(({ value }) => value !== 'deleted') : []
}

async function planRename(
  session: Session,
  old: Holdings,
  added: readonly GovernedDocument[],
  open: readonly OpenChange[],
): Promise<readonly Part[]> {
  const names = findNames(old, added)
  if (names === undefined || planPreparation(old, names).length > 0) return []
  refuseLostProtection(old, names)
  const copies = await planCopies(session, old, names, open)
  if (copies === undefined) return []
  const keys = new Map<Id, NewKeys>(
    valuesOf(added, 'service').map(({ name, recipient = '' }) => [
      name,
      { recipient, keys: valuesOf(added, 'key').filter(({ person }) => person === name) },
    ]),
  )
  // A plan that keeps the old name for its units stays right after they have stopped.
  const keepsOldName = open.some(({ opened }) => opened.body.activate === 'manual')
  const runningUnits = keepsOldName ? 1 : await countRunningUnits(await session.client(), old)
  const nowMs = session.environment.wallMs()
  return planRenaming({ ...old, runningUnits }, names, { keys, copies, nowMs })
}

/** Finds the two arguments of `services rename` that give the added services. Each is a service, or ends its prefix. */
function findNames(old: Holdings, added: readonly GovernedDocument[]): NewNames | undefined {
  const scopes = new Map(valuesOf(added, 'person').map(({ id, scope = [] }) => [id, scope]))
  const targets = [...scopes].flatMap(([id, scope]) => [
    id,
    ...scope.flatMap((glob) => glob.split('/').at(-2) ?? []),
  ])
  const givesAdded = (names: NewNames): boolean => {
    const renamed = old.records.map(
      ({ name, reads }) => [names.ids.get(name), inList(reads, names.substitution.glob)] as const,
    )
    return isDeepStrictEqual(new Map(renamed), scopes)
  }
  for (const name of old.records.flatMap((one) => [one.name, ...one.prefixes])) {
    for (const to of new Set(targets)) {
      try {
        const names = new NewNames({ ...old, name }, to)
        if (givesAdded(names)) return names
      } catch (thrown) {
        if (!(thrown instanceof CountersignError)) throw thrown
      }
    }
  }
  return undefined
}

/** Returns undefined if a new folder holds settings of others. Nobody can compare secrets, so any sealed copy counts. */
async function planCopies(
  session: Session,
  old: Holdings,
  names: NewNames,
  open: readonly OpenChange[],
): Promise<readonly Part[] | undefined> {
  const client = await session.client()
  const proposed = new Map(
    open.flatMap(({ reviewed }) => reviewed.diff).map(({ path, after }) => [path, after]),
  )
  const newPeople = [...names.ids.values()].map((id) => `/sys/people/${id}`)
  const addedAt = old.sources.find(({ path }) => newPeople.includes(path))?.modRevision ?? Infinity
  const copies: Part[] = []
  for (const [from, to] of names.folders) {
    const { value: there } = await client.list(to, { reader: 'tree' })
    if (there.some(({ modRevision }) => modRevision < addedAt)) return undefined
    const copied = new Set(there.map(({ path }) => path))
    const writes = old.entries.flatMap(({ path: original, content }) => {
      const path = names.inGlob(original)
      if (!original.startsWith(from) || copied.has(path)) return []
      const copy = proposed.get(path)
      const isSecret = content.kind === 'sealed' && copy?.kind === 'sealed'
      return { path, modRevision: 0, after: isSecret ? copy : content }
    })
    for (const batch of inSettingBatches(old, writes))
      copies.push({ what: 'copy', asserts: [], ops: batch.map(opOf) })
  }
  return copies
}
