/** `countersign services rename` (docs/guides/service-lifecycle.md). */
import type { Command } from 'commander'
import type { Id } from '../../../approval/index.js'
import { exists } from '../../../base/durable-files.js'
import { badInput } from '../../../base/failures.js'
import { recipientsIn } from '../../../changes/index.js'
import { readFalseAlarms } from '../../../sync/index.js'
import type { OpenSession } from '../../command-module.js'
import { readIdentities } from '../../sealing/identities.js'
import { readTargets } from '../../sealing/plan-reseal.js'
import type { Session } from '../../session.js'
import { addTextOptions, gather, type TextOptions } from '../../shared-options.js'
import { escapeLine, shortPath } from '../../terminal-text.js'
import {
  isSealedAgain,
  planCopies,
  readMoved,
  readSecrets,
  refuseUnsettled,
  sealForNewNames,
} from './copy-settings.js'
import { valuesOf } from './documents.js'
import { continueRun, findOpenRun, writersOf } from './earlier-runs.js'
import { readGivenSecrets, refuseUnopened } from './given-secrets.js'
import { checksToExtend, findUnextended, refuseLostProtection } from './guards.js'
import { readHoldings, type Holdings } from './holdings.js'
import { findOrMakeKeyFolder, keyFolderOf } from './key-folder.js'
import { findLeftBehind } from './left-behind.js'
import { findMoves } from './moves.js'
import { NewNames } from './new-names.js'
import { proposeParts } from './propose-parts.js'
import { awaitsChecks, planPreparation, planRenaming, type NewKeys } from './renaming.js'
import { editOthers, whatStays } from './retirement.js'

interface RenameOptions extends TextOptions {
  readonly seal?: readonly string[]
  readonly identity?: readonly string[]
}

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<service>', 'its name, or its prefix for one environment')
    .argument('<new-name>', 'the name that it gets')
    .option('--seal <path[=file]>', 'give a secret again, by its old path; repeatable', gather)
    .option(
      '--identity <file>',
      "the service's identity file, to open the other secrets; repeat it for each environment",
      gather,
    )
  addTextOptions(command)
    .addHelpText('after', remarks)
    .action((name: string, to: string, options: RenameOptions) => rename(open(), name, to, options))
}

const remarks = `
First extends the rules, schemas and freezes that name the service. Run it again
once that is approved. It then copies the settings and secrets, and writes a key
folder NEW-NAME-keys here. Running units keep the old name until you replace them.`

const onlyGuards =
  'This only guards the new name like the old one. Once it is approved, run the same command again to move the settings.'

async function rename(
  session: Session,
  name: string,
  to: string,
  options: RenameOptions,
): Promise<void> {
  const holdings = await readHoldings(session, name)
  for (const text of (await findLeftBehind(session, holdings)).remarks)
    session.output.warn(escapeLine(text))
  const records = holdings.records.filter(({ status }) => status === 'active')
  const active = { ...holdings, records }
  const names = new NewNames(active, to)
  const lacksGuards = (await findMoves(session)).some(
    (move) => names.folders.get(move.from) === move.to && findUnextended(holdings, move).length > 0,
  )
  const earlier = await findOpenRun(session, holdings, editOthers(active, names.both), lacksGuards)
  if (earlier !== undefined) return continueRun(session, holdings, earlier)
  if (records.length === 0 || holdings.records.some(({ status }) => status === 'suspended')) {
    throw badInput(
      `${name} is not an active service with keys of its own.`,
      'See `countersign people`.',
    )
  }
  await proposeRename(session, active, names, options)
}

