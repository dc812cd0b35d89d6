/** Random rules that overlap, and the cluster that is founded with them. */
import type { Rule, Stage } from '../../../../src/core/approval/index.js'
import { berlin } from '../../../support/berlin.js'
import type { Founding } from '../history.js'
import type { Lines, RuleKind } from '../model/terms.js'
import { detectors, tops, tracker } from '../world.js'
import type { Dice } from './dice.js'

const line = (count: number, group = 'operators'): Lines => [{ count, group }]
const needs = [line(2), line(3), [...line(1, 'leads'), ...line(1, 'oncall')], line(2, 'leads')]
/** These include a layout, but not all that is below it or spelled alike. */
const narrowGlobs = [
  ['/prod/*', '/prod/shop/*'],
  ['/prod/*', '/prod/shop/**'],
  ['/prod/shop/db', '/prod/shop/db/*'],
]

export function randomStages(dice: Dice): readonly Stage[] {
  const first = dice.chance(0.5) ? { share: 50 } : { labels: [{ name: 'canary', value: 'yes' }] }
  return [
    { ...first, bake: '5m' },
    { share: 100, bake: dice.pick(['5m', '2h', '300d']) },
  ]
}

/** A rule that `isBase` opens its paths to all operators, so that most histories get somewhere. */
export function randomRule(
  dice: Dice,
  id: string,
  kind: RuleKind,
  paths: readonly string[],
  isBase = false,
): Rule {
  const opens = isBase || kind !== 'ordinary' || dice.chance(0.4)
  const groups = [
    isBase || dice.chance(0.6) ? 'operators' : dice.pick(['leads', 'oncall']),
    ...(dice.has('federation') ? ['couriers'] : []),
  ]
  const agents = kind !== 'emergency' && dice.chance(0.8) ? 'sponsored' : 'never'
  return {
    id,
    paths,
    ...((kind !== 'ordinary' || dice.uses('paperwork')) && { kind }),
    ...(opens && { propose: { groups, ...(dice.has('pipeline') && { agents }) } }),
    ...((opens || dice.chance(0.7)) && {
      need: isBase ? line(kind === 'emergency' ? 1 : 2) : dice.pick(needs),
    }),
    ...((dice.has('secondThoughts') || dice.uses('objections')) && {
      veto: line(1, dice.pick(['leads', 'oncall'])),
    }),
    ...(dice.uses('people', 0.15) && { distinct: dice.pick(['rule', 'global'] as const) }),
    ...(dice.uses('devices') && { keys: 'device-bound' }),
    ...(dice.uses('paperwork') && {
      ticket: dice.pick(['required', [tracker]] as const),
      note: 'Why',
      notify: ['shop'],
    }),
    ...(dice.uses('sealed', 0.3) && { secrets: 'sealed', notSecret: dice.globs() }),
    ...rollbackFields(dice, isBase ? 0.8 : 0.4),
    ...(kind === 'emergency' && {
      ttl: '30m',
      ratify: { need: dice.pick(needs), within: dice.pick(['10m', '1h']), else: 'inverse' },
    }),
    ...(kind === 'ordinary' && ordinaryFields(dice, isBase)),
  }
}

function rollbackFields(dice: Dice, probability: number): Partial<Rule> {
  if (!dice.has('grants') && !dice.has('stages') && !dice.has('detectors')) return {}
  const people = dice.pick([line(1), line(1), line(1, 'leads'), line(2, 'oncall')])
  const by = [...people, ...(dice.uses('detectors', 0.9) ? line(2, 'detectors') : [])]
  return {
    ...(dice.chance(probability + 0.1) && {
      bake: {
        for: dice.pick(['15m', '15m', '2h']),
        ...(dice.chance(0.85) && { overlap: 'allow' }),
        ...(dice.has('detectors') && { watch: ['errors'] }),
        ...((dice.has('reports') || dice.uses('detectors')) && {
          reports: { from: ['reporters'], relays: ['detectors'], applied: 80 },
        }),
      },
    }),
    ...(dice.chance(probability) && {
      rollback: dice.chance(0.07)
        ? { plan: 'none' }
        : { plan: 'inverse', by, ...(dice.uses('detectors') && { freeze: '30m' }) },
    }),
  }
}

