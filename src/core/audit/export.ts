import { isObject } from '../../base/unknown-json.js'
import { fromHex, toHex } from '../signing/base64.js'
import { encodeCanonical } from '../signing/canonical-json.js'
import { sha256 } from '../signing/hash.js'
import type { Json } from '../signing/json.js'
import { decodeLeaf } from './read-leaf.js'
import type { LeafFields, LeafType } from './leaf.js'
import { hashBytes, leafHash } from './merkle/hash.js'

/**
 * A leaf as exported to another system, with its index, its hash, and a hash chain over all leaves so far. The chain
 * lets a collector detect gaps and changes without a Merkle tree.
 */
export interface ExportedLeaf {
  readonly fields: LeafFields
  /** Index in the log, from 0. */
  readonly index: number
  /** The RFC 9162 leaf hash, in hex. */
  readonly leafHash: string
  /** The chain value in hex. See {@link chained}. */
  readonly chain: string
  /** Size of the signed tree that the leaf was read from. */
  readonly treeSize: number
  /** `fields.ts` in RFC 3339 format. */
  readonly time: string
}

export const chainStart = toHex(new Uint8Array(hashBytes))

/** Returns SHA-256(previous chain value || leaf hash), in hex. */
export function chained(before: string, leafHash: Uint8Array): string {
  return toHex(sha256(fromHex(before) ?? new Uint8Array(), leafHash))
}

function sentenceOf({ type, subj, actor, body }: LeafFields): string {
  const what = [body['title'], body['decision'], body['to'], body['message']]
  const said = what.find((text): text is string => typeof text === 'string')
  const sentence = `${type} ${subj} by ${actor}`
  return said === undefined ? sentence : `${sentence}: ${said}`
}

/** Renders the whole leaf as a JSON line, with three extra fields that make it verifiable. */
function jsonLine({ fields, index, leafHash: hash, chain }: ExportedLeaf): string {
  return jsonText({ index, leafHash: hash, chain, ...fields })
}

/** Characters that a terminal obeys, that reorder or hide text, or that a collector may take for the end of a line. */
const unprintable = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\p{Cs}]/gu

/** Shows each unprintable character as `\u{hex}`, as the command line does. */
function printable(text: string): string {
  return text.replace(unprintable, (one) => `\\u{${(one.codePointAt(0) ?? 0).toString(16)}}`)
}

