/**
 * Works out the one change that brings a pasted file into the cluster. It has the steps of an import, but no base and no
 * key to compare secrets with. So it asks wherever an import would consult those.
 */
import { listOfPart } from '../../../core/approval/index.js'
import { badInput } from '../../../base/failures.js'
import { foldersOver } from '../../../base/folders-over.js'
import { sealJson, type ProposedOp } from '../../../client/api/index.js'
import { refuseMalformedFlags, type ClusterReads } from '../../../client/api/internal.js'
import { flagsOutside } from '../../../domain/flags/index.js'
import { replacesSecret } from '../../../client/changes/index.js'
import { gapsIn, hasPlaceholder } from '../../../domain/formats/index.js'
import type { DiffView, EntryView, HistoryView } from '../../../domain/queries/index.js'
import { filledInBoth } from '../compare/compare-files.js'
import { readLayoutRules } from '../compare/find-drift.js'
import { traceWrites, type Traced } from '../compare/trace-writes.js'
import { reshapedPaths } from '../layouts/plan-layouts.js'
import { proposeLayouts } from '../layouts/propose-layouts.js'
import { refuseReferences } from '../plan/refuse-references.js'
import { expansionNotes } from '../plan/expansion-notes.js'
import { opOf, splitByReaders } from '../plan/split-import.js'
import { compareSettings, plainOf, readActive } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'
import { shapeForCluster } from '../read/shape-for-cluster.js'
import { shapeFiles } from '../read/shape-settings.js'
import { findCarriedMarks } from '../secrets/carried-marks.js'
import { findMovedSecrets, readProposedSecrets } from '../secrets/former-secrets.js'
import { differsInLength, type KnownSecrets } from '../secrets/known-secrets.js'
import { sealSecrets, type Sealing } from '../secrets/seal-secrets.js'
import { isNewSecret, pathsWithSecrets, standsForSecret } from '../secrets/secrets.js'
import { WaitingSecrets } from '../secrets/waiting-secrets.js'
import type { Pasted } from './read-pasted.js'
import { findSimilarNames, withClusterNames } from './similar-names.js'

/** `keep` leaves the path as the cluster has it. */
export type PasteChoice = 'plain' | 'seal' | 'delete' | 'keep'

export type PasteDoubt =
  /** The path is sealed, and the file may or may not have the same secret. */
  | 'uncompared'
  /** The path is sealed, and the file has another secret, which may be an older one. */
  | 'other secret'
  /** The path is sealed, and the file has only a placeholder or a reference. */
  | 'placeholder'
  /** The cluster has had the file's value, so the file may be outdated. */
  | 'earlier'
  /** The file has a value where the cluster has a folder, or the reverse. */
  | 'reshaped'
  /** The file's list lacks an item with a sealed secret. */
  | 'drops secret'
  /** The path is new, and its value is as long as a sealed one that the file lacks. */
  | 'renamed'
  /** It seems to be a secret, and no service could open it. */
  | 'no reader'

export interface PasteRow {
  readonly path: string
  readonly edit: 'new' | 'changed' | 'sealed' | 'missing'
  /** The difference, unless the file's value is or may be a secret. */
  readonly shown?: DiffView
  readonly doubt?: PasteDoubt
  readonly lastWrite?: HistoryView
  readonly choices: readonly PasteChoice[]
  /** Undefined until the author has answered the doubt. */
  readonly chosen: PasteChoice | undefined
}

export interface PasteRequest extends Pick<Sealing, 'sealFor' | 'sealedFor'> {
  readonly pasted: Pasted
  readonly clusterId: string
  /** The author's choices, by path. */
  readonly answers: ReadonlyMap<string, PasteChoice>
  /** Deletes the plain values that the file lacks. */
  readonly prune: boolean
  /** Whether the names in `similar` mean the cluster's settings. Undefined until the author has answered. */
  readonly areSimilarSame: boolean | undefined
}

