/** The plan: which files a service reads, and the command that reloads it. Or which release to apply, and where. */
import { stat } from 'node:fs/promises'
import path from 'node:path'
import { isPath, validateCheckReport, type ReadMode } from '../../core/approval/index.js'
import { releasePath } from '../../domain/kubernetes/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { decodeText } from '../../base/text.js'
import { badInput } from '../../base/failures.js'
import { commonFolderOf } from '../../base/prefixes.js'
import { isTarget } from '../../domain/deployments/index.js'
import { revertAfterMsMin, timerMsMax } from '../../client/replica/index.js'
import {
  DocumentFields,
  formatOf,
  readBytes,
  readDocument,
  readTextFile,
  settingsFormats,
} from '../../domain/formats/index.js'
import { parseTime } from '../../base/time-text.js'
import { parseHealthUrl, type HealthCheck } from '../health.js'
import { parseMetricsSource, type MetricsSource } from '../scrape/index.js'
import type { TimedCommand } from '../run-command.js'
import { checkPrefixes } from '../../domain/formats/settings/several-prefixes.js'
import { escapeNames } from './escape-names.js'
import { livePlacesIn, readServe, type ServePlan } from './serve-plan.js'
import { parseTemplate, type Template } from './template.js'
import { wholeFile, type WholeFile } from './whole-file.js'
import { notAList, programIn, resolvePath, wordsOf } from './plan-fields.js'
import { readTrial, type TrialPlan } from './read-trial.js'

/** Default of `release.wait`. Exceeded: the replica is `failing`. See docs/reference/limits.md#applying-releases. Unlisted. */
const usualRolloutWaitMs = 600_000

export interface AgentPlan {
  readonly service: string
  readonly files: readonly PlannedFile[]
  readonly serve?: ServePlan
  /** Absent if the service watches its files itself. */
  readonly reload?: Reload
  /** The command or URL that says whether the service is healthy. Its result goes into the agent's reports. */
  readonly health?: HealthCheck
  readonly metrics?: MetricsSource
  readonly loaded?: StampQuery
  /** Only an agent that installs files has it. Without it, `{{ stamp }}` renders a blank stamp. */
  readonly stampKey?: Uint8Array
  /** How long the service may take to become healthy. Default: as for `exec`. */
  readonly startMs?: number
  /** How long after a change the loss of the cluster makes the agent restore the values before it. */
  readonly revertAfterMs?: number
  readonly check?: PlannedCheck
  readonly trial?: TrialPlan
  /** If set, there are no files. */
  readonly release?: ReleasePlan
  /** The content of the service's identity file. If absent, sealed values stay sealed. */
  readonly identities?: string
  readonly identityFile?: string
  readonly memory: string
  /** The narrowest prefix that covers everything that the templates read. */
  readonly prefix: string
  /** The scope of the service, if it has joined. Its default prefixes come first. */
  readonly scope?: readonly string[] | undefined
}

/** How to ask the service which files it has loaded. */
export interface StampQuery {
  /** Its answer must contain the stamp of the files in place. */
  readonly query: HealthCheck
  readonly withinMs: number
}

export const hasStamp = ({ files }: Pick<AgentPlan, 'files'>): boolean =>
  files.some(({ template }) => template.hasStamp === true)

/** Returns all that reads values: the templates of the files, and the local port. */
export const templatesOf = ({
  files,
  serve,
}: Pick<AgentPlan, 'files' | 'serve'>): readonly Template[] =>
  [...files, ...(serve ? [serve] : [])].map(({ template }) => template)

export function readModeOf(plan: AgentPlan): ReadMode {
  const { service, identities, files, serve } = plan
  const ofFiles = files.map(({ template }) => template)
  return {
    kind: 'files',
    service,
    hasIdentity: identities !== undefined,
    inputs: templatesOf(plan).flatMap((template) => template.inputs),
    ...(serve && { live: livePlacesIn(serve, ofFiles) }),
  }
}

export interface ReleasePlan {
  readonly target: string
  /** With the options that choose the Kubernetes cluster and the namespace. */
  readonly kubectl: Reload
  /** How long a rollout may take before the replica is failing. */
  readonly waitMs: number
  /** If set, the team's deployment engine applies the release. */
  readonly engine?: EnginePlan
}

export const engineNames = ['helm', 'argocd', 'flux'] as const
export type EngineName = (typeof engineNames)[number]

export interface ArgoApplication {
  readonly namespace: string
  readonly name: string
}

