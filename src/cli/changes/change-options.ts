/** The options that describe a change: the same for propose, preview and revise. */
import path from 'node:path'
import { Option, type Command } from 'commander'
import {
  featureLevelMax,
  changeLimits,
  isPath,
  isSystemPath,
  type ProposeBody,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { pushAll } from '../../base/lists.js'
import type { ProposedOp } from '../../client/api/index.js'
import { requireLevel } from '../../client/api/internal.js'
import { asJson, sha256Hex, type Json } from '../../core/signing/index.js'
import { withDeletedParts } from './deleted-parts.js'
import { readDeployment } from './deployment.js'
import { isChecksumFile } from '../deployments/mistaken-file.js'
import { endOf, splitFor } from './lasts-option.js'
import { withPromoted, type PromoteOptions } from './promote.js'
import {
  mergeRequests,
  readTyped,
  withFlagWords,
  type ChangeRequest,
  type RequestedDeployment,
  type TypedWord,
} from '../../client/changes/index.js'
import {
  DocumentFields,
  inFormat,
  isDataFile,
  isRawMap,
  momentText,
  parseMoment,
  parseMomentInFile,
  readBytes,
  readDocument,
  readOneValue,
  readSchemaFile,
  readTextFile,
  readValues,
  remarksOn,
  valueAt,
  policyAsSigned,
  type RawValue,
} from '../../domain/formats/index.js'
import { isUnderFlags } from '../../domain/flags/index.js'
import { limitRemarks } from '../present/content.js'
import { badInput, usage } from '../../base/failures.js'
import { pasteFaultInJson } from '../../base/pasted-text.js'
import { checkTexts } from '../sealing/check-texts.js'
import { sealOps, type SealOptions } from '../sealing/seal-ops.js'
import { maskedValue } from '../../tasks/file-sync/index.js'
import { remarkOnSchema } from '../policies/schema-remarks.js'
import type { Session } from '../session.js'
import {
  checkNotSecret,
  gather,
  notSecretOption,
  parseStage,
  ticketOption,
  type TextOptions,
} from '../shared-options.js'
import { parseDurationText } from '../../base/time-text.js'
import { checkOrigin } from '../policies/printed-policy.js'
import { readPolicyFile } from '../policies/read-policy.js'
import { failIfUnreadable, findUnreadable } from '../values/unreadable.js'
import { warnOfUnknownReaders } from '../policies/reader-remarks.js'

export interface ChangeOptions extends TextOptions, SealOptions, PromoteOptions {
  readonly emergency?: true
  readonly set?: readonly string[]
  readonly setString?: readonly string[]
  readonly setFile?: readonly string[]
  readonly delete?: readonly string[]
  readonly file?: string
  readonly reasonFile?: string
  readonly assert?: readonly string[]
  readonly dependsOn?: readonly string[]
  readonly replace?: string
  readonly deploy?: string
  readonly range?: string
  readonly artifact?: string
  readonly notBefore?: string
  readonly stage?: readonly string[]
  readonly manual?: true
  readonly open?: string
  readonly use?: string
  readonly rollback?: 'inverse' | 'none'
  readonly rollbackFor?: string
  readonly sponsor?: string
  readonly model?: string
  readonly tool?: string
  readonly promptFile?: string
}

export function addChangeOptions(command: Command): Command {
  return command
    .option(
      '--set <path=value>',
      'set a value: a number, true, false, a JSON list or object, or else a string; for a flag also 50% or a variant',
      gather,
    )
    .option(
      '--set-string <path=text>',
      'set a string, even if it looks like a number or JSON',
      gather,
    )
    .option(
      '--set-file <path=file>',
      'set a value from a file: .json, .yaml and .yml as data, others as a string',
      gather,
    )
    .option(
      '--seal <path[=file]>',
      'set a secret that only services can read; from a file, stdin (-) or a hidden prompt',
      gather,
    )
    .option(
      '--for <duration|service>',
      'how long until the earlier values return: 2h, or ever; with --seal also a service that can read it (default: that of the path); repeatable',
      gather,
    )
    .option(...notSecretOption)
    .option(
      '--delete <path>',
      'delete a path, or all values under a prefix that ends with "/"',
      gather,
    )
    .option(
      '--promote <change>',
      'take what a change altered in the environment that the rules name; also takes a prefix or path',
      gather,
    )
    .option(
      '--leave-out <path>',
      'a path, a prefix or rest-of:CHANGE that --promote does not take; repeatable',
      gather,
    )
    .option(
      '--file <change.yaml>',
      'read the whole change from a YAML file (docs/reference/cli.md)',
    )
    .option('--title <text>', 'a one-line summary (default: the first line of the reason)')
    .option('--reason <text>', 'why the change is needed; approvers see it')
    .option('--reason-file <file>', 'read the reason from a file')
    .option(...ticketOption)
    .option('--assert <path[@index]>', 'activate only if this path has not changed', gather)
    .option('--depends-on <change>', 'activate only after that change is active', gather)
    .option('--replace <change>', 'take the place of that running rollout, which is rolled back')
    .option('--deploy <clone>', 'a local git clone of the code to deploy; needs --range')
    .option('--range <A..B>', 'A is the commit that runs now, B is the one to deploy')
    .option('--artifact <file>', 'the build artifact; its SHA-256 is signed')
    .option(
      '--not-before <time>',
      'earliest activation: "2026-11-24 8:00", "friday 18:00", 2026-11-24T08:00:00Z, +2h',
    )
    .option(
      '--stage <readers:time>',
      'a rollout stage and its duration: 10%:5m, region=eu:10m; repeatable, the last one for 100% (default: what the rules require)',
      gather,
    )
    .option('--manual', 'after approval, wait for `countersign activate`')
    .option('--open <duration>', 'time to collect approvals; at most what the policy allows')
    .option('--use <duration>', 'time to activate after approval; at most what the policy allows')
    .addOption(
      new Option(
        '--rollback <plan>',
        'inverse restores the previous values, also a replaced secret; none allows no rollback once all replicas have the change',
      ).choices(['inverse', 'none']),
    )
    .option('--rollback-for <duration>', 'how long a rollback is possible; at most the bake time')
    .option(
      '--sponsor <person>',
      'pipelines and AI agents: the human who asked, which is noted in the reason',
    )
    .option('--model <name>', 'AI agents: the model that wrote the change')
    .option('--tool <name>', 'AI agents: the tool that sends it')
    .option('--prompt-file <file>', 'AI agents: the prompt; only its SHA-256 is sent')
}

/** Only for new changes, because a revision cannot alter the kind of a change. */
export const emergencyOption = (): Option =>
  new Option(
    '--emergency',
    'break glass: needs fewer approvals, and must be ratified later; needs --reason',
  )

export async function readRequest(
  options: ChangeOptions,
  session: Session,
): Promise<ChangeRequest> {
  const plain = await withDeletedParts(session, await readGiven(options, session))
  const words = (options.set ?? []).map(typedWord)
  const given =
    words.length === 0
      ? plain
      : await withFlagWords(await session.client(), plain, words, (text) =>
          session.output.warn(text),
        )
  const meant = new Set(given.flagWords?.map(({ typed }) => typed.path))
  for (const { path: at, word, plain: value } of words) {
    if (mayBeVariant(at, word) && !meant.has(at))
      remark(session, remarksOn(readTyped(word, at), maskedValue(at, value), at))
  }
  const request = await withPromoted(session, given, options)
  // Without operations, those of an earlier change are meant.
  if (request.ops.length > 0) {
    checkNotSecret(options.notSecret ?? [], [...request.ops, ...(request.rollback?.ops ?? [])])
  }
  await warnOfUnknownReaders(session, request.ops)
  const own = new Set(given.ops.map((op) => op.path))
  return {
    ...request,
    isEntered: own.size > 0 || given.rollback?.ops !== undefined,
    copied: request.ops.flatMap((op) => (own.has(op.path) ? [] : op.path)),
  }
}

/** A word such as `off` gets its remark only once it is known that no flag has such a variant. */
const mayBeVariant = (at: string, word: string): boolean =>
  isUnderFlags(at) && /^[a-z]+$/i.test(word)

function typedWord(text: string): TypedWord {
  const [at, word] = split(text, '--set')
  return { path: at, word, plain: valueAt(at, readTyped(word, at)) }
}

async function readGiven(options: ChangeOptions, session: Session): Promise<ChangeRequest> {
  const nowMs = session.environment.wallMs()
  const given = await fromOptions(options, session, nowMs)
  if (options.file === undefined) return given
  const written = await readValues(session.resolve(options.file), 'yaml')
  if (isRawMap(written) && written.has('rules')) {
    throw badInput(
      `${options.file} is a policy, not a change.`,
      'Propose it with --set-file /sys/policies/NAME=FILE.',
    )
  }
  const document = changeDocument(written)
  if (isRawMap(written)) {
    const { set = null } = document as Readonly<Record<string, Json>>
    remark(session, remarksOn(written.get('set') ?? null, maskedValue('', set), 'set'))
  }
  const inFile = decodeChange(document, nowMs)
  await checkTexts(session, {
    ...(given.title === undefined && { title: inFile.title }),
    ...(given.reason === undefined && { reason: inFile.reason }),
  })
  return mergeRequests(inFile, given)
}

async function fromOptions(
  options: ChangeOptions,
  session: Session,
  nowMs: number,
): Promise<ChangeRequest> {
  const remarks: string[] = []
  const put = (at: string, written: RawValue): ProposedOp => {
    const value = valueAt(at, written)
    for (const each of remarksOn(written, maskedValue(at, value), at)) remarks.push(each)
    return { action: 'put', path: at, value }
  }
  const ops: ProposedOp[] = []
  for (const text of options.set ?? []) {
    const [at, value] = split(text, '--set')
    const written = readTyped(value, at)
    if (looksLikeData.test(value) && valueAt(at, written) === value) {
      const fault = pasteFaultInJson(value)
      const advice = fault === undefined ? jsonAdvice : `Its ${fault}.`
      remarks.push(`${at}: the value is not valid JSON, so it is a string. ${advice}`)
    }
    ops.push(
      mayBeVariant(at, value)
        ? { action: 'put', path: at, value: valueAt(at, written) }
        : put(at, written),
    )
  }
  for (const text of options.setString ?? []) ops.push(put(...split(text, '--set-string')))
  for (const place of options.delete ?? []) {
    for (const at of await pathsToDelete(session, place)) ops.push({ action: 'delete', path: at })
  }
  for (const text of options.setFile ?? []) {
    const [at, name] = split(text, '--set-file')
    const file = session.resolve(name)
    if (at.startsWith('/sys/policies/')) {
      const { document, origin } = await readPolicyFile(file)
      await checkOrigin(session, path.posix.basename(at), { document, origin })
      ops.push({ action: 'put', path: at, value: document })
    } else if (!isDataFile(file) || !at.startsWith('/sys/')) {
      ops.push(put(at, await readOneValue(file, name, remarks)))
    } else if (at.startsWith('/sys/schemas/')) {
      ops.push({ action: 'put', path: at, value: await schemaIn(name, session) })
    } else ops.push({ action: 'put', path: at, value: await readDocument(file) })
  }
  remark(session, remarks)
  const { services, ...end } = await splitFor(options, session)
  pushAll(ops, await sealOps({ ...options, for: services }, session))
  if (options.reason !== undefined && options.reasonFile !== undefined) {
    throw usage('Use either --reason or --reason-file, not both.')
  }
  const reason =
    options.reasonFile === undefined
      ? options.reason
      : await readTextFile(session.resolve(options.reasonFile))
  if (options.reasonFile !== undefined) await checkTexts(session, { reason })
  const provenance = {
    ...definedFields(options, ['model', 'tool']),
    ...(options.promptFile !== undefined && {
      promptDigest: sha256Hex(await readBytes(session.resolve(options.promptFile))),
    }),
  }
  const deployment = await deploymentOf(options, session)
  const notBefore =
    options.notBefore === undefined ? undefined : parseMoment(options.notBefore, nowMs)
  if (notBefore !== undefined) session.output.note(`Not before ${momentText(notBefore)}.`, '')
  return {
    ops,
    ...definedFields({ title: options.title, reason, ticket: options.ticket }),
    ...definedFields({ notSecret: options.notSecret?.map((at) => ({ path: at })) }),
    asserts: (options.assert ?? []).map(parseAssert),
    dependsOn: options.dependsOn ?? [],
    ...definedFields({ deployment, notBefore, replaces: options.replace }),
    ...(options.stage !== undefined && { stages: options.stage.map(parseStage) }),
    ...(options.manual === true && { activate: 'manual' as const }),
    ...(options.open !== undefined && { open: parseDurationText(options.open) }),
    ...(options.use !== undefined && { use: parseDurationText(options.use) }),
    ...(options.emergency === true && { emergency: true }),
    ...end,
    ...rollbackOf(options),
    ...definedFields({ sponsor: options.sponsor }),
    ...(Object.keys(provenance).length !== 0 && { provenance }),
  }
}

/** The root and system folders are not expanded, so they are refused like any text that is no path. */
async function pathsToDelete(session: Session, place: string): Promise<readonly string[]> {
  if (!place.endsWith('/') || !isPath(place.slice(0, -1)) || isSystemPath(place)) return [place]
  const client = await session.client()
  const { opsMax } = changeLimits(featureLevelMax)
  const { value } = await client.list(place, { reader: 'tree', limit: opsMax + 1 })
  failIfUnreadable(await findUnreadable(session, place))
  const next = `See what is there: countersign list ${place}`
  if (value.length === 0) throw badInput(`There are no values under ${place}.`, next)
  if (value.length <= opsMax) return value.map((entry) => entry.path)
  throw badInput(
    `${place} has more than the ${opsMax} values that a change holds.`,
    `Delete it in parts. ${next}`,
  )
}

/** The Windows command prompt passes single quotes on, so one may come before the bracket. */
const looksLikeData = /^\s*(['‘]?[[{]|["“])/

const jsonAdvice =
  'JSON needs double quotes and no trailing comma. If a string is meant, use --set-string.'

async function schemaIn(name: string, session: Session): Promise<Json> {
  const read = await readSchemaFile(session.resolve(name), name)
  if (read.document.paths.length === 0) {
    throw usage(
      `${name} does not say which paths the schema is for.`,
      `Propose a file such as this one instead: {paths: [/prod/app/values], schema: ${JSON.stringify(name)}}`,
    )
  }
  remarkOnSchema(session, read)
  // At a lower level, a schema for a file would check nothing.
  await requireLevel(await session.client())
  return asJson(read.document)
}

function rollbackOf({ rollback, rollbackFor }: ChangeOptions): Pick<ChangeRequest, 'rollback'> {
  if (rollback === undefined && rollbackFor === undefined) return {}
  const until = rollbackFor === undefined ? {} : { until: parseDurationText(rollbackFor) }
  return { rollback: { plan: rollback ?? 'inverse', ...until } }
}

async function deploymentOf(
  { deploy, range, artifact }: ChangeOptions,
  session: Session,
): Promise<RequestedDeployment | undefined> {
  if (deploy === undefined && range === undefined && artifact === undefined) return undefined
  if (deploy === undefined || range === undefined) {
    throw usage(
      'A deployment needs a clone and a range of commits.',
      'Write --deploy . --range A..B. A is the commit that runs now, B is the one to deploy.',
    )
  }
  if (artifact !== undefined && (await isChecksumFile(session.resolve(artifact)))) {
    throw badInput(
      '--artifact is a checksum file. Signing its hash would sign nothing that it names.',
      'Give the artifact itself.',
    )
  }
  const artifactFile = artifact === undefined ? {} : { artifactFile: session.resolve(artifact) }
  const options = { folder: session.resolve(deploy), range, ...artifactFile }
  return readDeployment(options, session.environment.variables)
}

function remark(session: Session, remarks: readonly string[]): void {
  session.output.note(limitRemarks(remarks, session.output.detail, 5))
}

function split(text: string, option: string): [string, string] {
  const at = text.indexOf('=')
  if (at < 1)
    throw usage(`${option} ${text}: a value is missing.`, `Write ${option} /some/path=value.`)
  return [text.slice(0, at), text.slice(at + 1)]
}

const documentAt = (at: string, value: Json): Json =>
  at.startsWith('/sys/policies/') ? policyAsSigned(value) : value

function parseAssert(text: string): ChangeRequest['asserts'][number] {
  const match = /^(.+)@(\d{1,15})$/.exec(text)
  if (match === null) return { path: text }
  return { path: match[1] ?? '', modRevision: Number(match[2]) }
}

/** Converts the `--file` document. Values under `set` are typed by `valueAt`; other fields keep their YAML types. */
function changeDocument(written: RawValue): Json {
  if (!isRawMap(written)) return inFormat(written)
  return Object.fromEntries(
    [...written].map(([field, item]) => {
      if (field !== 'set' || !isRawMap(item)) return [field, inFormat(item)]
      return [field, Object.fromEntries([...item].map(([at, value]) => [at, valueAt(at, value)]))]
    }),
  )
}

export function decodeChange(document: Json, nowMs: number): ChangeRequest {
  const fields = new DocumentFields(document, '')
  const ops: ProposedOp[] = []
  if (fields.has('set')) {
    const set = new DocumentFields(fields.any('set'), 'set')
    for (const path of set.names()) {
      ops.push({ action: 'put', path, value: documentAt(path, set.any(path) ?? null) })
    }
  }
  if (fields.has('sealed')) {
    const sealed = new DocumentFields(fields.any('sealed'), 'sealed')
    for (const path of sealed.names()) {
      const inner = new DocumentFields(sealed.any(path), `sealed.${path}`)
      const content = {
        ciphertext: inner.text('ciphertext'),
        keyReference: inner.text('keyReference'),
      }
      inner.end()
      ops.push({ action: 'put', path, sealed: content })
    }
  }
  for (const path of fields.texts('delete')) ops.push({ action: 'delete', path })
  const notBefore = fields.textOrNone('notBefore')
  const stages = fields.texts('stages')
  const activate = fields.textOrNone('activate')
  if (activate !== undefined && activate !== 'auto' && activate !== 'manual') {
    throw badInput('activate must be auto or manual.')
  }
  const request: ChangeRequest = {
    ops,
    ...fields.givenTexts(['title', 'reason', 'ticket', 'open', 'use', 'sponsor']),
    asserts: assertsOf(fields.any('asserts')),
    dependsOn: fields.texts('dependsOn'),
    ...(notBefore !== undefined && { notBefore: parseMomentInFile(notBefore, nowMs) }),
    ...(stages.length !== 0 && { stages: stages.map(parseStage) }),
    ...definedFields({ activate }),
    ...endOf(fields.textOrNone('for')),
    ...rollbackIn(fields.any('rollback')),
    ...provenanceOf(fields.any('provenance')),
  }
  fields.end()
  return request
}

/** A list of paths (the revision is looked up), or a mapping of paths to revisions. */
function assertsOf(value: Json | undefined): ChangeRequest['asserts'] {
  if (value === undefined) return []
  if (Array.isArray(value)) {
    return (value as readonly Json[]).map((path) => {
      if (typeof path !== 'string') throw badInput('asserts must list paths.')
      return { path }
    })
  }
  const fields = new DocumentFields(value, 'asserts')
  return fields.names().map((path) => ({ path, modRevision: fields.whole(path) }))
}

function rollbackIn(value: Json | undefined): Pick<ChangeRequest, 'rollback'> {
  if (value === undefined) return {}
  // Passed on unchanged: the nodes decode and check it.
  return { rollback: value as unknown as NonNullable<ProposeBody['rollback']> }
}

function provenanceOf(value: Json | undefined): Pick<ChangeRequest, 'provenance'> {
  if (value === undefined) return {}
  const fields = new DocumentFields(value, 'provenance')
  const provenance = fields.givenTexts(['model', 'promptDigest', 'tool'])
  fields.end()
  return { provenance }
}
