/** The document that begins the restored cluster, with the signatures that it has so far. */
import path from 'node:path'
import {
  decodeRecovery,
  readOldCluster,
  type OldCluster,
  type RecoverBody,
} from '../../approval/index.js'
import { CountersignError } from '../../base/errors.js'
import {
  encodeCanonical,
  jointFromJson,
  jointToJson,
  messageDigest,
  payloadType,
  shortCode,
  type JointEnvelope,
  type Json,
} from '../../signing/index.js'
import { readDocument } from '../documents/read-document.js'
import { badInput } from '../failures.js'
import { jsonText } from '../founding/material.js'
import { replaceFile } from '../replace-file.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { lengthText, timeText } from '../time.js'

interface RestoreFile {
  readonly file: string
  readonly signed: JointEnvelope
  readonly body: RecoverBody
}

export const restoreFileOf = ({ directory }: Pick<Session, 'directory'>): string =>
  path.join(directory, 'restore.json')

export function unsigned(body: RecoverBody): JointEnvelope {
  const bytes = encodeCanonical(body as unknown as Json)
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
  const decoded = decodeRecovery(signed.value)
  if (decoded.kind === 'refused') throw CountersignError.fromRefusal(decoded.refusal)
  return { file, signed: signed.value, body: decoded.body }
}

/** What people have to know before they sign a restore. */
export function restoreLines(body: RecoverBody, signed: JointEnvelope): readonly string[] {
  const { epoch, revision, logTime, size, at, nodes } = body
  const { reason, old } = readOldCluster(body.reason)
  const lostSeconds = Math.max(0, Math.round((at - logTime) / 1000))
  return [
    `Restore of ${escapeLine(body.origin.split('/')[0] ?? '')}, epoch ${String(epoch)}: ${escapeLine(reason)}`,
    `  restored to   revision ${String(revision)}, ${timeText(logTime)} (${String(size)} audit log entries)`,
    `  LOST          all that took effect in the ${lengthText(lostSeconds) || '0s'} from then to ${timeText(at)}`,
    '  closed        all open changes; propose them again if they are still needed',
    ...nodes.map(
      ({ id, address, role }, n) =>
        `  ${n === 0 ? 'new nodes' : '         '}     ${id} at ${address}${role === 'learner' ? ' (learner)' : ''}`,
    ),
    '  removed       all old nodes; their ids cannot be used again',
    ...(old === null ? [] : [`  old nodes     ${oldNodesText[old]}`]),
    `  short code    ${shortCode(messageDigest(payloadType('recover'), signed.body))}`,
  ]
}

/** It is signed with the rest: an old node believes it (docs/operating.md#backup-and-restore). */
const oldNodesText: Readonly<Record<OldCluster, string>> = {
  gone: 'declared GONE; any that still runs SHUTS DOWN when it learns of this restore',
  silent: 'none answered; any that comes back SHUTS DOWN when it learns of this restore',
  lives: 'keep running; this is a drill and does not affect them',
}

export function restoreJson(body: RecoverBody, signed: JointEnvelope): object {
  const { epoch, revision, logTime, at, nodes, index } = body
  const { reason, old } = readOldCluster(body.reason)
  return {
    ...{ epoch, reason, oldCluster: old, revision, logTime, at, begins: index },
    nodes: nodes.map(({ id }) => id),
    digest: messageDigest(signed.type, signed.body),
    signatures: signed.signatures.map(({ keyId }) => keyId),
  }
}