export interface EnginePlan {
  readonly name: EngineName | undefined
  /** Where the agent may end a sync that waits for an earlier release. */
  readonly application: ArgoApplication | undefined
  /** The file from which the engine takes the objects. */
  readonly to: string
  readonly reload: Reload | undefined
  /** How often the same release is written and reloaded again. Not for Helm, which would run its hooks each time. */
  readonly repeatMs: number | undefined
}

export interface PlannedFile {
  readonly to: string
  readonly template: Template
  /** If absent, the file keeps its mode, and a new file gets 0644, or 0600 if it has a secret. */
  readonly mode?: number
  /** If true, an empty file may replace one with content. */
  readonly allowEmpty?: boolean
  /** If true, the agent does not report that the file was edited or deleted. */
  readonly ignoreDrift?: boolean
}

export type Reload = TimedCommand

/** The command with which `agent --check` tries the files of a change that is not active yet. */
export interface PlannedCheck extends Omit<TimedCommand, 'folder'> {
  /** The name by which rules require it. */
  readonly name: string
  /** The name of each of the plan's files in the temporary folder. */
  readonly names: readonly string[]
  /** Files and folders that are copied there first. */
  readonly copies: readonly string[]
  readonly parallel: number
  readonly link?: string
}

export type CheckPlan = AgentPlan & { readonly check: PlannedCheck }

/** With `forTrials`, a plan that has a trial is read without its identity, which the machine need not even have. */
export async function readPlan(file: string, { forTrials = false } = {}): Promise<AgentPlan> {
  const folder = path.dirname(file)
  const fields = new DocumentFields(await readDocument(file), '')
  const service = fields.text('service')
  const memory = await memoryFile(file, fields.textOrNone('memory'))
  const identity = fields.textOrNone('identity')
  const timeoutMs = parseTime(fields.textOrNone('timeout') ?? '30s')
  const running = runningOf(fields, { folder, timeoutMs })
  if (fields.has('release')) {
    const release = releaseOf(fields, { folder, timeoutMs }, running.reload)
    if ([file, memory].includes(release.engine?.to ?? '')) {
      throw badInput('release.to is this plan or its memory file.', 'Choose another file.')
    }
    return { service, files: [], memory, prefix: releasePath(release.target), release, ...running }
  }
  const identityFile =
    identity === undefined ? undefined : resolvePath(folder, 'identity', identity)
  // The agent's own files, which no template may overwrite.
  const taken = new Map([
    [file, 'this plan'],
    [memory, "the file agent's memory file"],
    ...(identityFile === undefined ? [] : [[identityFile, 'the identity file'] as const]),
  ])
  const serve = fields.has('serve')
    ? readServe(new DocumentFields(fields.any('serve'), 'serve'), folder)
    : undefined
  if (serve !== undefined) {
    const owner = taken.get(serve.tokenFile)
    if (owner !== undefined) throw badInput(`serve.tokenFile is ${owner}.`, 'Choose another file.')
    taken.set(serve.tokenFile, 'the token file')
  }
  const planned = (serve && !fields.has('files') ? [] : fields.list('files')).map((item, index) =>
    entryOf(new DocumentFields(item, `files[${index}]`), folder, serve?.prefixes ?? []),
  )
  for (const { source } of planned) if ('file' in source) taken.set(source.file, 'a template')
  const checkGiven = fields.any('check')
  const trialGiven = fields.any('trial')
  fields.end()
  if (planned.length === 0 && serve === undefined)
    throw badInput('files must name at least one template, or one prefix with from.')
  const targets = planned.map(({ to }) => to)
  const hasCheck = checkGiven !== undefined
  const trial = readTrial(trialGiven, { planFolder: folder, targets, hasCheck, timeoutMs })
  const opensSecrets = identityFile !== undefined && !(forTrials && trial !== undefined)
  for (const { to, place } of planned) {
    const owner = taken.get(to)
    if (owner !== undefined) throw badInput(`${place}: ${to} is ${owner}.`, 'Choose another file.')
    taken.set(to, 'already the target of another template')
  }
  const files = await Promise.all(
    planned.map(async ({ source, to, mode, allowEmpty, ignoreDrift }) => ({
      to,
      allowEmpty,
      ignoreDrift,
      template:
        'file' in source
          ? parseTemplate(await readTemplate(source.file), source.name, to)
          : wholeFile({ ...source, to, allowEmpty }),
      ...(mode !== undefined && { mode }),
    })),
  )
  if (running.loaded !== undefined && !hasStamp({ files })) {
    throw badInput(
      'loaded needs a template with {{ stamp }}.',
      'Put the tag where the service shows it: see docs/guides/file-agent.md#verify-that-the-files-are-loaded.',
    )
  }
  return {
    service,
    files,
    memory,
    prefix: commonPrefix(
      templatesOf({ files, ...definedFields({ serve }) }).flatMap(({ reads, mayMean }) => [
        ...reads,
        ...mayMean,
      ]),
    ),
    ...definedFields({ identityFile, trial, serve }),
    ...(opensSecrets && { identities: await readTextFile(identityFile) }),
    ...running,
    ...(checkGiven !== undefined && {
      check: checkOf(new DocumentFields(checkGiven, 'check'), folder, targets),
    }),
  }
}

