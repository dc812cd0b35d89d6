/** Reads, writes and presents the document that starts a restored cluster, with the signatures collected so far. */
import path from 'node:path'
import {
  decodeRecovery,
  predates,
  readOldCluster,
  restoreName,
  type GenesisNode,
  type OldCluster,
  type RecoverBody,
} from '../../core/approval/index.js'
import type { RestoreDocument } from '../../core/audit/receipt/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { nodeCode } from '../../domain/review/index.js'
import {
  asJson,
  encodeCanonical,
  jointFromJson,
  jointToJson,
  messageDigest,
  payloadType,
  shortCode,
  type JointEnvelope,
} from '../../core/signing/index.js'
import { readDocument } from '../../domain/formats/index.js'
import { badInput, unlessRefused } from '../../base/failures.js'
import { jsonText } from '../provisioning/index.js'
import { replaceFile } from '../../base/replace-file.js'
import { lengthText, timeText } from '../../base/time-text.js'
import { shortId } from '../../base/short-id.js'
import { firstFew } from '../../base/wording.js'
import type { StandingAtRestore } from './standing-at-restore.js'

interface RestoreFile extends RestoreDocument {
  readonly file: string
}

export const restoreFileOf = ({ directory }: { readonly directory: string }): string =>
  path.join(directory, 'restore.json')

export function unsigned(body: RecoverBody): JointEnvelope {
  const bytes = encodeCanonical(asJson(body))
  return { type: payloadType('recover'), body: bytes, signatures: [] }
}

export async function writeRestoreFile(file: string, signed: JointEnvelope): Promise<void> {
  await replaceFile(file, jsonText(jointToJson(signed)))
}

export async function readRestoreFile(file: string): Promise<RestoreFile> {
  const signed = jointFromJson(await readDocument(file))
  if (signed.kind === 'refused') {
    throw badInput(
      `${file}: ${signed.why}.`,
      'Use the file that `countersign restore prepare` wrote.',
    )
  }
  const { body } = unlessRefused(decodeRecovery(signed.value))
  return { file, signed: signed.value, body, name: restoreName(signed.value, body) }
}

/** What the signer can rely on. The document's own `at` and `logTime` can be forged by its preparer. */
interface Known {
  readonly nowMs: number
  /** The log time after replaying the audit log. Absent if the state was not verified. */
  readonly replayedMs?: number
  /** Absent if the state was not read. */
  readonly standing?: StandingAtRestore
  /** Leaves out the keys and hashes, which no person compares: the fingerprints cover them. */
  readonly isBrief?: boolean
}

