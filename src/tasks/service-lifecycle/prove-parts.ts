/**
 * Proves that changes are the parts of one retirement or rename: the signer's program plans it again from what the
 * cluster holds, and compares. The ids only claim it, and an author can choose any id.
 */
import { isDeepStrictEqual } from 'node:util'
import {
  decodeDocuments,
  isAbortOnly,
  isOpen,
  partOf,
  type GovernedDocument,
  type Id,
  type ProposeBody,
} from '../../core/approval/index.js'
import { CountersignError } from '../../base/errors.js'
import type { OpenChange, AuthorAccess } from '../../client/changes/index.js'
import { openRevision, requestOf, type ProposedOp } from '../../client/api/index.js'
import { canonicalText } from '../../core/signing/index.js'
import { valuesOf } from '../../client/changes/governed-documents.js'
import { planCopies, readMoved } from './copy-settings.js'
import { inList } from './documents.js'
import { refuseLostProtection } from './guards.js'
import { countRunningReplicas, readHoldingsOf, type Holdings } from './holdings.js'
import { asserted } from './moves.js'
import { NewNames } from './new-names.js'
import type { LifecyclePart } from './parts.js'
import { planPreparation, planRenaming, type NewKeys } from './renaming.js'
import { planRetirement } from './retirement.js'

/** `claimed` is in the order of the parts, and includes `named`. Returns those that the plan has, or none unless it is whole. */
export async function proveParts(
  access: AuthorAccess,
  named: OpenChange,
  claimed: readonly OpenChange[],
): Promise<readonly OpenChange[]> {
  const open = claimed.filter(({ change }) => isOpen(change))
  // Otherwise the author could withdraw the first part, and keep the approvals of the rest.
  const isChain = open
    .slice(1)
    .every(({ opened }, at) => opened.body.dependsOn?.includes(open[at]?.change.changeId ?? ''))
  if (!isChain) return []
  const plan = await planAgain(access, named, open)
  const proven: OpenChange[] = []
  for (const one of open) if (isAsPlanned(one, plan[proven.length])) proven.push(one)
  const isNamed = proven.includes(named) || named.change.state === 'ACTIVE'
  return isNamed && proven.length === plan.length ? proven : []
}

function isAsPlanned({ opened }: OpenChange, part: LifecyclePart | undefined): boolean {
  const { body } = opened
  return (
    part !== undefined &&
    body.kind !== 'emergency' &&
    (part.asserts ?? []).every(({ path }) => body.asserts?.some((one) => one.path === path)) &&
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
  access: AuthorAccess,
  { change, opened: { body } }: OpenChange,
  open: readonly OpenChange[],
): Promise<readonly LifecyclePart[]> {
  const client = await access.client()
  const leads = [body]
  for (const id of isOpen(change) ? (body.dependsOn ?? []) : []) {
    const { value } = await client.getChange(id)
    if (value.state === 'ACTIVE')
      leads.push(openRevision(value, { clusterId: body.clusterId }).body)
  }
  const holdingsOf = async (ids: readonly Id[]): Promise<Holdings> => {
    const holdings = await readHoldingsOf(access, ids)
    // No part can know of a setting that was added after it.
    const proposedAt = open[0]?.change.openedIndex ?? 0
    const entries = holdings.entries.filter(({ modRevision }) => modRevision < proposedAt)
    return { ...holdings, entries }
  }
  if (!['identity', 'config'].includes(body.kind) && asserted(body).length > 0) {
    const old = await holdingsOf(asserted(body))
    const names = await findNames(
      access,
      old,
      asserted(body, '/sys/services/'),
      (one) => planPreparation(old, one).length > 0,
    )
    return names === undefined ? [] : planPreparation(old, names)
  }
  const adding = leads.find((lead) => lead.kind === 'identity' && asserted(lead).length > 0)
  if (adding !== undefined)
    return planRename(access, await holdingsOf(asserted(adding)), documentsOf(adding), open)
  const removed = valuesOf(leads.flatMap(documentsOf), 'person').flatMap(({ id, status }) =>
    status === 'removed' ? id : [],
  )
  if (removed.length === 0) return []
  return planRetirement(await holdingsOf(removed))
}

function documentsOf({ kind, ops }: ProposeBody): readonly GovernedDocument[] {
  const decoded = kind === 'identity' ? decodeDocuments(ops) : undefined
  return decoded?.kind === 'ok' ? decoded.documents.filter(({ value }) => value !== 'deleted') : []
}

async function planRename(
  access: AuthorAccess,
  old: Holdings,
  added: readonly GovernedDocument[],
  open: readonly OpenChange[],
): Promise<readonly LifecyclePart[]> {
  const scopes = new Map(valuesOf(added, 'person').map(({ id, scope }) => [id, scope]))
  const names = await findNames(access, old, [...scopes.keys()], ({ ids, substitution }) =>
    old.records.every(({ name, reads }) =>
      isDeepStrictEqual(scopes.get(ids.get(name) ?? ''), inList(reads, substitution.glob)),
    ),
  )
  if (names === undefined || planPreparation(old, names).length > 0) return []
  const proposed = new Map(
    open.flatMap(({ reviewed }) => reviewed.diff).map(({ path, after }) => [path, after]),
  )
  // Nobody can compare secrets, so any sealed copy counts.
  const sealed = old.entries.flatMap(({ path, content }) => {
    const copy = names.inGlob(path) === path ? undefined : proposed.get(names.inGlob(path))
    return content.kind === 'sealed' && copy?.kind === 'sealed' ? [[path, copy] as const] : []
  })
  const copies = planCopies(old, names, await readMoved(access, old, names), new Map(sealed))
  const keys = new Map<Id, NewKeys>(
    valuesOf(added, 'service').map(({ name, recipient = '' }) => [
      name,
      { recipient, keys: valuesOf(added, 'key').filter(({ person }) => person === name) },
    ]),
  )
  // A plan that keeps the old name for its replicas stays right after they have stopped.
  const keepsOldName = open.some(({ opened }) => opened.body.activate === 'manual')
  const runningUnits = keepsOldName ? 1 : await countRunningReplicas(await access.client(), old)
  const parts = partOf(open[0]?.change.changeId ?? '')?.all ?? []
  const done = old.sources.flatMap(({ path, changeId }) => (parts.includes(changeId) ? path : []))
  return planRenaming({ ...old, runningUnits }, names, { keys, copies, done })
}

/** Finds the two arguments of `services rename` that give these new ids. It fails where that command would. */
async function findNames(
  access: AuthorAccess,
  old: Holdings,
  ids: readonly Id[],
  fits: (names: NewNames) => boolean,
): Promise<NewNames | undefined> {
  const words = ids[0]?.split('-') ?? []
  const targets = words.flatMap((_, at) =>
    words.slice(at).map((_, more) => words.slice(at, at + more + 1).join('-')),
  )
  for (const name of old.records.flatMap((one) => [...one.prefixes, one.name])) {
    for (const to of targets) {
      try {
        const names = new NewNames({ ...old, name }, to)
        if (!isDeepStrictEqual(new Set(names.ids.values()), new Set(ids)) || !fits(names)) continue
        refuseLostProtection(old, names)
        await readMoved(access, old, names)
        return names
      } catch (thrown) {
        if (!(thrown instanceof CountersignError)) throw thrown
      }
    }
  }
  return undefined
}