interface FileEntry {
  readonly source:
    | { readonly file: string; readonly name: string }
    | Pick<WholeFile, 'from' | 'shared' | 'format' | 'omitsFlags'>
  readonly to: string
  readonly mode: number | undefined
  readonly allowEmpty: boolean
  readonly ignoreDrift: boolean
  /** Names `to` in messages. */
  readonly place: string
}

/** `served` are the prefixes of the local port. */
function entryOf(fields: DocumentFields, folder: string, served: readonly string[]): FileEntry {
  const place = fields.place('to')
  const to = resolvePath(folder, place, fields.text('to'))
  const source = fields.has('from') ? fromOf(fields, to, served) : templateOf(fields, folder)
  const mode = modeOf(fields)
  const allowEmpty = isSet(fields, 'allowEmpty')
  const ignoreDrift = isSet(fields, 'ignoreDrift')
  fields.end()
  return { source, to, mode, allowEmpty, ignoreDrift, place }
}

function isSet(fields: DocumentFields, name: string): boolean {
  const value = fields.any(name) ?? false
  if (typeof value !== 'boolean') throw badInput(`${fields.place(name)} must be true or false.`)
  return value
}

function templateOf(fields: DocumentFields, folder: string): FileEntry['source'] {
  const name = fields.text('template')
  return { name, file: resolvePath(folder, fields.place('template'), name) }
}

function fromOf(
  fields: DocumentFields,
  to: string,
  served: readonly string[],
): FileEntry['source'] {
  const isList = Array.isArray(fields.any('from'))
  const places = (isList ? fields.texts('from') : [fields.text('from')]).map(escapeNames)
  const [from = '', ...shared] = places
  if (isList) checkPrefixes(places)
  if (fields.has('template')) {
    throw badInput(`${fields.place('from')} cannot go with a template.`, 'Leave one of them out.')
  }
  if (!places.every((place) => isPath(place.replace(/(.)\/$/, '$1')))) {
    throw badInput(
      `${fields.place('from')} is not a path.`,
      'Write a prefix such as /prod/shop/, or the path of one value. Put a name with spaces or signs in quotes: /prod/shop/"my name".',
    )
  }
  const given = fields.textOrNone('format')
  const format = settingsFormats.find((each) => each === given)
  const isPrefix = from.endsWith('/')
  const known = settingsFormats.filter((each) => !isPrefix || each !== 'text')
  const isNeeded = given !== undefined || (isPrefix && formatOf(to) === undefined)
  if (isNeeded && !known.some((each) => each === format)) {
    throw badInput(`${fields.place('format')} must be one of ${known.join(', ')}.`)
  }
  const omitsFlags =
    isPrefix &&
    !takesFlags(
      fields,
      places.some((place) => served.includes(place)),
    )
  return { from, ...(shared.length > 0 && { shared }), format, omitsFlags }
}

/** One program fails on a section `flags`, and another reads its own settings from one, so the plan must say. */
function takesFlags(fields: DocumentFields, areServed: boolean): boolean {
  if (fields.has('flags')) return isSet(fields, 'flags')
  if (!areServed) return true
  throw badInput(
    `${fields.place('flags')} is missing, and the local port serves the same prefix.`,
    'Add `flags: false` to that entry to keep the folders flags/ and public-flags/ out of the file, or `flags: true` if the program reads them from it.',
  )
}

/** An agent that returned to an earlier release by itself would be denied by the webhook, so `revertAfter` is here too. */
const fieldsForFiles = [
  'files',
  'serve',
  'identity',
  'check',
  'trial',
  'loaded',
  'revertAfter',
  'startTimeout',
]

