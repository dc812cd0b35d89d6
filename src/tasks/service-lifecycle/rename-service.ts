/** Takes the next step of a rename. Its author runs it again after each approval (docs/guides/service-lifecycle.md). */
import type { Id, Path } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { recipientsIn, readTargets, type AuthorAccess } from '../../client/changes/index.js'
import type { SealTarget } from '../../client/api/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import type { Json } from '../../core/signing/index.js'
import { readFalseAlarms } from '../file-sync/index.js'
import { valuesOf } from '../../client/changes/governed-documents.js'
import {
  refuseUnsettled,
  readSecrets,
  readMoved,
  isSealedAgain,
  refuseUnopened,
  sealForNewNames,
  planCopies,
  type CopiedSecret,
} from './copy-settings.js'
import type { LifecycleDialog } from './dialog.js'
import { findOpenRun, continueRun, writersOf, type ContinuedRun } from './earlier-runs.js'
import { findUnextended, refuseLostProtection, checksToExtend } from './guards.js'
import { readHoldings, type Holdings } from './holdings.js'
import { findLeftBehind } from './left-behind.js'
import { findMoves } from './moves.js'
import { NewNames } from './new-names.js'
import { proposeParts, type ChangeTexts, type ProposedParts } from './propose-parts.js'
import { planPreparation, planRenaming, awaitsChecks, type NewKeys } from './renaming.js'
import { editOthers, whatStays } from './retirement.js'

export interface WantedKeys {
  readonly id: Id
  readonly prefixes: readonly string[]
  /** The prefix that `exec` reads unless it is given another. */
  readonly prefix: string | undefined
  /** The text of the old identity file. It is kept, because it also opens the secrets in shared folders. */
  readonly identity: string | undefined
  /** The verified public key of the old identity. */
  readonly recipient: string | undefined
}

/** Keeps the private keys of the new names, so that a second run finds those of the first. */
interface KeyStore {
  readonly has: (id: Id) => Promise<boolean>
  readonly findOrMake: (wanted: WantedKeys) => Promise<NewKeys>
}

export interface RenameRequest extends ChangeTexts {
  readonly name: string
  readonly to: string
  readonly keyStore: KeyStore
  /** Returns the texts of the service's identity files, as far as the author has them. */
  readonly readIdentities: () => Promise<readonly string[]>
  /** Returns those of these secrets that the author gives again, by their old paths. */
  readonly askForSecrets: (
    secrets: readonly CopiedSecret[],
  ) => Promise<ReadonlyMap<Path, Uint8Array | Json>>
}

export interface ProposedRename {
  readonly kind: 'proposed'
  readonly proposed: ProposedParts
  readonly names: NewNames
  /** True if the settings are left to a later run, because the new name must try them. */
  readonly isPreparation: boolean
  /** The old names whose identity is not among the new keys. */
  readonly elsewhere: readonly Id[]
  readonly runningUnits: number
}

type RenameOutcome =
  | ContinuedRun
  | { readonly kind: 'guards-proposed'; readonly proposed: ProposedParts }
  | ProposedRename

const onlyGuards =
  'This only guards the new name like the old one. Once it is approved, run the same command again to move the settings.'

export async function renameService(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  request: RenameRequest,
): Promise<RenameOutcome> {
  const { name, to } = request
  const holdings = await readHoldings(access, name)
  for (const text of (await findLeftBehind(access, holdings)).remarks) dialog.warn(escapeLine(text))
  const records = holdings.records.filter(({ status }) => status === 'active')
  const active = { ...holdings, records }
  const names = new NewNames(active, to)
  const lacksGuards = (await findMoves(access)).some(
    (move) => names.folders.get(move.from) === move.to && findUnextended(holdings, move).length > 0,
  )
  const earlier = await findOpenRun(
    access,
    dialog,
    holdings,
    editOthers(active, names.both),
    lacksGuards,
  )
  if (earlier !== undefined) return continueRun(access, dialog, holdings, earlier)
  if (records.length === 0 || holdings.records.some(({ status }) => status === 'suspended')) {
    throw badInput(
      `${name} is not an active service with keys of its own.`,
      'See `countersign people`.',
    )
  }
  return proposeRename(access, dialog, active, names, request)
}

