/** Tells whether a line of a program's output complains about a stand-in, and so says nothing about the change. */
import { hasMadeUpWord } from '../../made-up/index.js'
import type { StandIns } from './find-stand-ins.js'

const noNetwork =
  /network is unreachable|no route to host|E(NET|HOST)UNREACH|EAI_AGAIN [a-z]|lookup [a-z]\S* on /i
const noAnswer =
  /connection refused|no servers? available|no live upstreams|ECONNREFUSED|(could not|cannot|can't|unable to|failed to) connect/i
const noSyslog = /\/dev\/log\b.*no such file|\blogger\b.*no such file or directory \(errno/i
const otherKey =
  /key values mismatch|private key does not match|inconsistencies between private key/i
/** A program that does not know a setting would not know it with the real value either. */
const unknownSetting =
  /\b(unknown|unrecognized|bad) (configuration )?(directive|keyword|option|parameter|field)|not found in type/i

/** A program may call `apiKey` API_KEY. */
const lettersOf = (text: string): string => text.toLowerCase().replace(/[^a-z]/g, '')

/** `newSecrets` are the paths that the change seals. The active values have shown that the other stand-ins serve. */
export function mentionsStandIn(
  line: string,
  { unseen }: Pick<StandIns, 'unseen'>,
  newSecrets: readonly string[] = [],
): boolean {
  if (unknownSetting.test(line)) return false
  if (hasMadeUpWord(line) || [noNetwork, noSyslog, otherKey].some((one) => one.test(line)))
    return true
  // A host's name alone is no excuse: `invalid port in "db:99999"` is a real mistake.
  if (noAnswer.test(line)) return true
  const words = new Set(line.split(/[\s"'`,;:=()<>[\]\\]+/).map((word) => word.replace(/\.$/, '')))
  const spelled = [...words].map(lettersOf)
  const names = newSecrets.map((secret) => lettersOf(secret.slice(secret.lastIndexOf('/'))))
  if (names.some((name) => name.length > 2 && spelled.some((word) => word.endsWith(name))))
    return true
  return unseen.some((file) => /[/.]/.test(file) && words.has(file))
}
