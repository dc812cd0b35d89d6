/**
 * Finds the paths of an import that have plain-text secrets, and masks those for output.
 * More people read a terminal or a pipeline's log than the file itself.
 */
import { boundMark, emptyLayout, isLayoutPath, parseLayout } from '../../../core/approval/index.js'
import {
  isIndirect,
  isPlaceholder,
  hasSubstitution,
  plainSecretsIn,
  readReport,
  type PlainWrite,
} from '../../../domain/risk/index.js'
import { addsSecret, isAboutSecret, possibleSecretsIn } from '../../../domain/risk/secrets.js'
import { asJson, type Json, type JsonObject } from '../../../core/signing/index.js'
import type { DiffView } from '../../../domain/queries/index.js'
import {
  editNeighbours,
  type Neighbour,
  type ShownDiff,
} from '../../../domain/differences/index.js'
import { listOfPart } from '../../../domain/formats/index.js'

/**
 * Returns the paths whose new value contains a secret. `reports` are the nodes' risk reports, which know more formats.
 */
export function pathsWithSecrets(
  diff: readonly DiffView[],
  reports: readonly (Json | null)[] = [],
): ReadonlySet<string> {
  const findings = reports.flatMap((report) => readReport(report)?.findings ?? [])
  const reported = new Set(findings.filter(isAboutSecret).map((finding) => finding.path))
  const found = diff.filter(
    ({ path, after }) =>
      reported.has(path) ||
      possibleSecretsIn(path, valueOf(after)).size > 0 ||
      plainSecretsIn(path, valueOf(after) ?? null).size > 0,
  )
  return new Set(found.map(({ path }) => path))
}

/** Some secrets show only in a whole value. */
export function isNewSecret({ path, before, after }: DiffView): boolean {
  return after?.kind === 'value' && addsSecret(path, after.value, valueOf(before))
}

/** Returns true for what a file has in the place of a secret: a reference, a placeholder, or nothing. */
export function standsForSecret(value: Json): boolean {
  if (typeof value === 'object') return Object.values<Json>(value ?? {}).every(standsForSecret)
  if (typeof value !== 'string') return false
  const text = value.trim()
  const inUrl = /^[\w+:]{1,40}\/\/[^\s/:@]*:([^\s/@]*)@/.exec(text)?.[1]
  if (text === '' || inUrl === '' || isPlaceholder(inUrl ?? text)) return true
  if (plainSecretsIn('', text).size > 0) return false
  // A URL or a connection string without a reference in it can be the secret itself, as that of a webhook is.
  const isAddress = /^https?:|:\/\/.{0,400}@|(password|pwd)=/i.test(text)
  return isAddress ? hasSubstitution(text) : isIndirect(text)
}

/** A path or a word in brackets may be a random secret all the same. A variable, or nothing, is none. */
export function isSurelyNoSecret(value: Json): boolean {
  if (typeof value === 'object') return Object.values<Json>(value ?? {}).every(isSurelyNoSecret)
  return typeof value === 'string' && (value.trim() === '' || hasSubstitution(value))
}

/** Returns the paths at which the nodes' risk reports name a secret. A text that only looks random does not count. */
export function reportedSecrets(reports: readonly (Json | null)[]): ReadonlySet<string> {
  const findings = reports.flatMap((report) => readReport(report)?.findings ?? [])
  return new Set(
    findings.flatMap(({ ruleId, path }) => (ruleId === 'security.secret' ? (path ?? []) : [])),
  )
}

/** Masks secrets in both the old and the new values. `secrets` comes from {@link pathsWithSecrets}. */
export function maskSecrets(
  diff: readonly DiffView[],
  secrets: ReadonlySet<string> = new Set(),
  notSecret: ReadonlySet<string> = new Set(),
): readonly DiffView[] {
  const shown = maskWrites(diff, secrets).map((item, at) =>
    notSecret.has(item.path) ? (diff[at] ?? item) : item,
  )
  return editNeighbours(shown, (neighbours) => neighbours.map(maskNeighbour))
}

/** Hides the file's values that an import would seal, however they look. */
export function maskSealed(
  diff: readonly DiffView[],
  secrets: ReadonlySet<string>,
): readonly DiffView[] {
  const after = { kind: 'value', value: '(new secret)' } as const
  return diff.map((item) => (wouldBeSealed(item, secrets) ? { ...item, after } : item))
}

/** A layout repeats some plain values, so one that is only compared must know which of them would be sealed. */
export function asSealed(
  diff: readonly DiffView[],
  secrets: ReadonlySet<string>,
): readonly DiffView[] {
  const after = { kind: 'sealed', ciphertext: '', keyReference: '' } as const
  return diff.map((item) => (wouldBeSealed(item, secrets) ? { ...item, after } : item))
}

const wouldBeSealed = ({ path, before, after }: DiffView, secrets: ReadonlySet<string>): boolean =>
  after !== undefined &&
  (before?.kind === 'sealed' || secrets.has(path) || listOfPart(path) !== undefined)

function maskNeighbour(neighbour: Neighbour): Neighbour {
  const written = [{ path: neighbour.path, modRevision: 0, after: neighbour.content }]
  const [shown] = maskWrites(written, pathsWithSecrets(written))
  return { ...neighbour, content: shown?.after ?? neighbour.content }
}

