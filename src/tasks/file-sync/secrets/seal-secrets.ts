/** Decides which values of an import are secrets, and seals them. */
import { badInput } from '../../../base/failures.js'
import { findUndeliverable } from '../../../domain/formats/settings/deliver.js'
import type { DiffView } from '../../../domain/queries/index.js'
import type { SealTarget } from '../../../client/api/index.js'
import { plainOf } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { pathsWithSecrets, secretBytesMax } from './secrets.js'
import { writeSealedFor } from '../../../core/approval/index.js'
import { fieldPathOf, hasPlaceholder, listOfPart } from '../../../domain/formats/index.js'
import type { FileComparison, WorkingCopy } from '../compare/compare-files.js'
import { secretTypeOf } from './given-secret.js'
import { secretText, type KnownSecrets } from './known-secrets.js'
import type { WaitingSecrets } from './waiting-secrets.js'
import { reshapedPaths } from '../layouts/plan-layouts.js'
import type { PullRequestWrite } from '../plan/pull-request-change.js'

export interface Sealing {
  readonly copy: WorkingCopy
  readonly isOfPullRequest?: true
  /** Finds the services to seal new secrets for. If there are none, secrets stay in plain text. */
  readonly sealFor: (path?: string) => Promise<readonly SealTarget[]>
  /** Finds the services that get the successor of the sealed value at a path. */
  readonly sealedFor: (path: string) => Promise<readonly SealTarget[]>
  /** Leaves an unchanged value as it was approved, unless `secret` names it. False if the author names the services. */
  readonly keepsApproved?: boolean
  /** Paths with secrets that only the nodes' scanner found. */
  readonly alsoSecret?: ReadonlySet<string>
  /** Paths that the author marks as false alarms. They become plain, also if they are sealed now. */
  readonly notSecret?: ReadonlySet<string>
  /** Paths that the author names as secrets. */
  readonly secret?: ReadonlySet<string>
}

type Sealer = Pick<KnownSecrets, 'seal'>

type Compared = Pick<FileComparison, 'settings' | 'entries' | 'divergences' | 'sameSecrets'> & {
  readonly base: Pick<FileComparison['base'], 'secrets'>
}

interface Unsealed {
  readonly edits: readonly DiffView[]
  readonly comparison: Compared
  readonly waiting: WaitingSecrets
}

/** Returns the edits, and the unchanged values that are sealed or unsealed now. `again` counts those that were plain. */
export async function sealSecrets(
  sealing: Omit<Sealing, 'copy'> & {
    readonly copy: { readonly below: string; readonly secrets: Sealer }
  },
  { edits, comparison, waiting }: Unsealed,
): Promise<{
  readonly differences: readonly DiffView[]
  readonly again: number
  readonly remarks: readonly string[]
}> {
  const { copy, keepsApproved = false } = sealing
  const { alsoSecret = none, notSecret = none, secret = none } = sealing
  const unchanged = unchangedValues(comparison)
  const found = pathsWithSecrets([...edits, ...unchanged])
  const sealedIn = new Map(
    comparison.entries
      .filter(({ content }) => content.kind === 'sealed')
      .flatMap(
        ({ path }) =>
          [
            [listOfPart(path) ?? path, path],
            [fieldPathOf(path), path],
          ] as const,
      ),
  )
  const mustBeSealed = ({ path, before, after }: DiffView): boolean =>
    secret.has(path) ||
    listOfPart(path) !== undefined ||
    (!notSecret.has(path) &&
      !hasPlaceholder(plainOf(after) ?? null) &&
      (before?.kind === 'sealed' || waiting.has(path) || comparison.base.secrets.has(path)))
  const isSecret = (item: DiffView): boolean =>
    mustBeSealed(item) ||
    ((found.has(item.path) || alsoSecret.has(item.path)) && !notSecret.has(item.path))

  /** Returns undefined if the value stays plain. */
  async function seal(item: DiffView): Promise<PullRequestWrite | undefined> {
    const { path, before, after } = item
    if (after?.kind !== 'value' || !isSecret(item)) return undefined
    refuseTextForList(item, comparison.settings)
    const isChosen = secret.has(path) && !keepsApproved
    // A service that can open a list needs its new secrets too.
    const model =
      before?.kind === 'sealed'
        ? path
        : (sealedIn.get(fieldPathOf(path)) ?? sealedIn.get(listOfPart(path) ?? path))
    const current = model !== undefined && !isChosen ? await sealing.sealedFor(model) : []
    const targets = current.length > 0 ? current : await sealing.sealFor(path)
    // The same ciphertext shows that an open change still matches the files, so that it keeps its approvals.
    const earlier = await waiting.find(path, after.value)
    if (earlier && (keepsApproved || earlier.keyReference === writeSealedFor(targets)))
      return { ...item, after: earlier }
    const others = sealing.isOfPullRequest && {
      unlike: await waiting.findOthers(path, after.value),
    }
    if (targets.length > 0)
      return {
        ...item,
        ...others,
        after: await sealedContent(copy.secrets, path, after.value, targets),
      }
    if (!mustBeSealed(item)) return undefined
    throw badInput(
      `${path} is a secret, but no service was invited to read this prefix, so nothing can be sealed.`,
      'Name one with --seal-secrets SERVICE, or run `countersign invite NAME --reads PREFIX`.',
    )
  }

  /** An unchanged secret is written again only for other keys than it has. */
  async function needsOtherKeys({ path, before, after }: DiffView): Promise<boolean> {
    if (before?.kind !== 'sealed') return false
    if (waiting.isImported(path) && (await waiting.find(path, plainOf(after) ?? null))) return true
    if (keepsApproved && !secret.has(path)) return false
    if (!(await waiting.hasCurrentKeys(before))) return true
    const isChosen = secret.has(path) && !keepsApproved
    return isChosen && before.keyReference !== writeSealedFor(await sealing.sealFor())
  }

  const resealed: DiffView[] = []
  for (const item of comparison.sameSecrets) {
    if (!isSecret(item) || (await needsOtherKeys(item))) resealed.push(item)
  }
  const differences: DiffView[] = []
  const hidden: DiffView[] = []
  for (const item of [...edits, ...resealed]) {
    const sealed = await seal(item)
    differences.push(sealed ?? item)
    if (sealed !== undefined) hidden.push(item)
  }
  for (const item of unchanged) {
    const isAsked = !keepsApproved || secret.has(item.path) || waiting.isImported(item.path)
    const sealed = isAsked ? await seal(item) : undefined
    if (sealed === undefined) continue
    differences.push(sealed)
    hidden.push(item)
  }
  const remarks = [
    ...hidden.flatMap((item) => hiddenFaultLines(item, copy.below)),
    ...hidden.flatMap(wholeSealLines),
    ...differences.flatMap(splitLines),
  ]
  return { differences, again: differences.length - edits.length - resealed.length, remarks }
}

