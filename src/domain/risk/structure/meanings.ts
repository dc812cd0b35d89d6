/** What the names around a value say about its purpose. Only English names are understood. */
import { isRecord, type DifferencePlace } from '../changes/differences.js'
import { wordsOf } from '../values/names.js'

export type Vocabulary = (words: readonly string[]) => boolean

/** Returns a test for any of the listed words or their plurals. A listed word also matches when split in two. */
export function vocabulary(listed: string): Vocabulary {
  const known = new Set(
    listed
      .trim()
      .split(/\s+/)
      .flatMap((word) => [word, `${word}s`, `${word}es`, word.replace(/y$/, 'ies')]),
  )
  return (words) =>
    words.some((word, at) => known.has(word) || known.has(word + (words[at + 1] ?? '')))
}

/** Splits a value into words. Only the start of a long text is read. */
export const wordsIn = (text: string): readonly string[] => wordsOf(text.slice(0, 200))

export const lastWord = ({ name }: Pick<DifferencePlace, 'name'>): readonly string[] =>
  name.slice(-1)

/** The words of a place's own name and of the name above it. */
export function nearWords(place: DifferencePlace): readonly string[] {
  let above = place.parent
  while (above?.name === place.name) above = above.parent
  return above === undefined ? place.words : [...above.name, ...place.name]
}

const prose = vocabulary(`
  description desc note comment title summary message msg text banner notice announcement motd label caption
  subject greeting tagline slogan hint help tooltip placeholder footer headline copy doc documentation readme
  reason remark memo html body displayname logo icon theme color colour owner author ticket runbook changelog`)

/** Returns true for text that people read. A program does not depend on it. */
export function isProse(place: Pick<DifferencePlace, 'name'>): boolean {
  const last = lastWord(place)
  return prose(place.name.slice(-2)) && (prose(last) || !(isEssential(last) || isMeasure(last)))
}

/** A sentence is for people, whatever its key is called. */
export const isSentence = (text: string): boolean =>
  /^\p{Lu}\p{Ll}+,?( [\p{Ll}']+,?){3}/u.test(text)

const isMeasure = vocabulary('size byte limit timeout ttl')

/** Entries that are meant to go away again, or that only decorate. */
export const isDispensable = vocabulary(`
  legacy deprecated obsolete old unused retired expired temp temporary tmp debug trace experiment experimental beta
  preview promo promotion campaign notice banner announcement maintenance silence mute muted snooze override
  pending todo note comment tag annotation keyword featured holiday seasonal cosmetic branding homepage draining
  quarantine quarantined disabled paused known flaky waiver`)

/** Settings without which a program cannot reach or identify something. */
export const isEssential = vocabulary(`
  host hostname server address addr endpoint url uri dsn port database db bucket queue topic image region
  password secret token credential key cert certificate user username upstream backend target broker nameserver
  resolver command entrypoint receiver recipient peer seed member node replica origin gateway route zone subnet
  webhook channel contact email pager oncall responder destination sink output listener`)

/** Settings that bound the damage of a fault, or that reveal it. */
export const isGuard = vocabulary(`
  min minimum max maximum limit limiter ratelimit throttle throttling quota cap ceiling floor budget pdb timeout
  deadline probe liveness readiness health healthcheck heartbeat watchdog breaker outlier bulkhead backpressure
  shedding fallback failover standby backup snapshot pitr retention replication quorum fencing redundancy
  antiaffinity spread backoff jitter cooldown grace graceful drain prestop rollback canary approval
  confirm confirmation protection protect protected prevent guard guardrail safeguard safety lock dryrun
  validate validation verify checksum alert alarm alerting escalation deadletter dlq redrive idempotency
  finalizer ttl expiry eviction rotate rotation versioning killswitch threshold reserve reserved restart`)

/** Lists whose entries are refused, dropped or removed. In `cidr_block` and `ipBlock`, the word is a noun. */
export const isDenial: Vocabulary = (words) =>
  denial(
    words.filter(
      (word, at) =>
        !/^(cidr|ip) blocks?$/.test(`${words[at - 1]} ${word}`) || words[at + 1] === 'list',
    ),
  )

const denial = vocabulary(`
  deny denied denylist block blocked blocklist blacklist ban banned reject rejected forbid forbidden disallow
  drop dropped discard exclude excluded exclusion ignore ignored skip suppress suppressed suppression silence
  mute muted inhibit revoked revoke malware malicious harmful phishing spam bad blackhole sinkhole quarantine`)

export const isDestructive = vocabulary(`
  delete deletion purge prune cleanup clean cleaner destroy wipe erase truncate drop remove removal expire
  expiration evict terminate kill reap reaper janitor gc sweep sweeper flush invalidate invalidation decommission
  drain reboot restart shutdown chaos lifecycle retention deprovision suspend`)

/** Names of conditions that narrow down what something applies to. */
export const isSelector = vocabulary(`
  selector filter where match matcher matching condition when only scope criteria predicate constraint
  targeting audience cohort segment olderthan`)

const destructiveRecords = new WeakMap<object, boolean>()

/** Returns true if the names around a place, or the short values beside it, speak of deleting. */
export function isInDestructiveJob(place: DifferencePlace): boolean {
  if (isDestructive(place.words) || isDestructive(wordsIn(place.item ?? ''))) return true
  return [place.record.after, place.parent?.record.after].some((record) => {
    // The siblings of a path may belong to other jobs.
    if (!isRecord(record) || Object.getPrototypeOf(record) === null) return false
    const known =
      destructiveRecords.get(record) ??
      Object.entries(record).some(
        ([key, value]) =>
          isDestructive(wordsIn(key).slice(0, 1)) ||
          (typeof value === 'string' && value.length < 40 && isDestructive(wordsIn(value))),
      )
    destructiveRecords.set(record, known)
    return known
  })
}

const everything =
  /^(\*{1,2}|\/\*{0,2}|\*\*\/\*|\*[./:]\*|\^?\/?\(?(\.|\[\\s\\S\])[*+]\)?\$?|\^\/?|%|all|any|everything|0\.0\.0\.0\/0|::\/0|0-65535|1-65535|(https?|\*):\/\/(\*(\/\*)?)?)$/i

/** Returns true for a pattern, prefix or network that matches everything. */
export function isWildcard(value: unknown): boolean {
  return typeof value === 'string' && value.length < 20 && everything.test(value.trim())
}
