/**
 * Secrets in plain text among new values, by the rules that approvers are warned by (docs/risk.md). What is printed
 * has them masked: a terminal and the log of a pipeline are read by more people than the file.
 */
import { findSecurityFaults, readReport } from '../../risk/index.js'
import type { Json } from '../../signing/index.js'
import type { DiffView } from '../../state-machine/index.js'

/** Paths whose new value holds one. `reports`: of the nodes, which know more forms. */
export function pathsWithSecrets(
  diff: readonly DiffView[],
  reports: readonly (Json | null)[] = [],
): ReadonlySet<string> {
  const findings = reports.flatMap((report) => readReport(report)?.findings ?? [])
  const reported = new Set(findings.filter(isAboutSecret).map((finding) => finding.path))
  const found = diff.filter(
    ({ path, after }) => reported.has(path) || secretsIn(path, valueOf(after)).size > 0,
  )
  return new Set(found.map(({ path }) => path))
}

/** `secrets`: of `pathsWithSecrets`. What was in effect is masked, too. */
export function maskSecrets(
  diff: readonly DiffView[],
  secrets: ReadonlySet<string> = new Set(),
): readonly DiffView[] {
  return diff.map((item) => {
    const { path, before, after } = item
    const old = secretsIn(path, valueOf(before))
    const now = secretsIn(path, valueOf(after))
    // Reported by a node, and of no form that is known here: every text of it.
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

/** For remarks, which go to everybody who reads the terminal. */
export function maskedValue(path: string, value: Json): Json {
  const secrets = secretsIn(path, value)
  return secrets.size === 0 ? value : mapped(value, (one) => (secrets.has(one) ? '(secret)' : one))
}

export function secretLines(secrets: ReadonlySet<string>): readonly string[] {
  if (secrets.size === 0) return []
  return [
    'These secrets would stay readable in the configuration and its history for ever:',
    ...[...secrets].map((path) => `  ${path}`),
    'Seal them for the service that needs them: --seal-secrets <service>',
  ]
}

type Content = NonNullable<DiffView['after']>
type Scalar = string | number

function valueOf(content: Content | undefined): Json | undefined {
  return content?.kind === 'value' || content?.kind === 'detached' ? content.value : undefined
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

/** Each text by itself, with the names above it: in an object the others stay readable. */
function secretsIn(
  path: string,
  value: Json | undefined,
  found = new Set<Scalar>(),
): ReadonlySet<Scalar> {
  if (typeof value === 'string' || typeof value === 'number') {
    if (isSecret(path, value)) found.add(value)
  } else if (Array.isArray(value)) {
    for (const one of value as readonly Json[]) secretsIn(path, one, found)
  } else if (typeof value === 'object' && value !== null) {
    for (const [name, one] of Object.entries(value)) secretsIn(`${path}/${name}`, one, found)
  }
  return found
}

function isSecret(path: string, value: Scalar): boolean {
  const isNamed = secretName.test(path) && !/public[^/]*$/i.test(path)
  // One of digits alone is read as a number.
  if (typeof value === 'number') return isNamed && String(value).length >= 4
  if (wellKnown.some((form) => form.test(value))) return true
  const edits = [{ path, before: undefined, after: value }]
  // The rules pass over short texts and some names: too much is hidden rather than too little.
  if (isNamed && !noSecret.test(value)) {
    edits.push({ path: '/password', before: undefined, after: value.padEnd(8, '.') })
  }
  return findSecurityFaults({ edits }).some(isAboutSecret)
}

function isAboutSecret({ ruleId }: { readonly ruleId: string }): boolean {
  return ruleId === 'security.secret' || ruleId === 'security.random-text'
}

/** The end of a path, also `password_2` and `token_old`; not `bypass`, and not `max_token`. */
const secretName = new RegExp(
  [
    '(passwords?|passwd|passphrase|pwd|(?<!by|com)pass|secrets?|(?<!max[-_]?)token|credentials?',
    '|(api|private|access|signing|encryption|secret|master)[-_.]?key)',
    '([-_.]?([0-9]+|old|new|previous|next|prod|staging|test|dev))?$',
  ].join(''),
  'i',
)

/** What stands where a secret may be, and is none. */
const noSecret = /^(none|null|file|env|vault|yes|no|on|off|true|false)?$/i

/** Whatever they are called. The nodes look for many more. */
const wellKnown = [
  /-----BEGIN [A-Z ]*PRIVATE KEY/,
  /AGE-SECRET-KEY-1/,
  // A password in an address; not `${PASSWORD}`, which only names it.
  /:\/\/[^\s/:@]*:(?![$<{])[^\s/@]+@/,
  /\b(gh[opsur]_|github_pat_|glpat-|xox[abprs]-|sk_live_|rk_live_|npm_)[\w-]{10,}/,
  /\b(AKIA|ASIA)[0-9A-Z]{16}\b/,
  /\beyJ[\w-]{10,}\.eyJ[\w-]{10,}\./,
]
