/** Summarizes the output of `tofu show -json PLAN`. That holds secrets in plain text, so only names are taken from it. */
import { planActions, type PlanAction, type PlanSummary } from '../../core/approval/index.js'
import { badInput } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import { isObject, listOf, membersOf, textOf } from '../../base/unknown-json.js'
import { firstFew } from '../../base/wording.js'
import { compareCodeUnits } from '../../core/signing/index.js'
import { searchSources } from './plan-sources.js'

type Line = readonly [action: PlanAction, text: string]
type Resource = Readonly<Record<string, unknown>>
/** The resources of the configuration, by their address without keys. */
type Configured = ReadonlyMap<string, Resource>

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

/** `file` has the bytes of the saved plan, and `name` is its name, for errors. */
export function summarizePlan(
  shown: unknown,
  name: string,
  file: Uint8Array = new Uint8Array(),
): PlanSummary {
  const plan = membersOf(shown)
  refuseUnusable(plan, name)
  const configured = new Map(resourcesIn(membersOf(plan['configuration'])['root_module'], ''))
  const changes = listOf(plan['resource_changes']).map(membersOf)
  const { mayProvisionRemoved, ephemeral } = searchSources(file)
  const lines = [
    ...changes.flatMap((one) => linesOf(one, configured)),
    ...(mayProvisionRemoved ? removalLines(changes, configured) : []),
    ...ephemeralLines(changes, configured, ephemeral),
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

function linesOf(resource: Resource, configured: Configured): readonly Line[] {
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
  const provisioners = listOf(configured.get(withoutKeys(address))?.['provisioners'])
  const types = provisioners.map((one) => textOf(membersOf(one)['type']))
  if (types.length > 0 && /create|delete/.test(words))
    lines.push(['provision', withNames(address, types)])
  return lines
}

/** A resource that has left the configuration runs the provisioners of its `removed` block when it is destroyed. */
function removalLines(changes: readonly Resource[], configured: Configured): readonly Line[] {
  const removed = changes
    .filter(({ change }) => wordsOf(change) === 'delete')
    .map(({ address }) => textOf(address))
    .filter((address) => !configured.has(withoutKeys(address)))
  return [...new Set(removed)].map((address) => [
    'provision',
    `${address} (if its removed block has any)`,
  ])
}

/** Applying opens ephemeral resources. OpenTofu 1.11 lists that among the changes; 1.12 and Terraform do not. */
function ephemeralLines(
  changes: readonly Resource[],
  configured: Configured,
  inSources: readonly string[],
): readonly Line[] {
  const listed = new Set(changes.map(({ address }) => withoutKeys(textOf(address))))
  const inJson = [...configured].flatMap(([address, { mode }]) =>
    mode === 'ephemeral' ? address : [],
  )
  return [...new Set([...inJson, ...inSources])]
    .filter((address) => !listed.has(address))
    .map((address) => ['other', `${address} (open)`])
}

/** Names only top-level attributes, since the key of a map inside one may be a value. */
function attributesOf(
  action: PlanAction,
  change: Readonly<Record<string, unknown>>,
): readonly string[] {
  if (action !== 'update') return listOf(change['replace_paths']).map((at) => textOf(listOf(at)[0]))
  const before = membersOf(change['before'])
  const after = membersOf(change['after'])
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
function* resourcesIn(
  module: unknown,
  prefix: string,
): Generator<readonly [address: string, resource: Resource]> {
  const { resources, module_calls: calls } = membersOf(module)
  for (const resource of listOf(resources).map(membersOf)) {
    yield [prefix + textOf(resource['address']), resource]
  }
  for (const [name, call] of Object.entries(membersOf(calls))) {
    yield* resourcesIn(membersOf(call)['module'], `${prefix}module.${name}.`)
  }
}
