/** Random values, layouts and documents under /sys/. */
import { autopilot } from '../../../support/state-machine/healing-harness.js'
import { json } from '../../../support/state-machine/harness.js'
import { abroad } from '../driver/abroad.js'
import type { Ledger } from '../model/ledger.js'
import { namesOf } from '../model/shown.js'
import {
  ciphertextAsValue,
  isLayout,
  isSetting,
  misfits,
  ms,
  type Content,
  type Contents,
  type Json,
} from '../model/terms.js'
import { recipients, secretAt } from '../world.js'
import type { Dice } from './dice.js'
import { randomKind, randomRule } from './rules.js'

export function randomContents(dice: Dice, ledger: Ledger, paths: readonly string[]): Contents {
  return Object.fromEntries(paths.map((path) => [path, randomContent(dice, ledger, path)]))
}

export const lookAlikes = ['2.10', '1.10', 'no']

function randomContent(dice: Dice, ledger: Ledger, path: string): Content {
  if (ledger.writes.get(path)?.content && dice.chance(0.15)) return null
  if (isLayout(path)) return { value: randomLayout(dice, path) }
  if (isSetting(path) && dice.uses('flags', 0.8)) return { value: randomFlag(dice) }
  if (dice.uses('sealed', dice.has('rotations') ? 0.9 : 0.4))
    return dice.chance(0.85) ? randomSecret(dice, ledger, path) : { value: ciphertextAsValue }
  const scalar = (): Json => (dice.uses('layouts') ? dice.pick([...lookAlikes, 1]) : dice.newMark())
  if (!path.endsWith('/db') || dice.chance(0.4))
    return { value: dice.chance(0.05) ? [dice.newMark()] : scalar() }
  return { value: Object.fromEntries(dice.some(['host', 'port']).map((name) => [name, scalar()])) }
}

export const randomFlag = (dice: Dice): Json => ({
  variants: { on: dice.int(1, 99), off: 0 },
  otherwise: 'off',
})

function randomSecret(dice: Dice, { government }: Ledger, path: string): Content {
  const current = government.one('services', 'vault')?.recipient ?? recipients[0]
  return {
    sealed: secretAt(path),
    recipient: dice.chance(0.8) ? current : dice.pick(recipients),
    ...(dice.chance(0.2) && { misfit: dice.pick(misfits) }),
  }
}

/** Orders and marks some of the names that this history has below the layout. */
function randomLayout(dice: Dice, path: string): Json {
  const folder = path.replace('/~layout', '')
  const below = dice.paths
    .flatMap((one) => (one.endsWith('/db') ? [`${one}/host`, `${one}/port`] : one))
    .filter((one) => one.startsWith(`${folder}/`))
    .map((one) => namesOf(one.slice(folder.length)))
  const placeOf = (names: readonly string[]): string => names.map((name) => `/${name}`).join('')
  const order: Record<string, string[]> = {}
  for (const names of dice.shuffled(below)) {
    for (const at of names.keys()) {
      const place = placeOf(names.slice(0, at))
      // A name in a file may have a slash.
      const name = names.slice(at, at + (dice.chance(0.12) ? 2 : 1)).join('/')
      if (dice.chance(0.8)) order[place] = [...new Set([...(order[place] ?? []), name])]
    }
  }
  const places = [...new Set(below.map(placeOf))]
  const bound = (place: string): string =>
    dice.chance(0.3) ? `${place}/=${dice.pick(lookAlikes)}` : place
  return {
    order,
    ...((dice.has('lateLayouts') || dice.has('narrowRights') || dice.chance(0.4)) && {
      bare: dice.some(places).map(bound),
    }),
    ...(dice.chance(0.15) && { float: dice.some(places) }),
  }
}

export interface Edit {
  readonly kind: string
  readonly set: Contents
}

export const edit = (kind: string, path: string, value: unknown): Edit => ({
  kind,
  set: { [`/sys/${path}`]: value === null ? null : { value: json(value) } },
})

export function freezeEdit(dice: Dice, { government, now }: Ledger): Edit {
  const name = dice.pick(['a', 'b'])
  if (government.one('freezes', name) && dice.chance(0.5))
    return edit('freeze', `freezes/${name}`, null)
  const from = now + ms(dice.pick(['0s', '0s', '5m']))
  return edit('freeze', `freezes/${name}`, {
    paths: dice.chance(0.05) ? ['/**'] : dice.globs(),
    from,
    until: from + ms(dice.pick(['10m', '1h', '1d', '1d'])),
    ...(dice.chance(0.8) && { stops: dice.some(['emergency', 'ordinary', 'rollback']) }),
    reason: 'Audit',
  })
}

export function policyEdit(dice: Dice, { government }: Ledger): Edit {
  const id = dice.pick(['a', 'b', 'c', 'prod', ...(dice.has('emergencies') ? ['glass'] : [])])
  const [old] = government.one('policies', id)?.rules ?? []
  if (old && id !== 'prod' && dice.chance(0.3)) return edit('policy', `policies/${id}`, null)
  const rule = old
    ? randomRule(dice, id, old.kind ?? 'ordinary', old.paths, id === 'prod')
    : randomRule(dice, id, randomKind(dice), dice.globs())
  return edit('policy', `policies/${id}`, { format: 1, rules: [rule] })
}

export function serviceEdit(dice: Dice): Edit {
  return dice.chance(0.6)
    ? edit('policy', 'services/shop', {
        name: 'shop',
        reads: ['/prod/**'],
        calls: [],
        oneWay: dice.chance(0.6) ? [dice.pick(dice.paths)] : dice.globs(),
      })
    : edit('schema', 'schemas/shop', {
        paths: dice.globs(),
        schema: { type: ['object', 'string'] },
      })
}

export const federationEdit = edit('policy', 'federation/eu', abroad.document)
export const autopilotEdit = edit('node', 'cluster/autopilot', autopilot)