function maskWrites(diff: readonly DiffView[], secrets: ReadonlySet<string>): readonly DiffView[] {
  return diff.map((given) => {
    const item = isLayoutPath(given.path) ? withMaskedMarks(given, secrets) : given
    const { path, before, after } = item
    const old = possibleSecretsIn(path, valueOf(before))
    const now = possibleSecretsIn(path, valueOf(after))
    // A node reported a secret in a format that is not known here, so every scalar of the value is masked.
    const isWhole = secrets.has(path) && now.size === 0
    if (old.size === 0 && now.size === 0 && !isWhole) return item
    const isNew = (one: Scalar): boolean => before !== undefined && !old.has(one)
    return {
      ...item,
      ...(before !== undefined && {
        before: masked(before, (one) => (isWhole || old.has(one) ? '(secret)' : one)),
      }),
      ...(after !== undefined && {
        after: masked(after, (one) => {
          if (!isWhole && !now.has(one)) return one
          return isNew(one) ? '(new secret)' : '(secret)'
        }),
      }),
    }
  })
}

/** A bound mark repeats its value, which may be a secret such as `password: 012345`. */
function withMaskedMarks(item: ShownDiff, secrets: ReadonlySet<string>): ShownDiff {
  const { path, before, after, delivery } = item
  const top = path.slice(0, path.lastIndexOf('/'))
  const hidden = new Map<Scalar, string>()
  for (const side of [before, after]) {
    const { bare, float } = parseLayout(valueOf(side)) ?? emptyLayout
    for (const mark of [...bare, ...float]) {
      const [, place, text = ''] = /^(.*)\/=([^/]*)$/s.exec(mark) ?? []
      if (place === undefined) continue
      const at = top + place.replace(/(\/(\*|\d+))+$/, '')
      if (secrets.has(at) || possibleSecretsIn(at, text).size > 0)
        hidden.set(mark, boundMark(place, '(secret)'))
    }
  }
  if (hidden.size === 0) return item
  const mask = (one: Scalar): Scalar => hidden.get(one) ?? one
  return {
    ...item,
    ...(before && { before: masked(before, mask) }),
    ...(after && { after: masked(after, mask) }),
    ...(delivery && {
      delivery: mapped(asJson(delivery), mask) as unknown as typeof delivery,
    }),
  }
}

/** Masks the secrets in a value that a warning quotes. */
export function maskedValue(path: string, value: Json): Json {
  const secrets = possibleSecretsIn(path, value)
  return secrets.size === 0 ? value : mapped(value, (one) => (secrets.has(one) ? '(secret)' : one))
}

/**
 * Returns a preview's risk report without the findings about the placeholders that were sent in place of the secrets in
 * `writes`. The author never wrote those.
 */
export function withoutMaskFindings(risk: Json, writes: readonly PlainWrite[]): Json {
  const report = readReport(risk)
  if (report === null) return risk
  const replaced = new Set(
    writes.flatMap(({ path, value }) => (addsSecret(path, value) ? path : [])),
  )
  const findings = report.findings
    .filter(({ ruleId, path = '' }) => ruleId !== 'content.placeholder' || !replaced.has(path))
    .map((finding) => ({ ...finding }))
  return replaced.size === 0 ? risk : { ...(risk as JsonObject), findings }
}

/** `isRefused` is true if a rule already refuses the import for its secrets. */
export function secretLines(secrets: ReadonlySet<string>, isRefused = false): readonly string[] {
  if (secrets.size === 0) return []
  return [
    'These secrets would stay readable in the configuration and its history for ever:',
    ...[...secrets].map((path) => `  ${path}`),
    'Seal them for the service that needs them: --seal-secrets <service>. For a false alarm: --not-secret <path>',
    'A service that is not registered yet must be invited first: countersign invite <service> --reads <prefix>',
    ...(isRefused
      ? []
      : [
          'Once a secret is proposed, sealing is not enough. Rotate it: docs/guides/secrets.md#fix-a-secret-that-is-stored-in-plain-text',
          'A rule can refuse those that it recognises for certain: docs/guides/policies.md#refuse-secrets-in-plain-text',
        ]),
  ]
}

type Content = NonNullable<DiffView['after']>
type Scalar = string | number

function valueOf(content: Content | undefined): Json | undefined {
  return content?.kind === 'value' || content?.kind === 'detached' ? content.value : undefined
}

/** True for a list or a mapping that has something in it. */
export function isStructured(content: Content | undefined): boolean {
  const value = valueOf(content)
  return typeof value === 'object' && Object.keys(value ?? {}).length > 0
}

function masked(content: Content, mask: (one: Scalar) => Scalar): Content {
  const value = valueOf(content)
  return value === undefined ? content : { kind: 'value', value: mapped(value, mask) }
}

function mapped(value: Json, mask: (one: Scalar) => Scalar): Json {
  if (typeof value === 'string' || typeof value === 'number') return mask(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return (value as readonly Json[]).map((one) => mapped(one, mask))
  return Object.fromEntries(Object.entries(value).map(([name, one]) => [name, mapped(one, mask)]))
}

/** The largest secret. Sealed and in base64, it must fit a 40 KiB signed body with the rest of the change. */
export const secretBytesMax = 24 * 1024
