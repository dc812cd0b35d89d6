/**
 * Codec for the payload of a Raft entry of kind `command` (proto/countersign/v1/log.proto, format 1).
 *
 * Decoding has three outcomes, the same on every node:
 * - a command;
 * - malformed bytes, which change nothing and are evidence against the leader;
 * - a format or field of a newer build. The node halts, because another node may understand it.
 */
import { CountersignError } from '../base/errors.js'
import type { Command } from '../core/state-machine/index.js'
import { present } from './api/field-checks.js'
import {
  countersign,
  decodeBytes,
  encodeBytes,
  envelopeFromWire,
  envelopeToWire,
  malformed,
  ownBytes,
  peekVarint,
} from './protobuf.js'

const { LogCommand } = countersign.v1

export const logFormat = 1

/** A build that lacks `featureLevel` halts at the entry. */
export function encodeCommand(command: Command, featureLevel?: number): Uint8Array {
  const head = { format: logFormat, ...(featureLevel !== undefined && { featureLevel }) }
  switch (command.kind) {
    case 'submit':
      return encodeBytes(LogCommand, {
        submit: {
          envelope: envelopeToWire(command.envelope),
          detached: [...command.detached],
        },
        ...head,
      })
    case 'tick':
      return encodeBytes(LogCommand, {
        ...head,
        tick: { stamps: command.stamps.map(envelopeToWire) },
      })
    case 'checkpoint':
      return encodeBytes(LogCommand, { ...head, checkpoint: command.note })
    case 'undecodable':
      throw new CountersignError('INTERNAL', 'A command that was not decoded is never written.')
  }
}

/** Throws VERSION_UNKNOWN for a newer format or a level above `levelMax`. Malformed bytes give `undecodable`. */
export function decodeCommand(bytes: Uint8Array, levelMax = Infinity): Command {
  // Check the format first, because a newer one may give the other fields another meaning.
  const format = peekVarint(bytes, 1)
  if (format !== undefined && format > logFormat) throw newerBuild(`format ${format}`)
  try {
    return decodeFormat1(bytes, levelMax)
  } catch (error) {
    if (error instanceof CountersignError && error.code === 'MALFORMED_REQUEST') {
      return { kind: 'undecodable', reason: error.message }
    }
    throw error
  }
}

function decodeFormat1(bytes: Uint8Array, levelMax: number): Command {
  const wire: countersign.v1.LogCommand.$Shape = decodeBytes(LogCommand, bytes, 'The log entry', {
    keepUnknown: true,
  })
  if (wire.format !== logFormat) throw malformed('The log entry has no format')
  if (hasUnknownField(wire)) throw newerBuild('an unknown field')
  const level = wire.featureLevel ?? 0
  if (level > levelMax) throw newerBuild(`feature level ${level}`)
  switch (wire.command) {
    case 'submit':
      return {
        kind: 'submit',
        envelope: envelopeFromWire(
          present(wire.submit.envelope, 'The submitted message has no envelope'),
        ),
        detached: (wire.submit.detached ?? []).map(ownBytes),
      }
    case 'tick': {
      const stamps = (wire.tick.stamps ?? []).map(envelopeFromWire)
      return { kind: 'tick', stamps }
    }
    case 'checkpoint':
      return { kind: 'checkpoint', note: ownBytes(wire.checkpoint) }
    case undefined:
      throw malformed('The log entry holds no command')
  }
}

/** Fields are only ever added, so an unknown one was written by a newer build. */
function hasUnknownField(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return false
  if (Array.isArray(value)) return value.some(hasUnknownField)
  if ('$unknowns' in value && value.$unknowns !== undefined) return true
  return Object.values(value).some(hasUnknownField)
}

function newerBuild(what: string): CountersignError {
  return new CountersignError(
    'VERSION_UNKNOWN',
    `The log holds an entry with ${what}, which a newer build wrote. Start that build.`,
    { details: { logFormat } },
  )
}
