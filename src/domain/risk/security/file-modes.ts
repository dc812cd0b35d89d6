/** Reports file permissions that give more users access. */
import type { ComparedScalar } from '../changes/differences.js'
import type { Finding } from '../subject.js'
import { finding, hasAny, wordSet, type ChangedField } from './changed-fields.js'

const modeWords = wordSet('mode chmod perm perms permission permissions umask')

export function findWiderMode(field: ChangedField): Finding | null {
  if (!hasAny(field.name, modeWords)) return null
  const rights = (values: readonly ComparedScalar[] | undefined): number | null => {
    const [value = null, ...more] = values ?? []
    // Kubernetes takes a mode in decimal: 420 is 0644.
    if (field.key === 'defaultMode' && typeof value === 'number' && value <= 0o777) return value
    const mode = more.length === 0 ? parseMode(value) : null
    // A umask lists the permissions that are removed.
    return mode !== null && field.name.includes('umask') ? ~mode & 0o777 : mode
  }
  const after = rights(field.after)
  if (after === null) return null
  // Without an old mode, assume 2775, so that only setuid and write access for all are reported.
  const before = rights(field.before) ?? 0o2775
  const gained = after & ~before & 0o6077
  if (gained === 0) return null
  const everyone = (gained & 0o002) !== 0
  return finding(field, {
    ruleId: 'security.wider-mode',
    severity: everyone || gained > 0o777 ? 'high' : 'medium',
    what: everyone ? 'lets every user of the machine write' : 'gives permissions to more users',
    advice: 'Give the permissions only to the user or group that needs them.',
  })
}

/** Parses a 12-bit file mode. `0640`, `0o640`, 640 and `rw-r-----` are equivalent. Returns null for anything else. */
function parseMode(value: ComparedScalar): number | null {
  if (typeof value === 'number') return parseOctal(String(value))
  if (typeof value !== 'string') return null
  return parseLetters(value) ?? parseOctal(value.replace(/^0o/i, ''))
}

/** YAML 1.2 reads 640 as a decimal number, but its author means the octal digits. */
function parseOctal(digits: string): number | null {
  return /^[0-7]{3,5}$/.test(digits) ? parseInt(digits, 8) & 0o7777 : null
}

function parseLetters(text: string): number | null {
  const letters = text.length === 10 ? text.slice(1) : text
  if (!/^([r-][w-][xsS-]){2}[r-][w-][xtT-]$/.test(letters)) return null
  let mode = 0
  for (const letter of letters) mode = (mode << 1) | (letter === '-' ? 0 : 1)
  if (/[sS]/.test(letters.slice(0, 3))) mode |= 0o4000
  if (/[sS]/.test(letters.slice(3, 6))) mode |= 0o2000
  return mode
}