function releaseOf(
  plan: DocumentFields,
  how: Pick<Reload, 'folder' | 'timeoutMs'>,
  reload: Reload | undefined,
): ReleasePlan {
  const misplaced = fieldsForFiles.find((name) => plan.names().includes(name))
  if (misplaced !== undefined) {
    throw badInput(
      `A plan with release cannot have ${misplaced}.`,
      'Write a second plan for files.',
    )
  }
  plan.end()
  const fields = new DocumentFields(plan.any('release'), 'release')
  const target = fields.text('target')
  const [program = '', ...parameters] = wordsOf(fields, 'kubectl')
  const wait = fields.textOrNone('wait')
  const engine = enginePlanOf(fields, how.folder, reload)
  fields.end()
  if (reload !== undefined && engine === undefined) {
    throw badInput(
      'A plan with release cannot have reload without release.to.',
      'Name the file that your deployment engine reads, or leave reload out.',
    )
  }
  if (!isTarget(target)) {
    throw badInput(
      'release.target is not a target.',
      'Write it as for gate --for, such as prod/shop.',
    )
  }
  // There is no default, because the current context of a kubeconfig can be any cluster.
  if (program === '') {
    throw notAList(fields, 'kubectl', '[kubectl, --context, prod-eu, --namespace, shop]')
  }
  const waitMs = wait === undefined ? usualRolloutWaitMs : parseTime(wait)
  return { target, kubectl: { program, parameters, ...how }, waitMs, ...(engine && { engine }) }
}

function enginePlanOf(
  fields: DocumentFields,
  folder: string,
  reload: Reload | undefined,
): EnginePlan | undefined {
  const to = fields.textOrNone('to')
  if (to === undefined) {
    const stray = ['engine', 'application', 'repeat'].find(
      (one) => fields.textOrNone(one) !== undefined,
    )
    if (stray === undefined) return undefined
    throw badInput(
      `release.${stray} needs release.to.`,
      `Name the file that your deployment engine reads, or leave ${stray} out.`,
    )
  }
  const given = fields.textOrNone('engine')
  const repeat = fields.textOrNone('repeat')
  const name = engineNames.find((one) => one === given)
  if (name !== given) throw badInput(`release.engine must be one of ${engineNames.join(', ')}.`)
  if (name === 'helm' && (reload === undefined || repeat !== undefined)) {
    throw badInput(
      'A plan for Helm needs reload, and cannot have release.repeat.',
      'Write reload: [helm, upgrade, --install, NAME, ./chart], and leave repeat out.',
    )
  }
  return {
    name,
    application: applicationOf(fields.textOrNone('application'), name),
    to: resolvePath(folder, 'release.to', to),
    reload,
    repeatMs: repeat === undefined ? undefined : parseTime(repeat),
  }
}

function applicationOf(
  text: string | undefined,
  engine: EngineName | undefined,
): ArgoApplication | undefined {
  if (text === undefined) return undefined
  const [, namespace, name] = /^([a-z\d-]+)\/([a-z\d.-]+)$/.exec(text) ?? []
  if (engine === 'argocd' && namespace !== undefined && name !== undefined)
    return { namespace, name }
  throw badInput(
    'release.application must name an Application of Argo CD, and needs engine: argocd.',
    'Write its namespace and its name, such as argocd/shop-eu.',
  )
}

/** Reads the fields about the running service. */
function runningOf(
  fields: DocumentFields,
  how: Pick<Reload, 'folder' | 'timeoutMs'>,
): Pick<AgentPlan, 'reload' | 'health' | 'metrics' | 'loaded' | 'startMs' | 'revertAfterMs'> {
  const commandOf = (name: string, example: string): Reload | undefined => {
    if (typeof fields.any(name) === 'string') throw notAList(fields, name, example)
    const [program, ...parameters] = wordsOf(fields, name)
    return program === undefined ? undefined : { program, parameters, ...how }
  }
  const reload = commandOf('reload', '[nginx, -s, reload]')
  const queryOf = (name: string, example: string): HealthCheck | undefined => {
    const given = fields.any(name)
    return (
      (typeof given === 'string' ? parseHealthUrl(given) : undefined) ?? commandOf(name, example)
    )
  }
  const health = queryOf(
    'health',
    '[pg_isready, -q], [sh, -c, "COMMAND"], or a URL such as http://127.0.0.1:8080/healthz',
  )
  const source = fields.textOrNone('metrics')
  const metrics = source === undefined ? undefined : parseMetricsSource('metrics', source, health)
  const startTimeout = fields.textOrNone('startTimeout')
  if (startTimeout !== undefined && health === undefined) {
    throw badInput('startTimeout needs health.', 'Add a health check, or leave startTimeout out.')
  }
  const startMs = startTimeout === undefined ? undefined : parseTime(startTimeout)
  const query = queryOf('loaded', '[./print-stamp], or a URL such as http://127.0.0.1:8080/stamp')
  const loaded = query && { query, withinMs: startMs ?? how.timeoutMs }
  const revertAfter = fields.textOrNone('revertAfter')
  const revertAfterMs = revertAfter === undefined ? undefined : parseTime(revertAfter)
  if (
    revertAfterMs !== undefined &&
    (revertAfterMs < revertAfterMsMin || revertAfterMs > timerMsMax)
  ) {
    throw badInput(`revertAfter must be between ${revertAfterMsMin} ms and 24 days.`)
  }
  return definedFields({ reload, health, metrics, loaded, startMs, revertAfterMs })
}

