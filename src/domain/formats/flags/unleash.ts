/** Reads the flags of one environment from an export of Unleash, or from what its API gives to SDKs. */
import { badInput } from '../../../base/failures.js'
import { groupedBy } from '../../../base/grouped-by.js'
import { isObject, listOf, membersOf, textOf } from '../../../base/unknown-json.js'
import { productOf } from '../../flags/index.js'
import { Inexpressible } from './audience.js'
import { quoted, type ForeignFile, type ForeignMembers } from './foreign-file.js'
import { draftOf, hasVariants, type Feature } from './unleash-strategies.js'

const rowsOf = (list: unknown): readonly ForeignMembers[] => listOf(list).map(membersOf)

/** Those of the API's answer, and of the first version of an export. */
const topFields = /^(version|features|segments|query|meta|total|strategies|projects|\w*[tT]ag\w*)$/

/** Returns undefined for any other document. Throws INPUT_INVALID if it is not clear which environment is meant. */
export function readUnleash(document: ForeignMembers, chosen?: string): ForeignFile | undefined {
  const features = rowsOf(document['features'])
  const isExport = Array.isArray(document['featureStrategies'])
  const isOfUnleash = (one: ForeignMembers): boolean =>
    [one, ...rowsOf(one['environments'])].some((part) => productOf(part) === 'Unleash')
  const isAnswer =
    Object.keys(document).every((name) => topFields.test(name)) && features.some(isOfUnleash)
  if (features.length === 0 || !(isExport || isAnswer)) return undefined
  const statesOf = isExport ? statesInExport(document) : statesInFeature
  const environment = chooseEnvironment(features.flatMap(statesOf), chosen)
  const segments = new Map(rowsOf(document['segments']).map((one) => [one['id'], one]))
  const parents = new Map(
    rowsOf(document['dependencies']).map((one) => [one['feature'], one['dependencies']]),
  )
  const current = features.filter((one) => one['archived'] !== true && !one['archivedAt'])
  const flags = current.map((row) => {
    const name = textOf(row['name'])
    const state = statesOf(row).find((one) => textOf(one['environment']) === environment)
    const ownVariants = rowsOf(state?.['variants'])
    const feature: Feature = {
      name,
      isEnabled: state?.['enabled'] === true,
      strategies: rowsOf(state?.['strategies']),
      variants: ownVariants.length > 0 ? ownVariants : rowsOf(row['variants']),
      segments,
    }
    const draft = () => {
      refuseIncomplete(state, rowsOf(row['dependencies'] ?? parents.get(name)), isExport)
      return draftOf(feature)
    }
    const offValue = hasVariants(feature) ? null : false
    return { name, draft, valueWhileOff: state?.['enabled'] === false ? offValue : undefined }
  })
  const notes = [
    "Unleash's userId is the targetingKey here.",
    ...(isExport ? [lacksPlans] : []),
    ...(current.length < features.length ? ['Archived flags are not imported.'] : []),
  ]
  return { product: 'Unleash', flags, notes }
}

const lacksPlans =
  'An export has no release plans. If a flag has one, import the answer of /api/client/features instead.'

/** The state of a flag in an environment has `enabled`, `strategies`, and perhaps `environment` and `variants`. */
type StatesOf = (feature: ForeignMembers) => readonly ForeignMembers[]

const statesInFeature: StatesOf = (feature) =>
  'strategies' in feature
    ? [{ enabled: feature['enabled'], strategies: feature['strategies'] }]
    : rowsOf(feature['environments']).map((one) => ({ ...one, environment: one['name'] }))

function statesInExport(document: ForeignMembers): StatesOf {
  const byFeature = (list: string) => groupedBy(rowsOf(document[list]), (one) => one['featureName'])
  const states = byFeature('featureEnvironments')
  const strategies = byFeature('featureStrategies')
  const links = groupedBy(
    rowsOf(document['featureStrategySegments']),
    (one) => one['featureStrategyId'],
  )
  const withSegments = (strategy: ForeignMembers): ForeignMembers => ({
    segments: links.get(strategy['id'])?.map((link) => link['segmentId']),
    ...strategy,
  })
  return ({ name }) =>
    (states.get(name) ?? []).map((state) => ({
      ...state,
      strategies: (strategies.get(name) ?? [])
        .filter(({ environment = state['environment'] }) => environment === state['environment'])
        .map(withSegments),
    }))
}

/** Returns an empty text for a file that names none. */
function chooseEnvironment(states: readonly ForeignMembers[], chosen: string | undefined): string {
  const names = [...new Set(states.map((one) => textOf(one['environment'])))].sort()
  if (chosen === undefined ? names.length <= 1 : names.includes(chosen))
    return chosen ?? names[0] ?? ''
  const listed = names.map(quoted).join(', ')
  if (names.join('') === '')
    throw badInput('The file names no environment.', 'Leave out --environment.')
  throw badInput(
    chosen === undefined
      ? `The file has the flags of several environments of Unleash: ${listed}.`
      : `The file has no environment ${quoted(chosen)}, only ${listed}.`,
    'Choose one with --environment.',
  )
}

function refuseIncomplete(
  state: ForeignMembers | undefined,
  [parent]: readonly ForeignMembers[],
  isExport: boolean,
): void {
  const strategies = state?.['strategies']
  if (
    !Array.isArray(strategies) ||
    !strategies.every(isObject) ||
    typeof state?.['enabled'] !== 'boolean'
  )
    throw new Inexpressible('has no "enabled" or no "strategies" for this environment')
  if (parent !== undefined)
    throw new Inexpressible(`depends on the flag ${quoted(parent['feature'])}`)
  // SDKs take that for everybody, which an export must not turn a release plan into.
  if (isExport && state['enabled'] && strategies.length === 0)
    throw new Inexpressible('is on without a strategy, so it may have a release plan')
}