export interface PastePlan {
  /** The cluster's path for each path of the file that differs from it only in case or separators. */
  readonly similar: ReadonlyMap<string, string>
  /** One for each difference that the author decides on. */
  readonly rows: readonly PasteRow[]
  /** The number of plain values that the cluster has already. */
  readonly same: number
  /** The plain values that the file lacks, and that `prune` deletes. */
  readonly missing: readonly string[]
  /** Warnings about types and lines. They are not escaped. */
  readonly remarks: readonly string[]
  /** Undefined while a question has no answer. Its secrets are sealed. */
  readonly change?: {
    readonly ops: readonly ProposedOp[]
    readonly reason: string
    /** The paths of false alarms. */
    readonly notSecret: readonly string[]
    readonly replacesSecret: boolean
  }
}

const secrets: Pick<KnownSecrets, 'holds' | 'seal'> = {
  holds: (_path, sealed, value) =>
    Promise.resolve(differsInLength(sealed, value) ? false : undefined),
  seal: sealJson,
}

/** Takes every value of the right length for the secret. */
const byLength: Pick<KnownSecrets, 'holds'> = {
  holds: (_path, sealed, value) => Promise.resolve(!differsInLength(sealed, value)),
}

export async function planPaste(client: ClusterReads, request: PasteRequest): Promise<PastePlan> {
  const compared = await compare(client, request)
  const { differences, same, missing, similar } = compared
  if (similar.size > 0 && request.areSimilarSame === undefined)
    return { similar, rows: [], same, missing: [], remarks: [] }
  const canSeal = (await request.sealFor()).length > 0
  const traced = await traceWrites(
    client,
    { below: request.pasted.below, secrets },
    differences.map((item) => ({ item, verdict: 'unknown', isUncertain: false })),
  )
  for (const { item, writes } of traced) {
    if (item.before === undefined && writes[1]?.content.kind === 'sealed')
      compared.secret.add(item.path)
  }
  const rows = traced.flatMap((one) => rowOf(one, compared, request, canSeal) ?? [])
  const quoted = new Set(rows.flatMap(({ path, shown }) => (shown ? path : [])))
  const remarks = [
    ...request.pasted.warnings,
    ...compared.remarks.flatMap(({ path, text }) => (quoted.has(path) ? text : [])),
  ]
  const found = { similar, rows, same, missing, remarks }
  if (rows.some(({ chosen }) => chosen === undefined)) return found
  const edits = chosenEdits(compared, rows)
  return { ...found, change: await compose(client, request, compared, rows, edits) }
}

interface Compared extends Pick<ReturnType<typeof compareSettings>, 'same' | 'remarks'> {
  readonly similar: PastePlan['similar']
  readonly settings: readonly Setting[]
  readonly entries: readonly EntryView[]
  /** With the sealed values that the file has, and without the values that stay although it lacks them. */
  readonly differences: readonly DiffView[]
  readonly missing: readonly string[]
  readonly reshaped: ReadonlySet<string>
  /** The paths whose values are secrets as a whole, unless the author says otherwise. */
  readonly secret: Set<string>
  /** The new paths that may have the secret of one that the file lacks. */
  readonly renamed: ReadonlySet<string>
  /** The values that look like secrets, or like lists with secrets. */
  readonly suspects: ReadonlySet<string>
  /** The false alarms that earlier changes have marked. */
  readonly marked: readonly string[]
}