const parallelMax = 64

function checkOf(fields: DocumentFields, folder: string, targets: readonly string[]): PlannedCheck {
  const name = fields.text('name')
  const [program, ...parameters] = wordsOf(fields, 'run')
  const timeoutMs = parseTime(fields.textOrNone('timeout') ?? '30s')
  const copies = fields.texts('copy').map((each) => resolvePath(folder, 'check.copy', each))
  const parallel = fields.wholeOrNone('parallel') ?? 4
  const link = fields.textOrNone('link')
  fields.end()
  if (program === undefined || program === '') {
    throw notAList(fields, 'run', '[nginx, -t, -p, ., -c, nginx.conf]')
  }
  if (parallel < 1 || parallel > parallelMax) {
    throw badInput(`check.parallel must be between 1 and ${parallelMax}.`)
  }
  if (link !== undefined && validateCheckReport({ link: linkFor(link, '0'.repeat(32)) }) !== null) {
    throw badInput(
      'check.link must be an http or https URL, percent-encoded and without a user name.',
    )
  }
  return {
    name,
    program: programIn(folder, program),
    parameters,
    timeoutMs,
    names: namesBelowCommonFolder(targets),
    copies,
    parallel,
    ...(link !== undefined && { link }),
  }
}

export function linkFor(link: string, changeId: string): string {
  return link.replaceAll('{change}', changeId)
}

/** The files keep their places relative to each other, so that one can include another. */
function namesBelowCommonFolder(files: readonly string[]): readonly string[] {
  const split = files.map((file) => file.replace(':\\', '\\').split(path.sep))
  const [first = []] = split
  const depth = first.findIndex((name, at) =>
    split.some((names) => names[at] !== name || at === names.length - 1),
  )
  return split.map((names) => names.slice(depth).join(path.sep))
}

/** Returns the path of the memory file. It is beside the plan unless the plan names a file or a folder. */
async function memoryFile(plan: string, given: string | undefined): Promise<string> {
  const name = `${path.basename(plan)}.memory`
  const folder = path.dirname(plan)
  if (given === undefined) return path.join(folder, name)
  const place = resolvePath(folder, 'memory', given)
  const isFolder = await stat(place).then(
    (found) => found.isDirectory(),
    () => given.endsWith('/'),
  )
  return isFolder ? path.join(place, name) : place
}

/** Keeps the template's line endings for the service. */
async function readTemplate(file: string): Promise<string> {
  const decoded = decodeText(await readBytes(file), { keepsLineEnds: true })
  if (decoded.kind === 'refused') throw badInput(`${file} ${decoded.why}.`)
  // A failed copy can leave an empty template. Many services would accept an empty file and lose their configuration.
  if (decoded.text.trim() === '') throw badInput(`${file} is empty.`, 'Write the template into it.')
  return decoded.text
}

/** Requires a quoted mode, because YAML reads 0o640 as the number 416, which also looks like a mode. */
function modeOf(fields: DocumentFields): number | undefined {
  const mode = fields.any('mode')
  if (mode === undefined) return undefined
  if (typeof mode === 'string' && /^0?[0-7]{3}$/.test(mode)) return Number.parseInt(mode, 8)
  throw badInput(`${fields.place('mode')} must be a string in quotes, such as "0640".`)
}

/** Returns the narrowest prefix of the paths. A single path is returned as it is, and no path gives `/`. */
export function commonPrefix(reads: readonly string[]): string {
  const [first = '/', ...others] = reads
  return others.every((each) => each === first) ? first : commonFolderOf(reads)
}