async function proposeRename(
  access: AuthorAccess,
  dialog: LifecycleDialog,
  holdings: Holdings,
  names: NewNames,
  request: RenameRequest,
): Promise<RenameOutcome> {
  const { name, records, runningUnits } = holdings
  const ids = [...names.ids.values()]
  for (const id of ids)
    if (isTaken(holdings, id) && !(await request.keyStore.has(id))) throw takenFailure(id)
  refuseLostProtection(holdings, names)
  if (holdings.isRefusing && names.folders.size > 0) throw refusedValuesFailure(holdings)
  await refuseUnsettled(access, holdings.entries, (path) => names.inGlob(path) !== path)
  const texts = await request.readIdentities()
  const identities = await byOwner(holdings, texts)
  const all = await readSecrets(access, holdings)
  const given = await request.askForSecrets(all)
  const moved = await readMoved(access, holdings, names)
  const secrets = all.filter((secret) => !isSealedAgain(secret, names, moved))
  const inPlace = secrets.flatMap(({ entry }) =>
    names.inGlob(entry.path) === entry.path ? entry : [],
  )
  await refuseUnsettled(access, inPlace, (path) => inPlace.some((one) => one.path === path))
  refuseUnopened(
    secrets.filter(({ entry }) => !given.has(entry.path)),
    records.flatMap((one) => (identities.has(one.name) ? [] : one.name)),
  )
  const whole = {
    title: request.title ?? `Rename ${name} to ${names.to}`,
    reason: request.reason,
    ticket: request.ticket,
    dependsOn: writersOf(holdings, ids),
  }
  const preparation = planPreparation(holdings, names)
  if (preparation.length > 0) {
    const proposed = await proposeParts(access, dialog, holdings, {
      ...whole,
      parts: preparation,
      remarks: [...checksToExtend(holdings, names), onlyGuards],
    })
    return { kind: 'guards-proposed', proposed }
  }
  // A node that could make up a recipient would get the secrets.
  const targets = await readTargets(access, [{ services: [...names.ids.keys()] }], dialog.warn)
  const keys = await makeKeys(request.keyStore, holdings, names, identities, targets)
  const sealing = {
    secrets,
    given,
    identities: texts.join('\n'),
    keys,
    keepsOldName: runningUnits > 0,
  }
  const sealed = await sealForNewNames(access, names, sealing, dialog.warn)
  const { clusterId } = await access.cluster()
  const notSecret = await readFalseAlarms(await access.client(), clusterId, holdings.entries)
  const copies = planCopies(holdings, names, moved, sealed, notSecret)
  const parts = planRenaming(holdings, names, { keys, copies })
  const isPreparation = awaitsChecks(holdings, names)
  const elsewhere = records.flatMap((one) =>
    one.recipient === undefined || identities.has(one.name) ? [] : one.name,
  )
  // A shared secret that is rotated meanwhile must make its part stale too.
  const base = { ...holdings, entries: [...holdings.entries, ...inPlace] }
  const proposed = await proposeParts(access, dialog, base, {
    ...whole,
    parts,
    remarks: [
      'This command has made the new signing keys, in place of `join`. Tell the approvers their fingerprints.',
      ...[...identities.keys()].map(
        (id) =>
          `The new name keeps the identity of ${id}, which this machine has now seen. To replace it later: docs/guides/secrets.md#rotate-an-identity`,
      ),
      ...elsewhere.map(
        (id) => `The new name keeps the identity of ${id}, which is not in the new key folder.`,
      ),
      ...inPlace
        .filter(({ path }) => given.has(path))
        .map(({ path }) => `All services that share ${path} get the secret that you have given.`),
      ...checksToExtend(holdings, names),
      ...(isPreparation ? [onlyGuards] : whatStays(holdings, parts)),
    ],
  })
  return { kind: 'proposed', proposed, names, isPreparation, elsewhere, runningUnits }
}

function isTaken({ governed, documents }: Holdings, id: Id): boolean {
  return (
    governed.person(id) !== undefined ||
    valuesOf(documents, 'service').some(({ name }) => name === id)
  )
}

const takenFailure = (id: Id): Error =>
  badInput(`The name ${id} is in use, or was once.`, 'Choose another name.')

/** The new folder would have no earlier values to take their place. */
const refusedValuesFailure = ({ name, records }: Holdings): Error =>
  badInput(
    `Some replicas of ${name} refuse its latest values, so it could not start with a copy of them.`,
    `First correct those values. See why they refuse them: countersign services ${records[0]?.name ?? name}`,
  )

/** Staging's key folder must not get the identity of production. */
async function byOwner(
  { records }: Holdings,
  texts: readonly string[],
): Promise<ReadonlyMap<Id, string>> {
  const found = new Map<Id, string>()
  for (const line of texts.flatMap((text) => text.split('\n'))) {
    const [own] = await recipientsIn(line)
    for (const { name, recipient } of records)
      if (own !== undefined && own === recipient) found.set(name, line.trim())
  }
  return found
}

async function makeKeys(
  keyStore: KeyStore,
  holdings: Holdings,
  names: NewNames,
  identities: ReadonlyMap<Id, string>,
  targets: readonly SealTarget[],
): Promise<ReadonlyMap<Id, NewKeys>> {
  const made = new Map<Id, NewKeys>()
  for (const { name, prefixes: before, defaultPrefixes } of holdings.records) {
    const id = names.ids.get(name) ?? name
    const prefixes = before.map((prefix) => names.inGlob(prefix)).sort()
    const own = (
      defaultPrefixes?.slice(0, 1) ?? before.filter((prefix) => holdings.folders.includes(prefix))
    ).map((prefix) => names.inGlob(prefix))
    const prefix = own.length === 1 ? own[0] : undefined
    const keys = await keyStore.findOrMake({
      id,
      prefixes,
      prefix,
      recipient: targets.find((one) => one.name === name)?.recipient,
      identity: identities.get(name),
    })
    const isOurs = keys.keys.every(({ keyId }) => holdings.governed.key(keyId)?.status === 'active')
    if (isTaken(holdings, id) && !isOurs) throw takenFailure(id)
    made.set(id, keys)
  }
  return made
}