function ordinaryFields(dice: Dice, isBase: boolean): Partial<Rule> {
  const tier = (count: number): object => ({
    need: line(count),
    ...(dice.chance(0.4) && { stages: randomStages(dice) }),
  })
  const days = ['mon', ...dice.some(['tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const)] as const
  return {
    ...(dice.uses('risk') && { risk: { medium: tier(3), high: tier(dice.int(3, 4)) } }),
    ...(dice.uses('checks') && {
      checks: [{ name: dice.chance(0.8) ? 'lint' : 'load', by: ['runner'] }],
    }),
    ...(((isBase && dice.has('requiredStages')) || dice.uses('stages', 0.15)) && {
      stages: randomStages(dice),
    }),
    ...(dice.uses('promotion') && {
      promote: {
        from: '/staging/',
        to: '/prod/',
        stood: dice.pick(['0s', '5m']),
        ...(dice.level >= 15 &&
          dice.chance(0.3) && {
            except: [dice.pick(['/prod/shop/db', '/prod/shop/*'])],
          }),
      },
    }),
    ...(dice.uses('federation') && { origins: [{ from: 'eu', stood: '1h', need: line(2) }] }),
    ...(dice.uses('deadlines') && {
      windows: [
        {
          days,
          from: dice.pick(['0h', '10m']),
          to: dice.pick(['70m', '3h']),
          ...(dice.chance(0.5) && { zone: berlin }),
        },
      ],
    }),
    ...(dice.uses('deadlines') && { open: '1h', use: '30m', weakeningDelay: '10m' }),
  }
}

export function randomKind(dice: Dice): RuleKind {
  if (dice.uses('emergencies', 0.2)) return 'emergency'
  return dice.uses('rollbacks', 0.35) ? 'rollback' : 'ordinary'
}

/** These add to the rule that opens /sys/. */
function systemRules(dice: Dice): readonly Rule[] {
  const delay = (): Partial<Rule> => (dice.chance(0.3) ? { weakeningDelay: '5m' } : {})
  const hasRollbacks =
    dice.has('removals') ||
    dice.uses('policies', 0.3) ||
    dice.uses('access', 0.8) ||
    dice.uses('sealed', 0.3)
  const readers = [dice.pick(['/sys/readers/**', '/sys/readers/a'])]
  return [
    ...(hasRollbacks
      ? [
          {
            id: 'sys',
            paths: ['/sys/**'],
            ...rollbackFields(dice, 0.9),
            ...delay(),
            ...(dice.has('objections') && { veto: line(1) }),
          },
        ]
      : []),
    ...(dice.uses('access', 0.6)
      ? [{ id: 'readers', paths: readers, need: dice.pick(needs), ...delay() }]
      : []),
  ]
}

export function randomFounding(dice: Dice, level: number): Founding {
  dice.level = level
  const [prod = '', ...others] = tops.map((top) => `${top}/**`)
  const needsOthers = dice.has('promotion') || dice.paths.some((path) => !path.startsWith('/prod/'))
  return {
    level,
    machines: [
      ...(dice.has('pipeline') ? ['pipeline'] : []),
      ...(dice.has('pipeline') || dice.has('holds') || dice.has('reports') ? ['reporter'] : []),
      ...(dice.has('checks') ? ['runner'] : []),
      ...(dice.has('risk') ? ['analyser', 'analyser-2'] : []),
      ...(dice.has('federation') ? ['courier'] : []),
      ...(dice.has('detectors') || dice.has('autopilot') ? detectors : []),
    ],
    scope: dice.uses('forms', 0.8)
      ? [prod, ...others].sort()
      : dice.has('narrowRights')
        ? dice.pick(narrowGlobs)
        : dice.chance(0.4)
          ? [prod]
          : dice.globs(),
    lowRisk: dice.uses('forms', 0.8)
      ? [prod, ...others].sort()
      : dice.chance(0.2)
        ? dice.globs()
        : [],
    rules: [
      randomRule(dice, 'prod', 'ordinary', [prod], true),
      ...(needsOthers ? [randomRule(dice, 'others', 'ordinary', others, true)] : []),
      ...(dice.has('emergencies')
        ? [
            randomRule(
              dice,
              'glass',
              'emergency',
              dice.has('narrowRights')
                ? dice.pick(narrowGlobs)
                : dice.chance(0.7)
                  ? [prod, ...others]
                  : dice.globs(),
              true,
            ),
          ]
        : []),
      ...systemRules(dice),
      ...(dice.uses('pipeline', 0.25)
        ? [
            {
              id: 'leads',
              paths: dice.globs(),
              propose: { groups: ['leads'], agents: 'sponsored' as const },
              need: line(2),
            },
          ]
        : []),
      ...dice
        .sample(['a', 'b', 'c'], dice.pick([0, 1, 1, 2, 3]))
        .map((id) => randomRule(dice, id, randomKind(dice), dice.globs())),
    ],
    ...(dice.uses('newKeys', 0.8) && { coolOff: '15m' }),
    hasDevices: dice.has('devices'),
    isAudited: dice.has('restores') || dice.chance(0.01),
    isSigned: dice.has('receipts'),
    allowsForms: level >= 16 && dice.uses('forms', 0.85),
  }
}