async function compare(
  client: ClusterReads,
  { pasted, clusterId, answers, prune, areSimilarSame, sealFor }: PasteRequest,
): Promise<Compared> {
  const { below } = pasted
  const { entries: all } = await readActive(client, below, pasted.settings)
  const similar = findSimilarNames(pasted.settings, all)
  const read =
    areSimilarSame === true ? withClusterNames(pasted.settings, similar) : pasted.settings
  const active = new Map(all.map(({ path, content }) => [path, content]))
  const whole = shapeFiles(read, all).map(({ path, value }): DiffView => {
    const before = active.get(path)
    return { path, modRevision: 0, ...(before && { before }), after: { kind: 'value', value } }
  })
  const suspects = new Set([
    ...pathsWithSecrets(whole),
    ...whole.flatMap((item) => (isNewSecret(item) || hasParts(item.before) ? item.path : [])),
  ])
  const answered = (choice: PasteChoice): readonly string[] =>
    [...answers].flatMap(([path, given]) => (given === choice ? path : []))
  const marked = (await findCarriedMarks(client, clusterId, read)).filter(
    (path) => answers.get(listOfPart(path) ?? path) !== 'seal',
  )
  const remembered = new Set(await readProposedSecrets(client, { below, clusterId }, read, all))
  const shape = (alsoSecret: ReadonlySet<string>): Promise<readonly Setting[]> =>
    shapeForCluster(client, read, all, {
      sealFor,
      remembered,
      alsoSecret,
      secret: new Set(answered('seal').filter((path) => !suspects.has(path))),
      notSecret: new Set([...marked, ...answered('plain').filter((path) => suspects.has(path))]),
    })
  const first = await shape(new Set())
  // A list that still has a secret after its known ones are taken out is sealed whole.
  const missed = compareSettings(first, all).differences.filter(isNewSecret)
  const settings =
    missed.length === 0 ? first : await shape(new Set(missed.map(({ path }) => path)))

  const filled = filledInBoth(settings, all)
  const entries = all.filter((entry) => !filled.has(entry))
  const { differences, sealed, same, remarks } = compareSettings(settings, entries)
  const gone = [...differences, ...sealed].filter(({ after }) => after === undefined)
  const reshaped = reshapedPaths(
    settings,
    gone.filter(({ path }) => listOfPart(path) === undefined),
  )
  const isOutside = flagsOutside(settings)
  const missing = differences.flatMap(({ path, after }) =>
    after === undefined && !reshaped.has(path) && !isOutside(path) ? path : [],
  )
  const needed = new Set(
    settings.flatMap(({ path, value }) => gapsIn(path, value).map((gap) => gap.path)),
  )
  const written = new Set(settings.map(({ path }) => path))
  const deleted = new Set([...reshaped, ...(prune ? missing : [])])
  const goes = (path: string): boolean => {
    const list = listOfPart(path)
    return list === undefined
      ? deleted.has(path)
      : !needed.has(path) && (written.has(list) || deleted.has(list))
  }
  const secret = new Set([
    ...remembered,
    ...[...similar].flatMap(([path, other]) => (active.get(other)?.kind === 'sealed' ? path : [])),
    ...(await findMovedSecrets(differences, sealed, secrets)),
    ...pathsWithSecrets(differences),
    ...differences.filter(isNewSecret).map(({ path }) => path),
  ])
  return {
    similar,
    settings,
    entries,
    differences: [...differences, ...sealed].filter(
      ({ path, after }) => after !== undefined || goes(path),
    ),
    same,
    remarks,
    missing,
    reshaped,
    secret,
    renamed: new Set(await findMovedSecrets(differences, sealed, byLength)),
    suspects,
    marked: marked.map((path) => listOfPart(path) ?? path),
  }
}

const hasParts = (content: DiffView['after']): boolean => hasPlaceholder(plainOf(content) ?? null)

/** Returns undefined for a part that comes or goes with its list. */
function rowOf(
  { item, writes: [lastWrite], isEarlier }: Traced,
  { differences, reshaped, secret, renamed, marked }: Compared,
  { answers }: PasteRequest,
  canSeal: boolean,
): PasteRow | undefined {
  const { path, before, after } = item
  const isPart = listOfPart(path) !== undefined
  const row = (
    edit: PasteRow['edit'],
    choices: readonly [PasteChoice, ...PasteChoice[]],
    doubt?: PasteDoubt,
  ): PasteRow => ({
    path,
    edit,
    choices,
    chosen: choices.find((one) => one === answers.get(path)) ?? (doubt ? undefined : choices[0]),
    ...(doubt && { doubt }),
    ...(lastWrite && { lastWrite }),
  })
  const dropsSecret = differences.some((one) => !one.after && listOfPart(one.path) === path)
  if (isPart && !(before && after) && differences.some((one) => one.path === listOfPart(path)))
    return undefined
  if (after === undefined) {
    const doubt = reshaped.has(path)
      ? 'reshaped'
      : dropsSecret || isPart
        ? 'drops secret'
        : undefined
    return row('missing', ['delete', 'keep'], doubt)
  }
  const value = plainOf(after) ?? null
  if (before?.kind === 'sealed') {
    const known = differsInLength(before, value) ? 'other secret' : 'uncompared'
    return row('sealed', ['keep', 'seal'], standsForSecret(value) ? 'placeholder' : known)
  }
  const edit = before === undefined ? 'new' : 'changed'
  const doubt = dropsSecret ? 'drops secret' : isEarlier ? 'earlier' : undefined
  if (isPart || (hasParts(after) && hasParts(before))) return row(edit, ['seal', 'keep'], doubt)
  if (hasParts(after) || (secret.has(path) && !marked.includes(path))) {
    return canSeal
      ? row(edit, ['seal', 'plain', 'keep'], doubt)
      : row(edit, ['keep', 'plain'], 'no reader')
  }
  const isRenamed = renamed.has(path)
  const plain = row(
    edit,
    canSeal ? ['plain', 'seal', 'keep'] : ['plain', 'keep'],
    isRenamed ? 'renamed' : doubt,
  )
  const isHidden = isRenamed ? plain.chosen !== 'plain' : plain.chosen === 'seal'
  return isHidden ? plain : { ...plain, shown: item }
}

