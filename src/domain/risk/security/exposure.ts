/** Reports a setting that gives a container the rights of its host, opens a resource to all, or stops refusing. */
import type { Finding, Severity } from '../subject.js'
import { off, on } from '../values/read-value.js'
import { finding, hasAny, wordOf, wordSet, type ChangedField } from './changed-fields.js'

export function findExposure(field: ChangedField): Finding | null {
  const before = wordOf(field.before)
  const after = wordOf(field.after)
  if (after === undefined) return null
  const tail = field.words.slice(-6).join(' ')
  for (const exposure of exposures) {
    const { names, safe, unsafe, ifUnset } = exposure
    if (!unsafe.test(after) || !names.test(tail)) continue
    if (before === undefined)
      return ifUnset ? finding(field, { ...exposure, severity: ifUnset }) : null
    if (safe.test(before) && !unsafe.test(before)) return finding(field, exposure)
  }
  return findLenience(field, before, after)
}

interface Exposure {
  readonly ruleId: string
  /** Matches the end of the field's words, joined by spaces. */
  readonly names: RegExp
  readonly safe: RegExp
  readonly unsafe: RegExp
  readonly severity: Severity
  /** The severity if the field was not set. Without one, the unsafe value is the usual default. */
  readonly ifUnset?: Severity
  readonly what: string
  readonly advice: string
}

const turnedOn = { safe: off, unsafe: on }
const turnedOff = { safe: on, unsafe: off }

const privileged = {
  ruleId: 'security.privileged',
  severity: 'high',
  advice: 'Grant only the capabilities that the program needs.',
} as const
const asRoot = { ...privileged, what: 'lets it run as root' }
const open = {
  ruleId: 'security.public',
  severity: 'high',
  what: 'makes it public',
  advice: 'Keep it private, and give access to those who need it.',
} as const

const exposures: readonly Exposure[] = [
  {
    ...privileged,
    ...turnedOn,
    names: /\b(privileged( mode)?|(?<!disallow |no )privilege escalation|host (pid|ipc))$/,
    ifUnset: 'medium',
    what: 'gives it rights on its host',
  },
  {
    ...privileged,
    ...turnedOn,
    names: /\bhost network$/,
    severity: 'medium',
    ifUnset: 'low',
    what: 'gives it the network of its host',
  },
  { ...asRoot, ...turnedOn, names: /\b(run as|allow|permit) root( login)?$/, ifUnset: 'medium' },
  { ...asRoot, ...turnedOff, names: /\brun as non ?root$/ },
  // Root is the default user of a container.
  { ...asRoot, names: /\b(run as( user)?|uid)$/, safe: /./, unsafe: /^(0|root)$/, ifUnset: 'low' },
  { ...asRoot, names: /\buser$/, safe: /./, unsafe: /^(0|root)(:\w+)?$/, severity: 'medium' },
  {
    ...privileged,
    ...turnedOff,
    names: /\b(read ?only root (filesystem|fs)|no new privileges)$/,
    severity: 'medium',
    what: 'lifts a restriction of the container',
  },
  {
    ...open,
    ...turnedOff,
    names: /\b((block|ignore|restrict|prevent|deny) public( \w+)?|public access block(ed)?)$/,
    ifUnset: 'medium',
    what: 'allows public access',
  },
  {
    ...open,
    ...turnedOn,
    names:
      /(?<!(block|ignore|restrict|prevent|deny|disable|no) )\b(public( network| blob)?( access| read| write| ip( address)?)?|publicly (accessible|readable))( enabled)?$/,
    ifUnset: 'low',
  },
  { ...open, names: /\b(acl|access)$/, safe: /./, unsafe: /^public-?read/, ifUnset: 'medium' },
  {
    ...open,
    names: /\b(acl|access|visibility|scheme|type|exposure)$/,
    safe: /^(private|internal|restricted)$/,
    unsafe: /^(public|external|internet-facing)$/,
  },
  {
    ...open,
    ...turnedOn,
    ruleId: 'security.wider-access',
    names: /\b(allow (all|any)( origins?| hosts| users)?)$/,
    ifUnset: 'low',
    what: 'allows everybody',
  },
]

const refusing = wordSet('deny denied drop reject block forbid enforce enforcing prevention closed')
const lenient = wordSet(
  'allow allowed accept permit pass bypass open',
  'audit monitor detect detection count log warn dryrun',
)
const decisionWords = wordSet(
  'action effect policy default decision verdict mode access enforcement',
)

/** A rule, or the default of a list of rules, that refused requests lets them pass. */
function findLenience(field: ChangedField, before = '', after: string): Finding | null {
  if (!refusing.has(before) || !lenient.has(after) || !hasAny(field.name, decisionWords))
    return null
  return finding(field, {
    ruleId: 'security.deny-to-allow',
    severity: field.name.includes('default') ? 'high' : 'medium',
    what: 'lets through what was refused',
    advice: 'Keep refusing, and add an exception for what must pass.',
  })
}
