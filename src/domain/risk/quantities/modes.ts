/** Reports a word that selects a riskier way of working than the old one. */
import type { RiskWording } from '../changes/wording.js'
import { anyOf, change, phraseOf, type ChangedSetting } from './changed-setting.js'

interface Mode {
  readonly name: RegExp
  /** The whole old value, in the words of a name. Any value if absent. */
  readonly from?: string
  readonly to: string
  readonly effect: string
}

const modes: readonly Mode[] = [
  {
    name: anyOf('log\\w* | level | verbosity | severity'),
    from: 'info|information|notice|warn|warning|error|fatal|critical|none|ddl',
    to: 'debug\\d?|trace|all|verbose|finest|silly',
    effect: 'the logs grow many times over, and can expose data',
  },
  {
    name: anyOf(
      'acks? | consistency | concern | w | durability | \\w*sync\\w* | commit | replication | flush',
    ),
    from: 'all|1|majority|(local |each )?quorum|strong|sync|synchronous|always|everysec|full|on|remote \\w+',
    to: '0|1|(local )?one|any|eventual|async|asynchronous|none|no|off|local',
    effect: 'confirmed writes can be lost',
  },
  {
    name: anyOf('reclaim | deletion | delete | removal | cleanup | retention | expir\\w+ | action'),
    from: 'retain|keep|snapshot|orphan|compact|archive|restrict|soft|transition',
    to: 'delete|destroy|cascade|purge|hard|expire',
    effect: 'data is deleted, and a rollback does not bring it back',
  },
  {
    name: anyOf('ddl | hbm2ddl | schema | migrat\\w+'),
    to: 'create|create drop|drop( \\w+)*|recreate|reset',
    effect: 'the tables are dropped at the next start',
  },
  {
    name: anyOf('strategy | update | deploy\\w* | rollout'),
    from: 'rolling( \\w+)?|canary|blue green|gradual|staged|progressive|linear|one at a time',
    to: 'recreate|all at once|immediate|big bang|all|replace',
    effect: 'all instances are replaced at once',
  },
  {
    name: anyOf('back ?off | retry | jitter'),
    from: 'exponential( \\w+)*|full|decorrelated',
    to: 'none|fixed|constant|immediate',
    effect: 'clients retry at once, and add load during an outage',
  },
  {
    name: anyOf('evict\\w+ | maxmemory'),
    from: 'no ?eviction',
    to: 'allkeys \\w+',
    effect: 'stored data is dropped once the memory is full',
  },
  {
    name: anyOf('storage | store | backend | engine | driver | medium'),
    to: '(in )?memory|tmpfs|ephemeral|empty ?dir|null|noop|blackhole',
    effect: 'the data does not survive a restart',
  },
]

const compiled = modes.map(({ from = '.+', to, ...rest }) => ({
  ...rest,
  from: new RegExp(`^(${from})$`),
  to: new RegExp(`^(${to})$`),
}))

export function checkMode(setting: ChangedSetting): RiskWording | undefined {
  const { names, name, before, after } = setting
  if (before === undefined || Math.max(before.length, after.length) > 40) return undefined
  const old = phraseOf(before)
  const now = phraseOf(after)
  if (old === now && before !== '-1') return undefined
  // The name of a logger says nothing, so the enclosing name counts for levels.
  const near = /^(debug|trace)$/.test(now) ? names.slice(-3).join(' ') : name
  const mode = compiled.find(
    (each) => each.to.test(now) && each.from.test(old) && each.name.test(near),
  )
  // Kafka writes "all" as -1.
  if (mode === undefined || after === '-1') return undefined
  // One logger among many is how a fault is looked into.
  const isOneLogger =
    near !== name &&
    /(^|\.)(?!log|level)\w+\.\w+\.(?!level|root|default|log)\w+$/i.test(setting.leaf.key)
  return change(setting, {
    ruleId: 'switch.mode',
    severity: isOneLogger ? 'low' : 'medium',
    what: `is a riskier mode: ${mode.effect}`,
    advice: 'Keep the old mode, or say in your reason why this is safe here.',
  })
}
