/** Rates layouts apart from settings: their entries are no values, but they can move settings and change their types. */
import { isLayoutPath, parseLayout } from '../../core/approval/index.js'
import { layoutEffects, type LayoutEffect } from '../layouts/index.js'
import type { JsonObject } from '../../core/signing/index.js'
import { isSame, type RiskEdit, type Finding, type Subject } from './subject.js'

/** Any other value at the path of a layout is rated like a setting. */
const isLayoutEdit = ({ path, after }: RiskEdit): boolean =>
  isLayoutPath(path) && (after === undefined || parseLayout(after) !== undefined)

/** The subject as the analyses of settings see it. */
export function withoutLayouts(subject: Subject): Subject {
  const settings = known.get(subject) ?? settingsOnly(subject)
  known.set(subject, settings)
  return settings
}

/** The rules and the basis share what they compute for one subject. */
const known = new WeakMap<Subject, Subject>()

function settingsOnly(subject: Subject): Subject {
  const { edits, configuration } = subject
  return {
    ...subject,
    edits: edits.filter((edit) => !isLayoutEdit(edit)),
    configuration: {
      valueAt: (path) => configuration.valueAt(path),
      *under(prefix) {
        for (const entry of configuration.under(prefix)) if (!isLayoutPath(entry[0])) yield entry
      },
    },
  }
}

const firstMatch = 'Check whether a reader takes the first match, as with routes and access rules.'

/** No message has a name from a layout, because not every reader of a report may read that. */
const findings = {
  reordered: {
    ruleId: 'order.names',
    severity: 'medium',
    message: 'Names that exist already get another order (see the diff)',
    advice: firstMatch,
  },
  inserted: {
    ruleId: 'order.names',
    severity: 'low',
    message: 'A new name comes in front of others (see the diff)',
    advice: firstMatch,
  },
  moved: {
    ruleId: 'layout.name',
    severity: 'medium',
    message: 'A layout moves or renames a setting (see the diff)',
    advice: 'Check that readers still find it. Otherwise they use their default.',
  },
  retyped: {
    ruleId: 'layout.type',
    severity: 'medium',
    message: 'A layout changes how a setting is written in files (see the diff)',
    advice: 'Check that readers expect this type.',
  },
  unread: {
    ruleId: 'layout.unread',
    severity: 'medium',
    message: 'Not all settings under this layout could be compared',
    advice: 'Read the changes of the layout itself in the diff.',
  },
} as const satisfies Readonly<Record<string, Finding>>

export function findLayoutEffects({ edits, around }: Subject): readonly Finding[] {
  if (around === undefined) return []
  const found = new Map<string, Finding>()
  const add = (path: string, finding: Finding): void => {
    found.set(`${path} ${finding.ruleId} ${finding.severity}`, { ...finding, path })
  }
  for (const effect of layoutEffects(edits, around.values)) {
    const finding = findingOf(effect)
    if (finding !== undefined) add(effect.cause, finding)
  }
  for (const { path } of edits)
    if (around.isPartial && isLayoutPath(path)) add(path, findings.unread)
  return [...found.values()]
}

function findingOf(effect: LayoutEffect): Finding | undefined {
  const { kind, before, after, cause } = effect
  if (kind === 'reordered' || kind === 'inserted') return findings[kind]
  if (kind === 'appended' || kind === 'unsorted') return undefined
  if (kind === 'idle')
    return hasSwappedNames(effect.before, effect.after) ? findings.reordered : undefined
  const finding = kind === 'name' ? findings.moved : findings.retyped
  if (before !== undefined && !isSame(before, after)) return finding
  // A setting that comes with its layout is as its file has it. One that meets an older layout may surprise its author.
  const maySurprise = !isLayoutPath(cause) && (kind === 'bare' || before === undefined)
  return maySurprise ? { ...finding, severity: 'low' } : undefined
}

/** Names that both orders list may exist unseen, inside a sealed value. */
function hasSwappedNames(before: JsonObject, after: JsonObject): boolean {
  return Object.entries(before).some(([place, old]) => {
    const now = after[place]
    if (!Array.isArray(old) || !Array.isArray(now)) return false
    const inOld = new Set(old)
    const inNow = new Set(now)
    return !isSame(
      old.filter((name) => inNow.has(name)),
      now.filter((name) => inOld.has(name)),
    )
  })
}