/** JSON.stringify escapes only the first 32 control characters. The other escapes leave the value the same, too. */
function jsonText(value: object): string {
  return JSON.stringify(value).replace(unprintable, (one) =>
    one.replace(/[^]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`),
  )
}

export interface LineBefore {
  readonly index: number
  readonly chain: string
}

const beginning: LineBefore = { index: -1, chain: chainStart }

type CheckedLine =
  | { readonly kind: 'ok'; readonly line: LineBefore }
  /** `why` is a sentence fragment. */
  | { readonly kind: 'wrong'; readonly why: string }

/** `before` is null for the first line of a file, which may start in the middle of the log. */
export function checkJsonLine(text: string, before: LineBefore | null): CheckedLine {
  const line = fieldsIn(text)
  if (line === null) return wrong('it is not a line of an export')
  const { index, leafHash: said, chain, ...fields } = line
  if (typeof index !== 'number' || typeof said !== 'string' || typeof chain !== 'string') {
    return wrong('index, leafHash or chain is missing')
  }
  const bytes = encodeCanonical(fields as Json)
  const leaf = decodeLeaf(bytes)
  if (leaf.kind === 'refused') return wrong(`it is not a valid leaf: ${leaf.why}`)
  const hash = leafHash(bytes)
  if (toHex(hash) !== said) return wrong(`leaf ${index} was altered: its hash does not match`)
  const last = before ?? (index === 0 ? beginning : null)
  if (last === null) return { kind: 'ok', line: { index, chain } }
  if (index !== last.index + 1) {
    return wrong(`leaf ${index} comes directly after leaf ${last.index}`)
  }
  if (chained(last.chain, hash) === chain) return { kind: 'ok', line: { index, chain } }
  return wrong(`the chain breaks at leaf ${index}`)
}

function fieldsIn(text: string): Readonly<Record<string, unknown>> | null {
  try {
    const value: unknown = JSON.parse(text)
    return isObject(value) ? value : null
  } catch {
    return null
  }
}

function wrong(why: string): CheckedLine {
  return { kind: 'wrong', why }
}

const category = 3
const entityManagement = 3004

const create = { id: 1, name: 'Create' }
const update = { id: 3, name: 'Update' }
const enable = { id: 8, name: 'Enable' }
const otherId = 99

const activities: Readonly<Partial<Record<LeafType, typeof create>>> = {
  proposed: create,
  superseded: update,
  state: update,
  activated: enable,
  acknowledged: enable,
}

const informational = 1
const medium = 3
const success = 1
const failure = 2

/** Renders OCSF 1.3.0, class 3004 (Entity Management). Fields without a counterpart go into `unmapped`. */
function ocsfLine(leaf: ExportedLeaf, productVersion: string): string {
  const { fields, index, leafHash, chain, treeSize } = leaf
  const { type, subj, actor, ts, origin, body } = fields
  const activity = activities[type] ?? { id: otherId, name: type }
  const isRefused = type === 'refused'
  const [entityType = subj, uid = subj] = subj.split('/')
  const { title, revision } = body
  return jsonText({
    activity_id: activity.id,
    activity_name: activity.name,
    category_uid: category,
    class_uid: entityManagement,
    type_uid: entityManagement * 100 + activity.id,
    severity_id: isRefused ? medium : informational,
    status_id: isRefused ? failure : success,
    ...(isRefused && { status_code: body['code'], status_detail: body['message'] }),
    time: ts,
    message: sentenceOf(fields),
    metadata: {
      version: '1.3.0',
      product: { name: 'Countersign', vendor_name: 'Countersign', version: productVersion },
      log_name: origin,
      sequence: index,
      uid: leafHash,
    },
    actor: { user: { name: actor, uid: actor } },
    entity: {
      type: entityType,
      uid,
      ...(typeof title === 'string' && { name: title }),
      ...(typeof revision === 'number' && { version: String(revision) }),
    },
    unmapped: { index, leafHash, chain, treeSize, leaf: fields },
  })
}

const cefInformational = 3
const cefMedium = 5

/** ArcSight Common Event Format, version 0. */
function cefLine(leaf: ExportedLeaf, productVersion: string): string {
  const { fields, index, leafHash, chain, treeSize } = leaf
  const { type, subj, actor, ts, origin, cmdHash } = fields
  const severity = type === 'refused' ? cefMedium : cefInformational
  const head = ['Countersign', 'Countersign', productVersion, type, `${type} ${subj}`, severity]
  const extension = Object.entries({
    rt: ts,
    suser: actor,
    externalId: index,
    msg: sentenceOf(fields),
    cs1Label: 'leafHash',
    cs1: leafHash,
    cs2Label: 'chain',
    cs2: chain,
    cs3Label: 'origin',
    cs3: origin,
    cs4Label: 'subject',
    cs4: subj,
    cs5Label: 'command',
    cs5: cmdHash,
    cn1Label: 'treeSize',
    cn1: treeSize,
  })
  const pairs = extension.map(([name, value]) => `${name}=${extensionText(String(value))}`)
  return `CEF:0|${head.map((part) => headText(String(part))).join('|')}|${pairs.join(' ')}`
}

function headText(text: string): string {
  return oneLine(text).replace(/[\\|]/g, '\\$&')
}

function extensionText(text: string): string {
  const lines = text.replace(/[^\r\n]+/g, printable)
  return lines.replace(/[\\=]/g, '\\$&').replace(/\r/g, '\\r').replace(/\n/g, '\\n')
}

/** Facility "log audit". */
const facility = 13
const notice = 5
const warning = 4

/** The project has no enterprise number, so it uses 32473, which RFC 5612 reserves for examples. */
const elementId = 'leaf@32473'

const hostNameMax = 255

/** Renders an RFC 5424 message. */
function syslogLine(leaf: ExportedLeaf): string {
  const { fields, index, leafHash, chain, treeSize, time } = leaf
  const { type, subj, actor, origin } = fields
  const priority = facility * 8 + (type === 'refused' ? warning : notice)
  const element = Object.entries({ index, leafHash, chain, treeSize, subj, actor })
  const data = element.map(([name, value]) => `${name}="${valueText(String(value))}"`).join(' ')
  // The origin replaces the host name, because it is the same on every node of the cluster.
  const host = origin.slice(0, hostNameMax)
  const head = `<${priority}>1 ${time} ${host} countersign - ${type}`
  return `${head} [${elementId} ${data}] ${oneLine(sentenceOf(fields))}`
}

function valueText(text: string): string {
  return oneLine(text).replace(/["\\\]]/g, '\\$&')
}

function oneLine(text: string): string {
  return printable(text.replace(/[\r\n]+/g, ' '))
}

export interface ExportFormat {
  readonly line: (leaf: ExportedLeaf, productVersion: string) => string
  /**
   * Extracts the leaf's index from a line, so that an export can resume after it. User text cannot match, because each
   * format escapes at least one character of the pattern in values.
   */
  readonly index: RegExp
}

export const exportFormats = {
  jsonl: { line: jsonLine, index: /^\{"index":(\d+),/ },
  ocsf: { line: ocsfLine, index: /"unmapped":\{"index":(\d+),/ },
  cef: { line: cefLine, index: / externalId=(\d+) / },
  syslog: { line: syslogLine, index: /\[leaf@32473 index="(\d+)"/ },
} as const satisfies Readonly<Record<string, ExportFormat>>