async function proposeRename(
  session: Session,
  holdings: Holdings,
  names: NewNames,
  options: RenameOptions,
): Promise<void> {
  const { output, environment } = session
  const { name, records, runningUnits } = holdings
  const ids = [...names.ids.values()]
  for (const id of ids)
    if (isTaken(holdings, id) && !(await exists(keyFolderOf(session, id)))) throw takenFailure(id)
  refuseLostProtection(holdings, names)
  if (holdings.isRefusing && names.folders.size > 0) throw refusedValuesFailure(holdings)
  await refuseUnsettled(session, holdings.entries, (path) => names.inGlob(path) !== path)
  const texts = await Promise.all(
    (options.identity ?? []).map((file) => readIdentities(session, file)),
  )
  const identities = await byOwner(holdings, texts)
  const all = await readSecrets(session, holdings)
  const given = await readGivenSecrets(session, all, options.seal ?? [])
  const moved = await readMoved(session, holdings, names)
  const secrets = all.filter((secret) => !isSealedAgain(secret, names, moved))
  const inPlace = secrets.flatMap(({ entry }) =>
    names.inGlob(entry.path) === entry.path ? entry : [],
  )
  await refuseUnsettled(session, inPlace, (path) => inPlace.some((one) => one.path === path))
  refuseUnopened(
    secrets.filter(({ entry }) => !given.has(entry.path)),
    records.flatMap((one) => (identities.has(one.name) ? [] : one.name)),
  )
  const whole = {
    title: options.title ?? `Rename ${name} to ${names.to}`,
    reason: options.reason,
    dependsOn: writersOf(holdings, ids),
  }
  const preparation = planPreparation(holdings, names)
  if (preparation.length > 0) {
    const json = { isPreparation: true }
    await proposeParts(session, holdings, {
      ...whole,
      parts: preparation,
      remarks: [...checksToExtend(holdings, names), onlyGuards],
      json,
    })
    output.note('Then run this command again.')
    return
  }
  const keys = await makeKeys(session, holdings, names, identities)
  const sealing = {
    secrets,
    given,
    identities: texts.join('\n'),
    keys,
    keepsOldName: runningUnits > 0,
  }
  const sealed = await sealForNewNames(session, names, sealing)
  const { clusterId } = await session.cluster()
  const notSecret = await readFalseAlarms(await session.client(), clusterId, holdings.entries)
  const copies = planCopies(holdings, names, moved, sealed, notSecret)
  const parts = planRenaming(holdings, names, { keys, copies })
  const isPreparation = awaitsChecks(holdings, names)
  const elsewhere = records.flatMap((one) =>
    one.recipient === undefined || identities.has(one.name) ? [] : one.name,
  )
  const keyFolders = ids.map((id) => keyFolderOf(session, id))
  // A shared secret that is rotated meanwhile must make its part stale too.
  const base = { ...holdings, entries: [...holdings.entries, ...inPlace] }
  await proposeParts(session, base, {
    ...whole,
    parts,
    remarks: [
      'This command has made the new signing keys, in place of `join`. Tell the approvers their short codes.',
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
    json: { keyFolders, ...(isPreparation && { isPreparation }) },
  })
  const again =
    'Keep the key folders here too, and run this command again. The new units must try its settings.'
  const last = [
    ...[...names.folders].map(
      ([from, to]) => `In plans, pipelines and code, write ${to} for ${from}.`,
    ),
    runningUnits > 0
      ? `Stop the old units, which work until then, and run: countersign services retire ${name}`
      : `To clear what is left of the old name, run: countersign services retire ${name}`,
  ]
  const steps = [
    ...[...names.ids]
      .filter(([id]) => elsewhere.includes(id))
      .map(
        ([old, id]) =>
          `On the service's machines, copy sealed/${old}.identity from the old key folder to sealed/${id}.identity in the new one.`,
      ),
    ...ids.map(
      (id) =>
        `Start ${id} with the key folder ${shortPath(environment, keyFolderOf(session, id))}. Keep that folder secret.`,
    ),
    ...(isPreparation ? [again] : last),
  ]
  output.note(
    'Once it is approved:',
    steps.map((step) => `  ${escapeLine(step)}`),
  )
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
    `Some units of ${name} refuse its latest values, so it could not start with a copy of them.`,
    `First correct those values. See why they refuse them: countersign services ${records[0]?.name ?? name}`,
  )

/** Staging's key folder must not get the identity of production. */
async function byOwner(
  { records }: Holdings,
  texts: readonly string[],
): Promise<ReadonlyMap<Id, string>> {
  const found = new Map<Id, string>()
  for (const line of texts.flatMap((text) => text.split('\n'))) {
    const [held] = await recipientsIn(line)
    for (const { name, recipient } of records)
      if (held !== undefined && held === recipient) found.set(name, line.trim())
  }
  return found
}

async function makeKeys(
  session: Session,
  holdings: Holdings,
  names: NewNames,
  identities: ReadonlyMap<Id, string>,
): Promise<ReadonlyMap<Id, NewKeys>> {
  const made = new Map<Id, NewKeys>()
  // A node that could make up a recipient would get the secrets.
  const targets = await readTargets(session, [{ services: [...names.ids.keys()] }])
  for (const { name, prefixes: before, defaultPrefixes } of holdings.records) {
    const id = names.ids.get(name) ?? name
    const prefixes = before.map((prefix) => names.inGlob(prefix)).sort()
    const own = (
      defaultPrefixes?.slice(0, 1) ?? before.filter((prefix) => holdings.folders.includes(prefix))
    ).map((prefix) => names.inGlob(prefix))
    const prefix = own.length === 1 ? own[0] : undefined
    const keys = await findOrMakeKeyFolder(session, {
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
