/** Reports a safeguard that is turned off, and a dangerous switch that is turned on. */
import type { RiskWording } from '../changes/wording.js'
import { readSwitch } from '../values/read-value.js'
import { anyOf, change, type ChangedSetting } from './changed-setting.js'

type Switches = readonly (readonly [name: RegExp, effect: string])[]

const safeguards: Switches = [
  [
    anyOf(`backups? | snapshots? | point in time | pitr | (deletion|delete|termination|purge) protection | prevent \\w+
      | versioning | soft delete | retain\\w* | object lock | archiv\\w+ | trash | recycle bin`),
    'deleted data cannot be brought back',
  ],
  [
    anyOf(`fsync | sync (commit|writes?|binlog) | synchronous | durab\\w+ | persist\\w* | journal\\w* | wal | binlog | append ?only | aof
      | full page writes | double ?write | checksums? | dead letter | dlq | transaction\\w* | foreign key\\w*`),
    'a crash can lose or damage data',
  ],
  [
    anyOf(`replicat\\w+ | fail ?over | multi (az|zone|region) | cross zone | ha | high availability | redundan\\w+ | standby | fallback
      | health ?checks? | liveness | readiness | watchdog | auto ?(restart|heal\\w*|repair|recover\\w*) | anti affinity | disruption budget | pdb`),
    'a single failure can become an outage',
  ],
  [
    anyOf(`rate ?limit\\w* | limiter | throttl\\w+ | circuit | breakers? | shed\\w* | back ?pressure | admission control | auto ?scal\\w+ | hpa
      | (cache|caching|cdn)( enabled?| disabled)?$ | pooling | pagination | coalesc\\w+ | outlier | jitter | back ?off | quotas? | ddos | waf`),
    'nothing absorbs a surge of load',
  ],
  [
    anyOf(
      'leader elect\\w* | fencing | stonith | locks? | locking | idempoten\\w+ | dedup\\w* | exactly once',
    ),
    'work can be done twice, or by two at once',
  ],
  [
    anyOf(`dry ?run | roll ?back | canary | staged | gradual | atomic | validat\\w+ | confirm\\w* | approvals? | preflight | graceful\\w* | drain\\w*
      | smoke tests? | safe\\w* | guard\\w* | protect\\w* | enforce\\w* | fraud | captcha | redact\\w* | mask\\w* | scrub\\w*`),
    'nothing stops a mistake before it takes effect',
  ],
  [
    anyOf('alert\\w* | alarms? | paging | pager\\w* | monitoring | audit\\w*'),
    'a problem goes unnoticed',
  ],
  [
    anyOf(
      'auto ?renew\\w* | renew\\w* | rotat\\w+ | logrotate | auto ?vacuum | compaction | garbage collection | ntp | time sync',
    ),
    'things work at first, and fail once something has expired or filled up',
  ],
]

const dangers: Switches = [
  [
    anyOf(
      'debug\\w* | verbose | profil(er|ing) | pprof | general log | show sql | (log|dump|trace) (all|every|full|sql|queries|(request |response )?(body|bodies|payloads?))',
    ),
    'it costs time and disk space, and can expose data',
  ],
  [
    anyOf(`force(?! (ssl|https|tls|mfa|2fa|path|password)) | purge | wipe | truncate | destroy | destructive | prune | recreate | overwrite | cascade
      | drop (all|tables?|schema|database|existing|on) | (hard|auto|allow) delete | delete (all|on|data|source|missing|extra\\w*|orphan\\w*)
      | (reset|flush|clean) (on|all|db|data\\w*) | unclean | data loss | auto approve`),
    'data can be deleted without a check',
  ],
  [
    anyOf(
      'maintenance( mode)?( enabled)?$ | read ?only | kill ?switch | paused? | suspend(ed)? | offline | ^shutdown$ | lockdown | (block|deny|reject|drop) all | black ?hole | (mute|silence)d?( all)? | emergency stop | halt\\w*',
    ),
    'normal operation stops',
  ],
  [
    anyOf(
      'faults? | chaos | inject (errors?|failures?|latency) | (error|failure|latency) injection | mock\\w* | fake | stub\\w* | simulate\\w* | (test|dev|development|demo) mode | use sandbox',
    ),
    'it is meant for tests',
  ],
]

const negation = anyOf('disabled? | skip | no | without | bypass | ignore | suppress')
/** These switches only say how something is shown or reported. */
const cosmetic = anyOf(
  'notify | notifications? | e ?mails? | banner | show(?! sql) | display | labels? | headers? | hints? | tooltips? | stats | metrics | summary | ui | colou?rs? | badge | button | link | icon | page(?! writes)',
)
/** A read-only mount is a hardening step. */
const mount = anyOf('\\w*mounts? | volumes? | filesystem')

export function isKnownSwitch(name: string): boolean {
  if (mount.test(name)) return false
  return cosmetic.test(name) || [...safeguards, ...dangers].some(([pattern]) => pattern.test(name))
}

export function checkSwitch(setting: ChangedSetting): RiskWording | undefined {
  const { leaf, name, context, before, after } = setting
  const was = readSwitch(before)
  const is = readSwitch(after)
  if (is === undefined || was === is || leaf.within !== 'kept' || leaf.isItem) return undefined
  // A number is a switch only if both values can be one. Any other old word was a way of being on.
  if (
    setting.to !== undefined ? was === undefined : setting.from !== undefined && was === undefined
  )
    return undefined
  if ((is && before !== undefined && was === undefined) || cosmetic.test(name)) return undefined
  const isOn = is !== negation.test(name)
  const effectIn = (switches: Switches) => switches.find(([pattern]) => pattern.test(name))?.[1]
  const safeguard = effectIn(safeguards)
  const danger = effectIn(dangers)
  // `prevent_destroy` and `purge_protection` name the danger that they guard against.
  const isGuard = danger === undefined || /prevent|protect|guard|confirm/.test(name)
  if (isGuard) {
    if (isOn || safeguard === undefined) return undefined
    return change(setting, {
      ruleId: 'switch.safeguard-off',
      // The default of a new setting is unknown, so it may have been off already.
      severity: before === undefined && !safeguard.includes('data') ? 'low' : 'medium',
      what: `turns it off: ${safeguard}`,
      advice: 'Keep it on, or say in your reason what replaces it.',
    })
  }
  if (!isOn || (/read ?only/.test(name) && mount.test(context))) return undefined
  return change(setting, {
    ruleId: 'switch.danger-on',
    severity: 'medium',
    what: `turns a dangerous switch on: ${danger}`,
    advice: 'Limit it to a few instances, and say in your reason when it goes off again.',
  })
}
