/** Summarizes the output of `tofu show -json PLAN`. That holds secrets in plain text, so only names are taken from it. */
import { planActions, type PlanAction, type PlanSummary } from '../approval/index.js'
import { badInput } from '../base/failures.js'
import { groupedBy } from '../base/grouped-by.js'
import { isObject, listOf, membersOf, textOf } from '../base/unknown-json.js'
import { firstFew } from '../base/wording.js'
import { compareCodeUnits } from '../signing/index.js'

type Line = readonly [action: PlanAction, text: string]

const attributesNamedMax = 12

const actionsByWords: ReadonlyMap<string, PlanAction> = new Map([
  ['create', 'create'],
  ['update', 'update'],
  ['delete', 'destroy'],
  ['delete create', 'destroyThenCreate'],
  ['create delete', 'createThenDestroy'],
  ['forget', 'forget'],
  ['read', 'read'],
])

/** `name` is that of the plan's file, for errors. */
export function summarizePlan(shown: unknown, name: string): PlanSummary {
  const plan = membersOf(shown)
  refuseUnusable(plan, name)
  const provisioners = new Map(provisionersIn(membersOf(plan['configuration'])['root_module'], ''))
  const lines = [
    ...listOf(plan['resource_changes']).flatMap((one) => linesOf(membersOf(one), provisioners)),
    ...Object.entries(membersOf(plan['output_changes'])).flatMap(([output, change]): Line[] =>
      wordsOf(change) === 'no-op' ? [] : [['output', output]],
    ),
    ...listOf(plan['action_invocations']).map((one): Line => [
      'other',
      `${textOf(membersOf(one)['address'])} (invoke)`,
    ]),
  ]
  const byAction = groupedBy(lines, ([action]) => action)
  return Object.fromEntries(
    planActions.flatMap((action) => {
      const texts = byAction.get(action)?.map(([, text]) => text)
      return texts === undefined ? [] : [[action, texts.sort(compareCodeUnits)]]
    }),
  )
}

function refuseUnusable(plan: Readonly<Record<string, unknown>>, name: string): void {
  const next = 'Write the plan with `tofu plan -out FILE`, and name that file.'
  if (!isObject(plan['planned_values']) || !isObject(plan['configuration'])) {
    throw badInput(`${name} is not a plan.`, next)
  }
  if (!textOf(plan['format_version']).startsWith('1.')) {
    throw badInput(`${name} has a format that this version cannot read.`, 'Update Countersign.')
  }
  if (plan['errored'] === true) throw badInput(`Planning failed, so ${name} is incomplete.`, next)
}

const wordsOf = (change: unknown): string =>
  listOf(membersOf(change)['actions']).map(textOf).join(' ')

function linesOf(
  resource: Readonly<Record<string, unknown>>,
  provisioners: ReadonlyMap<string, readonly string[]>,
): readonly Line[] {
  const address = textOf(resource['address'])
  const deposed = textOf(resource['deposed'])
  const subject = deposed === '' ? address : `${address} deposed ${deposed}`
  const previous = textOf(resource['previous_address'])
  const change = membersOf(resource['change'])
  const words = wordsOf(change)
  const action = actionsByWords.get(words)
  const lines: Line[] = []
  if (action !== undefined) lines.push([action, withNames(subject, attributesOf(action, change))])
  else if (words !== 'no-op') lines.push(['other', `${subject} (${words})`])
  if (previous !== '' && previous !== address) lines.push(['move', `${previous} to ${address}`])
  if (isObject(change['importing'])) lines.push(['import', address])
  // The JSON does not say whether a provisioner runs at creation or at destruction.
  const commands = /create|delete/.test(words) ? provisioners.get(withoutKeys(address)) : undefined
  if (commands !== undefined) lines.push(['provision', withNames(address, commands)])
  return lines
}

/** Names only top-level attributes, since the key of a map inside one may be a value. */
function attributesOf(
  action: PlanAction,
  change: Readonly<Record<string, unknown>>,
): readonly string[] {
  if (action !== 'update') return listOf(change['replace_paths']).map((at) => textOf(listOf(at)[0]))
  const [before, after] = [membersOf(change['before']), membersOf(change['after'])]
  const unknown = Object.keys(membersOf(change['after_unknown'])).filter((name) =>
    hasTrue(membersOf(change['after_unknown'])[name]),
  )
  const known = Object.keys({ ...before, ...after })
  // The program writes the members of an object in sorted order.
  const differs = (name: string): boolean =>
    JSON.stringify(before[name]) !== JSON.stringify(after[name])
  return [...unknown, ...known.filter(differs)]
}

function hasTrue(mask: unknown): boolean {
  return typeof mask === 'object' && mask !== null
    ? Object.values(mask).some(hasTrue)
    : mask === true
}

function withNames(subject: string, names: readonly string[]): string {
  const sorted = [...new Set(names)].sort(compareCodeUnits)
  if (sorted.length === 0) return subject
  return `${subject} (${firstFew(sorted, attributesNamedMax)})`
}

/** The configuration names a resource without the keys of `count` and `for_each`. */
function withoutKeys(address: string): string {
  return address.replace(/\[(?:\d+|"(?:[^"\\]|\\.)*")\]/g, '')
}

/** Provisioners stand only in the configuration, not among the changes. */
function* provisionersIn(
  module: unknown,
  prefix: string,
): Generator<readonly [address: string, types: readonly string[]]> {
  const { resources, module_calls: calls } = membersOf(module)
  for (const resource of listOf(resources)) {
    const { address, provisioners } = membersOf(resource)
    const types = listOf(provisioners).map((one) => textOf(membersOf(one)['type']))
    if (types.length > 0) yield [prefix + textOf(address), types]
  }
  for (const [name, call] of Object.entries(membersOf(calls))) {
    yield* provisionersIn(membersOf(call)['module'], `${prefix}module.${name}.`)
  }
}
