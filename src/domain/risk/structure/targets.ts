/** Reports a value that points at another environment, or at its own machine. */
import type { ChangedLeaf, Differences } from '../changes/differences.js'
import { findingAt, shown } from '../changes/wording.js'
import { termsOf } from '../relations/terms.js'
import type { Finding } from '../subject.js'
import { isDenial, isProse, vocabulary, wordsIn } from './meanings.js'

export function findWrongTargets({ leaves }: Differences): readonly Finding[] {
  return leaves.flatMap((leaf) => {
    const { before, after } = leaf
    if (typeof after !== 'string' || after.length > 400 || isProse(leaf)) return []
    if (/\s/.test(after.trim()) && !termsOf(after, '').some(({ kind }) => kind === 'host'))
      return []
    const old = typeof before === 'string' ? before.slice(0, 400) : undefined
    const target = { leaf, before: old, after }
    const effect = otherEnvironment(target) ?? ownMachine(target)
    if (effect === undefined) return []
    return findingAt(leaf, {
      ruleId: 'target.environment',
      severity: 'medium',
      what: `${shown(leaf, before)} -> ${shown(leaf, after)} ${effect}`,
      advice: 'Check that the value was not copied from another environment.',
    })
  })
}

interface Target {
  readonly leaf: ChangedLeaf
  readonly before: string | undefined
  readonly after: string
}

const isNonProduction = vocabulary(
  'staging stage stg dev development test testing qa uat sandbox sbx preprod nonprod demo mock fake dummy stub testnet',
)
const isProduction = vocabulary('prod production prd live')

/** Numbers are cut off, so that `staging2` is `staging`. */
const namesIn = (text: string): readonly string[] =>
  wordsIn(text).map((word) => word.replace(/\d{1,4}$/, ''))

const isAddress = (text: string): boolean => /:\/\/|^[\w-]+(\.[\w-]+){2,}(:\d+)?$/.test(text)

function otherEnvironment({ leaf, before, after }: Target): string | undefined {
  const around = [...namesIn(leaf.path), ...leaf.words, ...namesIn(leaf.item ?? '')]
  // `.test` is the top-level domain of examples.
  const [old = [], now = []] = [before ?? '', after].map((text) =>
    namesIn(text.replace(/\.(test|dev)(?=$|[:/])/, '')),
  )
  if (isDenial(leaf.name)) return undefined
  if (isNonProduction(around)) {
    const isCrossing =
      before !== undefined && isProduction(now) && !isProduction(old) && !isNonProduction(now)
    return isCrossing ? 'points from a test environment at production' : undefined
  }
  if (!isNonProduction(now) || isNonProduction(old)) return undefined
  const isNewTarget =
    leaf.isItem && leaf.within === 'kept' && isAddress(after) && isProduction(around)
  return before !== undefined || isNewTarget ? 'points at a test environment' : undefined
}

const loopback = /(^|[/@])(localhost|127\.\d+\.\d+\.\d+|\[?::1\]?|host\.docker\.internal)($|[:/])/
const isPrivateService = vocabulary(
  'admin debug pprof metric management jmx status stat sidecar agent',
)

function ownMachine({ leaf, before, after }: Target): string | undefined {
  if (before === undefined || before === '' || !loopback.test(after) || loopback.test(before))
    return undefined
  if (
    isPrivateService(leaf.words) ||
    isNonProduction(namesIn(leaf.path)) ||
    /allow|trust/.test(leaf.words.join())
  )
    return undefined
  return /0\.0\.0\.0|^\[?::|^\*/.test(before)
    ? 'can be reached only from its own machine'
    : 'points at its own machine'
}
