/**
 * What belongs to a later feature level. A build knows the names of what comes, so that
 * it can say FEATURE_LEVEL and not "unknown field"; judging by the level committed at the entry's
 * index keeps every log valid under every later build.
 *
 * What each level brings: docs/protocol.md#approval-model.
 */
import { refusal, type Refusal } from '../../base/errors.js'
import type { Json, JsonObject, PayloadWord, SignatureForms } from '../../signing/index.js'
import { isObject } from '../forms/shape.js'
import type { ChangeKind } from '../types.js'

/** Where the committed level stands in the config tree. */
export const featureLevelPath = '/sys/cluster/featureLevel'

/** Written once each time that people set log time back, to the time that it has gone on from. */
export const clockPath = '/sys/cluster/clock'

/** The highest level that this build knows. */
export const featureLevelMax = 11

/** Changes of kind `emergency`, with their ratification. */
export const levelOfEmergencies = 6

/** Detectors judge nodes; `/sys/cluster/autopilot` says what follows. */
export const levelOfHealing = 7

/** Signals that tell their samples apart by unit. */
export const levelOfUnits = 7

/** From this level on it weakens a cluster to blind what watches changes. */
export const levelOfGuardedWatch = 7

/** Changes that come with proof from another cluster. */
export const levelOfFederation = 8

/** What is sealed for services is judged, and services have recipients. */
export const levelOfSealing = 8

/** `/sys/readers/` closes paths to all but those whom it names. */
export const levelOfReaders = 8

/** People may set log time back. */
export const levelOfClock = 9

/** Humans sign with passkeys and security keys, and a rule can ask for keys that cannot be copied. */
export const levelOfAuthenticators = 10

/** One key can neither get around the quorum nor block it, and people have accounts in other systems. */
export const levelOfSafeguards = 11

/** Which signatures apply reads in proofs. What it says of a longer one is recorded, so it stays as it was. */
export function signatureFormsAt(level: number): SignatureForms {
  return level < levelOfAuthenticators ? 'plain' : 'any'
}

const levelOfWord: Partial<Record<PayloadWord, number>> = {
  recover: 3,
  risk: 4,
  rollback: 5,
  detect: 6,
  ratify: levelOfEmergencies,
  stage: 7,
}

const levelOfKind: Partial<Record<ChangeKind, number>> = {
  schema: 5,
  rollback: 5,
  emergency: levelOfEmergencies,
}

const levelOfProposeField: Readonly<Record<string, number>> = {
  deploy: 4,
  target: 5,
  stages: 7,
  origin: levelOfFederation,
  requestedBy: levelOfSafeguards,
}

const levelOfOpField: Readonly<Record<string, number>> = { schemaId: 5 }

export function laterWord(word: PayloadWord, level: number): Refusal | null {
  return above(`messages of type ${word}`, levelOfWord[word], level)
}

/** Body version 1 is the only one so far; which level brings the next is not known here. */
export function laterVersion(body: JsonObject, level: number): Refusal | null {
  const version = body['v']
  if (typeof version !== 'number' || version <= 1) return null
  return refusal(
    'FEATURE_LEVEL',
    `body version ${version} is above the committed feature level ${level}`,
    { level, field: 'v' },
  )
}

export function laterKind(kind: ChangeKind, level: number): Refusal | null {
  return above(`changes of kind ${kind}`, levelOfKind[kind], level)
}

/** A detector that speaks of a node and not of a change. */
export function laterDetection(body: JsonObject, level: number): Refusal | null {
  return Object.hasOwn(body, 'node') ? above('detections about nodes', levelOfHealing, level) : null
}

/** Looks at raw JSON, before its shape is judged. */
export function laterProposeField(body: JsonObject, level: number): Refusal | null {
  const kind = body['kind']
  if (kind === 'schema' || kind === 'rollback' || kind === 'emergency') {
    const fault = laterKind(kind, level)
    if (fault !== null) return fault
  }
  for (const name of Object.keys(body)) {
    const fault = aboveField(name, levelOfProposeField, level)
    if (fault !== null) return fault
  }
  const rollback = body['rollback']
  const inverse = rollback !== undefined && isObject(rollback) ? rollback['ops'] : undefined
  return laterOpField(body['ops'], level) ?? laterOpField(inverse, level)
}

function laterOpField(ops: Json | undefined, level: number): Refusal | null {
  if (!Array.isArray(ops)) return null
  for (const op of ops as readonly unknown[]) {
    if (typeof op !== 'object' || op === null) continue
    for (const name of Object.keys(op)) {
      const fault = aboveField(name, levelOfOpField, level)
      if (fault !== null) return fault
    }
  }
  return null
}

function aboveField(
  name: string,
  levels: Readonly<Record<string, number>>,
  level: number,
): Refusal | null {
  return Object.hasOwn(levels, name) ? above(`the field ${name}`, levels[name], level) : null
}

export function above(what: string, needed: number | undefined, level: number): Refusal | null {
  if (needed === undefined || needed <= level) return null
  return refusal('FEATURE_LEVEL', `${what}: needs feature level ${needed}, committed is ${level}`, {
    needed,
    level,
  })
}