/** A file such as `.env` takes its types from the cluster, so a word there does not say that a text is meant. */
function refuseTextForList({ path, before, after }: DiffView, settings: readonly Setting[]): void {
  const type = secretTypeOf(before)
  if (type === undefined || type === 'a number, a list or a mapping') return
  if (typeof plainOf(after) !== 'string') return
  if (settings.find((one) => one.path === path)?.isTyped !== false) return
  throw badInput(
    `${path} is ${type}, and the secret in the file is not that in JSON.`,
    'Write the whole value as JSON. If it is to become a text, put it in double quotes and give it to `propose --seal`.',
  )
}

function splitLines({ path, before, after }: DiffView): readonly string[] {
  if (before?.kind !== 'sealed' || !hasPlaceholder(plainOf(after) ?? null)) return []
  return [
    `warning: ${path} is sealed whole now. Its other fields become readable for ever, even if the change is rejected. Name each of its secrets with --secret.`,
  ]
}

/** Returns the waiting secrets whose lines have left the files. They stay proposed, as they would stay once active. */
export async function carrySecrets(
  waiting: WaitingSecrets,
  { settings, entries }: FileComparison,
): Promise<readonly DiffView[]> {
  const active = new Map(entries.map((entry) => [entry.path, entry]))
  const carried: DiffView[] = []
  for (const { path, content: after } of waiting.imported) {
    const { modRevision = 0, content: before } = active.get(path) ?? {}
    if (listOfPart(path) === undefined && (await waiting.hasCurrentKeys(after)))
      carried.push({ path, modRevision, ...(before && { before }), after })
  }
  const taken = reshapedPaths(settings, carried)
  return carried.filter(({ path }) => !taken.has(path))
}

const none: ReadonlySet<string> = new Set()

function unchangedValues({ settings, entries, divergences }: Compared): readonly DiffView[] {
  const agreeing = new Set(settings.map(({ path }) => path))
  for (const { item } of divergences) agreeing.delete(item.path)
  return entries.flatMap(({ path, content, modRevision }): readonly DiffView[] => {
    if (!agreeing.has(path) || content.kind === 'sealed') return []
    return [{ path, modRevision, before: content, after: { kind: 'value', value: content.value } }]
  })
}

/** The nodes cannot look into a sealed mapping, so only its author can be told what `exec` would refuse in it. */
export function hiddenFaultLines({ path, after }: DiffView, below: string): readonly string[] {
  if (after?.kind !== 'value' || typeof after.value !== 'object') return []
  const reading = { from: below, as: 'environment' } as const
  const fault = findUndeliverable(reading, new Map([[path, after.value]]))
  if (fault === null) return []
  return [
    `warning: a service under exec could not start with ${path}, and approvers cannot see why: ${fault.message}`,
  ]
}

function wholeSealLines({ path, after }: DiffView): readonly string[] {
  const value = after?.kind === 'value' ? after.value : null
  const isText = typeof value === 'string' && value.includes('\n') && !value.startsWith('-----')
  if (!isText && (typeof value !== 'object' || value === null)) return []
  const kind = isText ? 'text' : Array.isArray(value) ? 'list' : 'mapping'
  const loss = isText
    ? ''
    : ' Readers get its names in sorted order, and words such as no or 1.0 in quotes.'
  return [
    `${path} is a ${kind} with a secret, so all of it is sealed.${loss} To have the rest reviewed, move the secret out of it. If it has none, add --not-secret.`,
  ]
}

async function sealedContent(
  secrets: Sealer,
  path: string,
  value: Setting['value'],
  sealFor: readonly SealTarget[],
): Promise<NonNullable<DiffView['after']>> {
  if (Buffer.byteLength(secretText(value)) > secretBytesMax) {
    throw badInput(
      `The secret at ${path} is larger than ${secretBytesMax} bytes, the most that can be sealed.`,
      'Leave out --levels, so that each key becomes its own path.',
    )
  }
  return { kind: 'sealed', ...(await secrets.seal(path, value, sealFor)) }
}
