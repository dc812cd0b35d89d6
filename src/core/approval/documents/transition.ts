/** Applies a change's documents to a state and checks them. The rules for each kind are in that kind's file. */
import type { Refusal } from '../../../base/errors.js'
import { decodeBody } from '../bodies/decode-body.js'
import { durationMs } from '../forms/duration.js'
import { invalid } from '../forms/shape.js'
import { wrapTables, copyTables, type Governed } from '../governed.js'
import type { Readers, Rule } from './types.js'
import type { Id } from '../types.js'
import type { Deadlines, DecodedAck, WeakeningContext, Succession, Watch } from './document-kind.js'
import { rowOf, type GovernedDocument } from './registry.js'
import { featureLevelMax } from '../bodies/features.js'

/** Returns the state with these documents written or deleted. */
export function overlay(before: Governed, documents: readonly GovernedDocument[]): Governed {
  const tables = copyTables(before)
  for (const { kind, name, value } of documents) {
    // The other kinds do not affect approval.
    if (!Object.hasOwn(tables, kind)) continue
    const table = tables[kind as keyof typeof tables] as Map<string, unknown>
    if (value === 'deleted') table.delete(name)
    else table.set(name, value)
  }
  return wrapTables(tables)
}

interface SuccessionInput extends Omit<Succession, 'decodeAck'> {
  readonly documents: readonly GovernedDocument[]
}

/** Checks that each document may replace the previous one. Fails with BODY_INVALID and the field. */
export function checkSuccession({ documents, ...input }: SuccessionInput): Refusal | null {
  const decodeAck: Succession['decodeAck'] = (envelope): DecodedAck => {
    const decoded = decodeBody(envelope, input.featureLevel)
    if (decoded.kind === 'refused') return decoded
    const { word, body } = decoded.signed
    if (word === 'ack') return { kind: 'ok', body }
    return { kind: 'refused', refusal: invalid('type', 'is not ack') }
  }
  for (const { kind, name, value } of documents) {
    const fault = rowOf(kind).mayFollow(value, name, { ...input, decodeAck })
    if (fault !== null) return fault
  }
  return null
}

interface WeakeningInput {
  readonly before: Governed
  readonly documents: readonly GovernedDocument[]
  /** The newest, if omitted. */
  readonly featureLevel?: number
  /** The default deadlines from genesis. */
  readonly defaults: Pick<Deadlines, 'open' | 'use'>
  /** May be omitted if the documents are only people, keys, groups and policies. */
  readonly readers?: ReadonlyMap<Id, Readers>
  readonly standing?: WeakeningContext['standing']
  /** Likewise optional. Also absent below the feature level at which reduced monitoring counts as weakening. */
  readonly watch?: Omit<Watch, 'watched'>
}

/** Reports whether a document loosens a restriction, in which case the current rules' `weakeningDelay` applies. */
export function isWeakening({ before, documents, ...input }: WeakeningInput): boolean {
  const rules = [...before.policies()].flatMap(({ document }) => document.rules)
  const context: WeakeningContext = {
    before,
    featureLevel: input.featureLevel ?? featureLevelMax,
    deadlines: { ...input.defaults, loosest: loosestDeadlines(rules, documents, input.defaults) },
    readers: input.readers ?? new Map(),
    standing: input.standing ?? new Map(),
    ...(input.watch !== undefined && {
      watch: {
        signals: input.watch.signals,
        services: input.watch.services,
        watched: new Set(rules.flatMap(({ bake }) => bake?.watch ?? [])),
      },
    }),
  }
  return documents.some(({ kind, name, value }) => rowOf(kind).weakens(value, name, context))
}

function loosestDeadlines(
  current: readonly Rule[],
  documents: readonly GovernedDocument[],
  { open, use }: Pick<Deadlines, 'open' | 'use'>,
): Pick<Deadlines, 'open' | 'use'> {
  const written = documents.flatMap((one) =>
    one.kind === 'policy' && one.value !== 'deleted' ? one.value.rules : [],
  )
  for (const rule of [...current, ...written]) {
    if (rule.open !== undefined && durationMs(rule.open) > durationMs(open)) open = rule.open
    if (rule.use !== undefined && durationMs(rule.use) > durationMs(use)) use = rule.use
  }
  return { open, use }
}