/** Returns the text that people review before they sign a restore. Unless it is brief, it covers every field of the document. */
export function restoreLines(
  body: RecoverBody,
  signed: JointEnvelope,
  { nowMs, replayedMs = body.logTime, standing, isBrief = false }: Known,
): readonly string[] {
  const { epoch, revision, logTime, size, at, nodes, featureLevel, index, term } = body
  const { reason, old } = readOldCluster(body.reason)
  const lostFrom = Math.min(logTime, replayedMs)
  const lostSeconds = Math.max(0, Math.round((nowMs - lostFrom) / 1000))
  return [
    `Restore of ${escapeLine(body.origin.split('/')[0] ?? '')}, epoch ${epoch}: ${escapeLine(reason)}`,
    `  kind          ${old === 'lives' ? 'DRILL: it counts only in its own folder' : 'REAL, not a drill: production can change over to it for good'}`,
    `  restored to   index ${revision}, ${exactTime(logTime)} (${size} audit log entries)`,
    `  LOST          all that took effect in the ${lengthText(lostSeconds) || '0s'} from ${timeText(lostFrom)} to now, by this computer's clock`,
    '                also redactions, read restrictions and making the cluster private: the new nodes make what they hid readable',
    '  UNDONE        all revocations since then, of keys, people and deployments: repeat them first',
    `  prepared      ${exactTime(at)}`,
    '  closed        all open changes; propose them again if they are still needed',
    '  ended         the pre-approved rollbacks of earlier changes; use `rollback --propose`',
    ...(predates(featureLevel, 'safeguards')
      ? [
          '  UNSETTLED     unfinished rollouts and unratified emergencies stop edges; settle them at once',
        ]
      : [
          ...listed(
            '  ROLLED BACK   all rollouts that had not reached everybody, even if they have finished since',
            standing?.rollouts.map(
              ({ changeId, paths }) => `${shortId(changeId)} ${firstFew(paths, namedPathsMax)}`,
            ),
          ),
          '  kept          unratified emergencies; at their deadline they raise an alarm, and stay',
        ]),
    ...(predates(featureLevel, 'standingApprovals') ? [] : standingLines(standing)),
    ...nodes.flatMap((node, n) => nodeLines(node, n === 0 ? 'new nodes' : '', isBrief)),
    '  removed       all old nodes; their ids cannot be used again',
    `  old nodes     ${old === null ? 'the document says nothing about them' : oldNodesText[old]}`,
    ...(isBrief
      ? [
          "  not shown     the nodes' keys, and the ids, hashes and position of the log; --verbose prints them",
        ]
      : [
          `  cluster id    ${body.clusterId}`,
          `  old log       ${escapeLine(body.origin)}`,
          `  its root      ${body.root}`,
          `  state root    ${body.post}`,
          `  begins at     index ${index}, term ${term}, feature level ${featureLevel}`,
        ]),
    `  name          ${restoreName(signed, body)}`,
    `  fingerprint   ${shortCode(messageDigest(payloadType('recover'), signed.body))}`,
  ]
}

const namedPathsMax = 5

/** `names` is undefined if the state was not read. The head then stands alone. */
function listed(head: string, names: readonly string[] | undefined): readonly string[] {
  if (names?.length === 0) return []
  return [head, ...(names ?? []).map((name) => ' '.repeat(18) + escapeLine(name))]
}

function standingLines(standing: StandingAtRestore | undefined): readonly string[] {
  return [
    ...listed(
      '  SUSPENDED     all standing approvals, kill switches too, until they are renewed and approved',
      standing?.suspended,
    ),
    ...listed(
      '  PERMANENT     all temporary values that still run: they stay until you change them',
      standing?.kept,
    ),
  ]
}

function nodeLines(node: GenesisNode, label: string, isBrief: boolean): readonly string[] {
  const { id, address, role, owner, incarnation, nodeKey, logKey, cosignerKey } = node
  return [
    `  ${label.padEnd(14)}${id} at ${address}${role === 'learner' ? ' (learner)' : ''}, owner ${escapeLine(owner)}`,
    ...Object.entries({
      fingerprint: nodeCode(node),
      ...(!isBrief && {
        incarnation,
        'node key': nodeKey,
        'log key': logKey,
        cosigner: cosignerKey,
      }),
    }).map(([name, value]) => `${' '.repeat(18)}${name.padEnd(13)}${escapeLine(value)}`),
  ]
}

function exactTime(ms: number): string {
  return timeText(ms).replace(/Z$/, `.${String(ms % 1000).padStart(3, '0')}Z`)
}

/** This statement is signed with the document, and old nodes act on it (docs/operating/backup.md). */
const oldNodesText: Readonly<Record<OldCluster, string>> = {
  gone: 'declared GONE; any that still runs SHUTS DOWN when it learns of this restore',
  silent: 'none answered; any that comes back SHUTS DOWN when it learns of this restore',
  lives: 'keep running; this is a drill and does not affect them',
}

export function restoreJson(body: RecoverBody, signed: JointEnvelope): object {
  const { epoch, revision, logTime, at, nodes, index } = body
  const { reason, old } = readOldCluster(body.reason)
  return {
    epoch,
    reason,
    oldCluster: old,
    revision,
    logTime,
    at,
    begins: index,
    nodes: nodes.map(({ id }) => id),
    name: restoreName(signed, body),
    digest: messageDigest(signed.type, signed.body),
    signatures: signed.signatures.map(({ keyId }) => keyId),
  }
}