/** What is left as it is takes the paths above and beneath it along, unless it is a secret that both lists have. */
function chosenEdits({ differences }: Compared, rows: readonly PasteRow[]): readonly DiffView[] {
  const kept = new Set(rows.flatMap(({ path, chosen }) => (chosen === 'keep' ? path : [])))
  const whole = [...kept].filter((path) => listOfPart(path) === undefined)
  const above = new Set(whole.flatMap((path) => foldersOver(path)))
  return differences.filter(({ path, before, after }) => {
    if (kept.has(path)) return false
    if (listOfPart(path) !== undefined && before && after) return true
    return !(after && above.has(path)) && !foldersOver(path).some((folder) => kept.has(folder))
  })
}

async function compose(
  client: ClusterReads,
  { pasted: { below }, sealFor, sealedFor }: PasteRequest,
  { settings: allSettings, entries, differences, secret, suspects, marked }: Compared,
  rows: readonly PasteRow[],
  edits: readonly DiffView[],
): Promise<NonNullable<PastePlan['change']>> {
  refuseReferences(edits, allSettings)
  const chosen = new Map(rows.map((row) => [row.path, row.chosen]))
  const plain = edits.flatMap(({ path }) => (chosen.get(path) === 'plain' ? path : []))
  const named = edits.flatMap(({ path, after }) =>
    chosen.get(path) === 'seal' && !hasParts(after) ? path : [],
  )
  const sealing = await sealSecrets(
    {
      copy: { below, secrets },
      sealFor,
      sealedFor,
      keepsApproved: true,
      secret: new Set(named),
      notSecret: new Set([
        ...plain,
        ...edits.flatMap(({ path, after }) => (hasParts(after) ? path : [])),
      ]),
    },
    {
      edits,
      // No unchanged value is to be sealed, so none is named.
      comparison: {
        settings: [],
        entries,
        divergences: [],
        sameSecrets: [],
        base: { secrets: secret },
      },
      waiting: new WaitingSecrets(client, [], secrets),
    },
  )
  const written = new Set(edits)
  const staying = new Set(differences.flatMap((item) => (written.has(item) ? [] : item.path)))
  const rules = await readLayoutRules(client, below, undefined)
  const layouts = await proposeLayouts(client, below, [], {
    settings: allSettings.filter(({ path }) => !staying.has(path)),
    allSettings,
    entries,
    differences: sealing.differences,
    ...rules,
  })
  const wanted = [...sealing.differences, ...layouts.differences].sort((a, b) =>
    a.path < b.path ? -1 : 1,
  )
  const { batches, why } = splitByReaders(wanted, rules.readership)
  if (batches.length > 1)
    throw badInput(`The text needs more than one change. ${why} Paste it in parts.`)
  const ops = wanted.map(opOf)
  await refuseMalformedFlags(client, ops)
  return {
    ops,
    reason: expansionNotes(wanted, allSettings).join('\n'),
    notSecret: [
      ...new Set([...marked, ...plain.filter((path) => suspects.has(path) || secret.has(path))]),
    ],
    replacesSecret: wanted.some(replacesSecret),
  }
}
