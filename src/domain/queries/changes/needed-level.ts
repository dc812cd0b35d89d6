/** A lower feature level refuses what it does not know in many words, such as "unknown field". Callers get one error. */
import {
  isSystemPath,
  decodeBody,
  decodeDocuments,
  featureLevelMax,
} from '../../../core/approval/index.js'
import type { Envelope } from '../../../core/signing/index.js'
import type { Refusal } from '../../../base/errors.js'
import type { Command } from '../../../core/state-machine/commands.js'
import { levelTooLow } from '../../wording/index.js'

/** Returns null unless the message was refused for a form that the newest level accepts. */
export function withNeededLevel(level: number, command: Command, refusal: Refusal): Refusal | null {
  if (level >= featureLevelMax || command.kind !== 'submit') return null
  const { code, details } = refusal
  // No level accepts a later version of a body.
  if (code === 'FEATURE_LEVEL') return details?.['field'] === 'v' ? null : levelTooLow(level)
  if (code !== 'BODY_INVALID' && code !== 'TOO_LARGE') return null
  const { envelope } = command
  const isTooEarly = !isWellFormed(envelope, level) && isWellFormed(envelope, featureLevelMax)
  return isTooEarly ? levelTooLow(level) : null
}

function isWellFormed(envelope: Envelope, level: number): boolean {
  const decoded = decodeBody(envelope, level)
  if (decoded.kind === 'refused') return false
  if (decoded.signed.word !== 'propose') return true
  const documents = decoded.signed.body.ops.filter(({ path }) => isSystemPath(path))
  return decodeDocuments(documents, level).kind === 'ok'
}
